#include "tests/sim/redis_workload.h"

#include <bit>
#include <cstdio>
#include <map>
#include <ranges>
#include <utility>

namespace kv {

namespace {

using StepVerb = RedisStep::Verb;

constexpr unsigned kAllKeys = (1U << kSerialKeysMax) - 1;
/// These bound the orders that the check of a group has to try.
constexpr size_t kInFlightMax = 8, kUnknownMax = 3, kGroupOperationsMax = 250;

unsigned keys_of(const std::vector<RedisStep>& steps) {
  return RedisOperation{steps}.keys();
}

/// Returns true if an MSET or MULTI may be too large for a transaction, and is then split.
bool splits_writes(const redis::RedisSettings& settings) {
  return has_small_transactions() && !settings.is_always_atomic &&
         (!settings.caches.empty() || !settings.has_atomic_multi);
}

}  // namespace

RedisWorkload::RedisWorkload(History& history, const redis::RedisSettings& settings, uint64_t seed)
    : history_(history), settings_(settings), random_(seed) {
  for (Group*& group : active_) group = &new_group();
}

/// Keys 0 and 1 have the same type, so that commands can use both.
RedisWorkload::Group& RedisWorkload::new_group() {
  RedisKeys keys{std::string(kPrefix) + std::to_string(groups_.size()) + ":"};
  for (RedisType& type : keys.types) type = static_cast<RedisType>(random_.below(5));
  keys.types[1] = keys.types[0];
  keys.padding = random_.chance(history_.allows_denials() ? 0.6 : 0.2) ? random_.below(1000) : 0;
  const bool expires = random_.chance(0.1);
  if (expires) keys.ttl = 1ms * static_cast<int>(1 + random_.below(100));
  Group& group = groups_.emplace_back(Group{.keys = std::move(keys),
                                            .history = RedisHistory(settings_.keeps_order()),
                                            .expires = expires});
  group.writes = 0.2 + 0.6 * random_.unit();
  group.busiest = random_.unit();
  // Other kinds of commands break up many races, so most groups have only one or two kinds.
  if (const double mix = random_.unit(); mix < 0.25) {
    for (double* share : {&group.scripts, &group.multis, &group.watches, &group.ttls, &group.pairs})
      *share = std::array{0.0, 0.1, 0.5}.at(random_.below(3));
  } else if (mix < 0.35) {
    group.scripts = 0.8;
    group.ttls = 0.5;
  } else if (mix < 0.43) {
    group.pairs = 1;
  } else if (mix < 0.6) {
    // A missing check of one key shows only if no other key causes a conflict.
    group.triples = 0.5;
    group.busiest_key = std::min<size_t>(random_.below(4), 2);
    group.writes = 0.9;
    group.busiest = 0.98;
  } else if (mix < 0.72) {
    group.keys.types.fill(static_cast<RedisType>(1 + random_.below(4)));
    group.empties = true;
    group.writes = 0.8;
    group.busiest = 0.95;
  } else if (mix < 0.79) {
    group.keys.types.fill(RedisType::string);
    group.each_keys = 0.8;
  } else if (mix < 0.97) {
    group.pipelining = 0.7;
    group.pairs = 0.3;
    group.writes = 0.7;
    group.busiest = 0;
  }
  return group;
}

size_t RedisWorkload::Request::key_count() const {
  unsigned keys = 0;
  for (const Part& part : parts) keys |= keys_of(part.steps);
  return static_cast<size_t>(std::popcount(keys));
}

size_t RedisWorkload::Request::operations() const {
  return may_be_split ? parts.size() : is_atomic ? 1 : key_count();
}

/// `among` has a bit for each key that may be drawn. Keys 0 and 1 are the busiest.
size_t RedisWorkload::draw_key(const Group& group, unsigned among) {
  while (true) {
    const size_t key = random_.chance(group.busiest)
                           ? group.busiest_key
                           : random_.below(random_.chance(0.7) ? 2 : kSerialKeysMax);
    if ((among >> key & 1U) != 0) return key;
  }
}

RedisStep RedisWorkload::draw_step(Group& group, unsigned among, bool may_write) {
  RedisStep step{.key = draw_key(group, among)};
  const RedisType type = group.keys.types.at(step.key);
  const double kind = random_.unit();
  if (!may_write || !random_.chance(group.writes * write_factor_) ||
      group.elements == kRedisElementsMax) {
    constexpr std::array kOthers = {StepVerb::count, StepVerb::exists, StepVerb::has_ttl};
    step.verb = kind < 0.7 ? StepVerb::read : kOthers.at(random_.below(kOthers.size()));
    return step;
  }
  step.element = static_cast<unsigned>(random_.below(std::max(group.elements, 1U)));
  step.target = step.key == 0 ? 1 : 0;
  const bool may_use_both = step.key < 2 && (among & 3U) == 3;
  if (group.empties && kind < 0.7 && group.elements > 0) {
    step.verb = kind < 0.1 ? StepVerb::erase : StepVerb::remove;
    step.element = group.elements - 1 - (group.elements > 1 && random_.chance(0.3) ? 1 : 0);
  } else if (kind < 0.04) {
    step.verb = StepVerb::erase;
  } else if (kind < 0.1) {
    step.verb = StepVerb::expire;
  } else if (kind < 0.2 && may_use_both && !group.expires) {  // COPY would copy the ttl, too.
    step.verb = type == RedisType::set && random_.chance(0.7) ? StepVerb::move : StepVerb::copy;
  } else if (kind < 0.35 && type != RedisType::string) {
    step.verb = StepVerb::remove;
  } else {
    const bool appends = type == RedisType::string || type == RedisType::list;
    step.verb = kind < 0.5 && type == RedisType::string ? StepVerb::replace
                : appends                               ? StepVerb::append
                                                        : StepVerb::insert;
    step.element = group.elements++;
  }
  return step;
}

RedisWorkload::Request::Part RedisWorkload::draw_part(Group& group, unsigned among,
                                                      bool is_script) {
  if (random_.chance(0.3)) among = 1U << draw_key(group, among);
  Request::Part part{{}, is_script};
  const bool may_write = !is_script || random_.chance(0.6);
  for (uint64_t left = is_script ? 1 + random_.below(3) : 1; left > 0; --left)
    part.steps.push_back(draw_step(group, among, may_write));
  const RedisStep last = part.steps.back();
  if (is_script && random_.chance(0.2) &&
      (last.verb == StepVerb::insert || last.verb == StepVerb::append))
    part.steps.push_back({.verb = StepVerb::exists, .key = last.key, .is_listed = true});
  return part;
}

/// A script declares all of its keys, none, or some.
redis::Arguments RedisWorkload::command_of(const Group& group, const Request::Part& part) {
  if (!part.is_script) return group.keys.command(part.steps[0]);
  unsigned declared = keys_of(part.steps);
  if (random_.chance(0.6))
    declared &= random_.chance(0.5) ? 0 : static_cast<unsigned>(random_.next());
  return group.keys.script(part.steps, declared);
}

void RedisWorkload::add_request(Batch* batch) {
  if (random_.chance(batch->group->each_keys)) return add_each_key(batch);
  if (random_.chance(0.02)) return add_listing(batch);
  if (random_.chance(batch->group->pairs)) return add_on_first_keys(batch, 2);
  if (random_.chance(batch->group->triples)) return add_on_first_keys(batch, 3);
  if (random_.chance(batch->group->ttls) && !batch->group->expires) return add_with_ttl(batch);
  if (random_.chance(batch->group->multis)) return add_multi(batch, kAllKeys, {});
  const bool is_script = random_.chance(batch->group->scripts);
  Request request{is_script ? Request::Form::script : Request::Form::command,
                  {draw_part(*batch->group, kAllKeys, is_script)}};
  request.reply_index = batch->commands.size();
  batch->commands.push_back(command_of(*batch->group, request.parts[0]));
  batch->requests.push_back(std::move(request));
}

void RedisWorkload::add_multi(Batch* batch, unsigned among, std::vector<RedisStep> watched) {
  if (random_.chance(0.3)) among = 1U << draw_key(*batch->group, among);
  Request request{Request::Form::multi};
  request.is_atomic = !watched.empty() || settings_.keeps_order();
  request.may_be_split = watched.empty() && splits_writes(settings_);
  request.watched = std::move(watched);
  batch->commands.push_back({"multi"});
  for (uint64_t left = 1 + random_.below(3); left > 0; --left) {
    const auto& part =
        request.parts.emplace_back(draw_part(*batch->group, among, random_.chance(0.2)));
    request.is_atomic =
        request.is_atomic || part.is_script || std::popcount(keys_of(part.steps)) > 1;
    batch->commands.push_back(command_of(*batch->group, part));
  }
  request.reply_index = batch->commands.size();
  batch->commands.push_back({"exec"});
  batch->requests.push_back(std::move(request));
}

/// Adds a MULTI with a command for each of these keys. Those on the very same keys share a
/// transaction.
void RedisWorkload::add_on_first_keys(Batch* batch, size_t count) {
  Group& group = *batch->group;
  const bool may_write = random_.chance(count > 2 ? 0.1 : 0.3);
  Request request{.form = Request::Form::multi,
                  .is_atomic = settings_.keeps_order(),
                  .may_be_split = splits_writes(settings_)};
  batch->commands.push_back({"multi"});
  for (size_t key = 0; key < count; ++key) {
    const RedisStep step =
        draw_step(group, 1U << key, may_write || (count > 2 && key == group.busiest_key));
    request.parts.push_back({{step}});
    batch->commands.push_back(group.keys.command(step));
  }
  request.reply_index = batch->commands.size();
  batch->commands.push_back({"exec"});
  batch->requests.push_back(std::move(request));
}

/// Applications often renew a key's ttl with each command.
void RedisWorkload::add_with_ttl(Batch* batch) {
  Group& group = *batch->group;
  const RedisStep step = draw_step(group, 1U << draw_key(group, kAllKeys), true);
  const RedisStep expire{StepVerb::expire, step.key};
  batch->commands.insert(
      batch->commands.end(),
      {{"multi"}, group.keys.command(step), group.keys.command(expire), {"exec"}});
  batch->requests.push_back({.form = Request::Form::multi,
                             .parts = {{{step}}, {{expire}}},
                             .reply_index = batch->commands.size() - 1});
}

/// Adds an MGET or MSET of the group's strings, or a DEL of two keys.
void RedisWorkload::add_each_key(Batch* batch) {
  Group& group = *batch->group;
  std::vector<size_t> keys;
  for (size_t key = 0; key < kSerialKeysMax && keys.size() < 3; ++key)
    if (group.keys.types.at(key) == RedisType::string) keys.push_back(key);
  StepVerb verb = random_.chance(group.writes) && group.elements + keys.size() <= kRedisElementsMax
                      ? StepVerb::replace
                      : StepVerb::read;
  if (keys.size() < 2) {
    if (random_.chance(0.7)) return add_read(batch, 0);
    verb = StepVerb::erase;
    keys = {draw_key(group, 3), draw_key(group, kAllKeys & ~3U)};
  }
  Request request{Request::Form::each_key};
  request.is_atomic = settings_.keeps_order();
  // With missing keys between the others, an MGET has more keys than a transaction.
  if (verb == StepVerb::read && thresholds.redis_transaction_keys <= 64 && random_.chance(0.5))
    request.fillers = 1 + random_.below(thresholds.redis_transaction_keys);
  request.may_be_split =
      verb == StepVerb::read
          ? !settings_.caches.empty() && (has_small_transactions() || request.fillers > 0)
          : verb == StepVerb::replace && splits_writes(settings_);
  request.reply_index = batch->commands.size();
  redis::Arguments& command = batch->commands.emplace_back();
  command.emplace_back(verb == StepVerb::read ? "mget" : verb == StepVerb::erase ? "del" : "mset");
  for (const size_t key : keys) {
    const RedisStep step{verb, key, 0, verb == StepVerb::replace ? group.elements++ : 0};
    request.parts.push_back({{step}});
    command.push_back(group.keys.name(key));
    if (verb == StepVerb::replace) command.push_back(group.keys.element(step.element));
    for (size_t i = 0; i < request.fillers; ++i)
      command.push_back(group.keys.name(key) + ":" + std::to_string(i));
  }
  batch->requests.push_back(std::move(request));
}

/// A listing is no snapshot, but it has each key that exists throughout. This one checks one key.
void RedisWorkload::add_listing(Batch* batch) {
  const std::string pattern = batch->group->keys.prefix + "*";
  batch->requests.push_back(
      {.form = Request::Form::listing,
       .parts = {{{{.verb = StepVerb::exists, .key = random_.below(kSerialKeysMax)}}}},
       .reply_index = batch->commands.size()});
  if (random_.chance(0.5)) return batch->commands.push_back({"keys", pattern});
  batch->commands.push_back({"eval",
                             "local cursor, all = '0', {} repeat "
                             "local page = redis.call('scan', cursor, 'match', ARGV[1]) "
                             "for _, key in ipairs(page[2]) do all[#all + 1] = key end "
                             "cursor = page[1] until cursor == '0' return all",
                             "0", pattern});
}

void RedisWorkload::add_read(Batch* batch, size_t key, RedisStep::Verb verb) {
  const RedisStep step{verb, key};
  batch->requests.push_back({.parts = {{{step}}}, .reply_index = batch->commands.size()});
  batch->commands.push_back(batch->group->keys.command(step));
}

/// Watches and reads one or two keys. A transaction follows, which may commit only if they are
/// still the same.
RedisPipeline RedisWorkload::watch(Batch batch) {
  std::set<size_t> keys{draw_key(*batch.group, kAllKeys)};
  keys.insert(draw_key(*batch.group, kAllKeys));
  batch.commands.push_back({"watch"});
  for (const size_t key : keys) {
    batch.commands[0].push_back(batch.group->keys.name(key));
    add_read(&batch, key);
  }
  return pipeline_of(std::move(batch), [this](const Batch& reads, const auto& replies) {
    std::vector<RedisStep> watched;
    for (const Request& read : reads.requests) watched.push_back(read.parts[0].steps[0]);
    Batch transaction{reads.group, replies.back().at + 1ns};
    if (std::ranges::any_of(replies, [](const TimedReply& each) { return each.reply.is_error(); }))
      transaction.commands.push_back({"unwatch"});
    else
      add_multi(&transaction, kAllKeys, watched);
    return pipeline_of(std::move(transaction));
  });
}

RedisPipeline RedisWorkload::next(Instant now, double write_factor) {
  write_factor_ = write_factor;
  Group*& group = active_.at(random_.chance(0.8) ? 0 : 1);
  if (group->elements == kRedisElementsMax || group->history.unknown() >= kUnknownMax ||
      group->history.size() >= kGroupOperationsMax)
    group = &new_group();
  const auto has_room = [group](const Batch& batch) {
    size_t operations = group->in_flight + group->history.unknown();
    for (const Request& request : batch.requests) operations += request.operations();
    return operations < kInFlightMax;
  };
  Batch batch{group, now};
  if (!has_room(batch)) {
    if (now - group->last_used > 200ms) group = &new_group();
    return {};
  }
  group->last_used = now;
  if (random_.chance(group->watches / 2)) return watch(std::move(batch));
  add_request(&batch);
  while (has_room(batch) && random_.chance(group->pipelining)) add_request(&batch);
  return pipeline_of(std::move(batch));
}

RedisPipeline RedisWorkload::next_final_read(Instant now) {
  if (finally_read_ == groups_.size()) return {};
  Batch batch{&groups_[finally_read_], now};
  for (size_t key = 0; key < kSerialKeysMax; ++key) add_read(&batch, key);
  for (size_t key = 0; key < kSerialKeysMax; ++key) add_read(&batch, key, StepVerb::has_ttl);
  return pipeline_of(std::move(batch), [this](const Batch& reads, const auto& /*replies*/) {
    for (const Request& read : reads.requests) {
      const RedisStep& step = read.parts[0].steps[0];
      if (!step.result) return RedisPipeline();
      if (step.verb == StepVerb::has_ttl && *step.result != 0 && reads.group->expires)
        history_.violation(reads.group->keys.name(step.key) + ": it has outlived its ttl");
      if (*step.result != 0) final_keys_.insert(reads.group->keys.name(step.key));
    }
    ++finally_read_;
    return RedisPipeline();
  });
}

RedisPipeline RedisWorkload::pipeline_of(Batch batch, Then then) {
  size_t operations = 0;
  for (const Request& request : batch.requests) operations += request.operations();
  batch.group->in_flight += operations;
  RedisPipeline pipeline{std::move(batch.commands)};
  pipeline.on_replies = [this, operations, batch = std::move(batch),
                         then = std::move(then)](const std::vector<TimedReply>& replies) mutable {
    batch.group->in_flight -= operations;
    ++pipelines_;
    for (Request& request : batch.requests)
      record(batch, request, replies.at(request.reply_index), pipelines_);
    return then ? then(batch, replies) : RedisPipeline();
  };
  return pipeline;
}

void RedisWorkload::unexpected(const Group& group, const redis::Reply& reply) {
  std::string text;
  redis::append_reply(text, reply, false);
  std::erase_if(text, [](char byte) { return byte == '\r' || byte == '.'; });
  std::ranges::replace(text, '\n', ' ');
  history_.violation(group.keys.prefix + " an impossible reply: " + text.substr(0, 300));
}

/// Sets the results of the part's steps if it was carried out.
RedisOutcome RedisWorkload::take_reply(const Group& group, Request::Part& part,
                                       const redis::Reply& reply) {
  if (history_.allows_denials() && has_lost_result(reply)) return RedisOutcome::done;
  RedisOutcome outcome = outcome_of(reply, history_.allows_denials());
  if (outcome == RedisOutcome::done && part.is_script && reply.items.size() != part.steps.size())
    outcome = RedisOutcome::unexpected;
  for (size_t i = 0; outcome == RedisOutcome::done && i < part.steps.size(); ++i) {
    RedisStep& step = part.steps[i];
    step.result = group.keys.result(step, part.is_script ? reply.items[i] : reply);
    if (!step.result) outcome = RedisOutcome::unexpected;
  }
  if (outcome == RedisOutcome::unexpected) unexpected(group, reply);
  return outcome;
}

void RedisWorkload::record(Batch& batch, Request& request, const TimedReply& timed,
                           uint64_t pipeline) {
  Group& group = *batch.group;
  redis::Reply reply = timed.reply;
  if (request.fillers > 0)
    reply.items =
        std::ranges::to<std::vector>(reply.items | std::views::stride(request.fillers + 1));
  if (!request.watched.empty() && reply.kind == redis::Reply::Kind::null) return;
  const StepVerb first = request.parts[0].steps[0].verb;
  const bool has_items = request.form == Request::Form::multi ||
                         (request.form == Request::Form::each_key && first == StepVerb::read);
  if (has_items && !reply.is_error() && reply.items.size() != request.parts.size())
    return unexpected(group, reply);
  // The gateway counts the splits of all but reads.
  const bool is_mget = has_items && request.form == Request::Form::each_key;
  const bool is_split = request.may_be_split && (is_mget || timed.may_be_split);
  // The parts that take effect together must have the same outcome. An atomic request has one unit.
  std::map<size_t, std::pair<RedisOutcome, RedisOperation>> units;
  for (size_t i = 0; i < request.parts.size(); ++i) {
    Request::Part& part = request.parts[i];
    RedisOutcome outcome = RedisOutcome::done;
    if (request.form == Request::Form::listing && !reply.is_error()) {
      if (std::ranges::count(reply.items, group.keys.name(part.steps[0].key), &redis::Reply::text) >
          0)
        return;
      part.steps[0].result = 0;
    } else if (request.form != Request::Form::each_key || first != StepVerb::erase ||
               reply.is_error()) {
      outcome = take_reply(group, part, has_items && !reply.is_error() ? reply.items[i] : reply);
    } else if (reply.number != 1) {  // Otherwise the sum of a DEL says nothing about one key.
      part.steps[0].result = reply.number / 2;
    }
    // Unless a MULTI is atomic on several keys, a value that is too large fails only its command.
    if (has_items && !reply.is_error() && is_value_too_large(reply.items[i]) &&
        (!request.is_atomic || is_split || request.key_count() == 1))
      continue;
    const Instant ended = outcome == RedisOutcome::done ? timed.at : Instant::max();
    auto& [first_outcome, operation] =
        units
            .try_emplace(is_split            ? i
                         : request.is_atomic ? 0
                                             : part.steps[0].key,
                         outcome, RedisOperation{request.watched, batch.begun, ended, pipeline})
            .first->second;
    if (outcome != first_outcome) return unexpected(group, reply);
    operation.steps.insert(operation.steps.end(), part.steps.begin(), part.steps.end());
  }
  for (auto& [key, unit] : units) {
    auto& [outcome, operation] = unit;
    if (outcome == RedisOutcome::not_done) continue;
    for (const RedisStep& step : operation.steps)
      if (group.expires && step.verb == StepVerb::expire && step.result != 0U)
        group.history.allow_expiry(step.key,
                                   batch.begun + group.keys.ttl - 1ms);  // A cache rounds it.
    group.history.add(std::move(operation));
  }
}

void RedisWorkload::check(bool prints) {
  for (const Group& group : groups_) {
    history_.checked_redis(group.history.size() - group.history.unknown());
    const std::string wrong = group.history.check();
    if (wrong.empty()) continue;
    history_.violation(group.keys.prefix + " " + wrong);
    if (prints)
      std::printf("%s\n%s", group.keys.prefix.c_str(), group.history.transcript().c_str());
  }
}

}  // namespace kv
