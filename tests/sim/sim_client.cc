#include "tests/sim/sim_client.h"

#include <algorithm>

#include "libkv/base/formatted.h"
#include "libkv/wire/request_cost.h"
#include "tests/kit/filler.h"
#include "tests/sim/sim_command.h"

namespace kv {

namespace {
constexpr Duration kTimeLeft = 4s;
constexpr double kFavourShare = 0.6;
constexpr msg::RequestId kIdsPerRequest = 1000;
/// Returns what has counted a fallback, or an empty string.
std::string fallback_in(const ClientReply& reply) {
  const auto* put = std::get_if<msg::PutDone>(&reply);
  const auto* get = std::get_if<msg::GetDone>(&reply);
  if (put != nullptr && put->hints > 0) return "a put counted a fallback";
  if (get != nullptr && get->fallbacks > 0) return "a get counted a fallback";
  return {};
}

/// Returns how the reply differs from that of a healthy cluster, or an empty string.
std::string change_in(const ClientReply& reply) {
  if (std::string fallback = fallback_in(reply); !fallback.empty()) return fallback;
  return std::visit(
      [](const auto& done) {
        const bool has_failed =
            done.answer == Answer::unavailable || done.answer == Answer::unknown;
        return has_failed ? done.detail : std::string();
      },
      reply);
}

/// Returns the `reply_bytes_max` of a get or scan, and null for other requests.
uint64_t* reply_limit_in(ClientMessage& message) {
  if (auto* get = std::get_if<msg::ClientGet>(&message)) return &get->reply_bytes_max;
  auto* scan = std::get_if<msg::ClientScan>(&message);
  return scan != nullptr ? &scan->reply_bytes_max : nullptr;
}

}  // namespace

SimClient::SimClient(SimCluster& cluster, const SimClientOptions& options)
    : cluster_(cluster),
      options_(options),
      random_(options.seed),
      process_(cluster.network(), options.host, ""),
      routing_(cluster, process_, random_, options.routes) {
  next_put_ = {random_.next(), 1};
  process_.drive(this);
}

std::string SimClient::key_name(const SimKeyspace& keyspace, unsigned number) {
  return keyspace.name + "/" + std::to_string(1000 * keyspace.generation + number);
}

void SimClient::run() {
  running_ = true;
  process_.in_turn([this] { pause(cluster_.scheduler().now()); });
}

void SimClient::pause(Instant now) {
  const auto most = static_cast<uint64_t>(options_.pause_max.count()) + 1;
  wake_ =
      running_ ? now + Duration(static_cast<int64_t>(random_.below(most))) + 1us : Instant::max();
}

void SimClient::on_tick(Instant now) {
  if (now < wake_) return;
  wake_ = Instant::max();
  now_ = now;
  if (!request_) {
    if (running_) begin_something(now);
    return;
  }
  ClientActions actions;
  request_->on_tick(now, &actions);
  perform(std::move(actions), now);
}

void SimClient::end_of_turn(Instant now) {
  while (routing_.next_wake() <= now) routing_.on_tick(now, idle());
}

void SimClient::on_frame(PeerId from, Frame frame, Instant now) {
  routing_.on_frame(from, frame, now);
  now_ = now;
  FrameParser parser(frame);
  static_cast<void>(parser.for_each(*this));
}

void SimClient::on_reply(const ClientReply& reply) {
  const msg::RequestId id = std::visit([](const auto& done) { return done.id; }, reply);
  if (!request_ || id < next_base_) return;
  ClientActions actions;
  request_->on_reply(reply, now_, &actions);
  perform(std::move(actions), now_);
}

/// One request in four misses this, so the coordinator goes on while the client has given up.
void SimClient::on(msg::Underway&& underway) {
  if (!request_ || underway.id < next_base_ || (next_base_ >> 8) % 4 == 0) return;
  ClientActions actions;
  request_->on_underway(underway, now_, &actions);
  perform(std::move(actions), now_);
}

void SimClient::begin_something(Instant now) {
  if (options_.transactions != nullptr)
    return begin(options_.transactions->begin_any(now, &place_.emplace()), now);
  const auto& keyspaces = cluster_.keyspaces();
  size_t chosen = random_.below(keyspaces.size());
  const auto is_favoured = [this](const SimKeyspace& k) { return k.name == options_.keyspace; };
  const auto favoured = std::find_if(keyspaces.begin(), keyspaces.end(), is_favoured);
  if (favoured != keyspaces.end() && random_.chance(kFavourShare))
    chosen = static_cast<size_t>(favoured - keyspaces.begin());
  const SimKeyspace& keyspace = keyspaces[chosen];
  const auto number = static_cast<unsigned>(random_.below(options_.keys));
  if (keyspace.linearizable) return begin_register(keyspace, number, now);
  if (random_.chance(options_.writes))
    return begin_put(keyspace, rests(number, now) ? number + 1 : number, now);
  if (random_.chance(options_.scans)) return begin_scan(keyspace, now);
  begin_get(keyspace, number, now);
}

/// Keys that may be deleted are left alone now and then: what is dead then can be purged.
bool SimClient::rests(unsigned number, Instant now) const {
  constexpr Duration kPeriod = 4s;
  const auto period = static_cast<unsigned>(now.time_since_epoch() / kPeriod);
  return number % 2 == 0 && number + 1 < options_.keys && (period + number / 2) % 3 == 0;
}

/// The quorum that counts; `*asked` is what the request says, 0 for the keyspace's own.
unsigned SimClient::quorum(unsigned usual, const SimKeyspace& keyspace, uint8_t* asked) {
  if (keyspace.grows || !random_.chance(options_.overrides)) return usual;
  *asked = static_cast<uint8_t>(1 + random_.below(keyspace.n));
  return *asked;
}

void SimClient::begin_put(const SimKeyspace& keyspace, unsigned number, Instant now) {
  msg::ClientPut put;
  put.keyspace = keyspace.name;
  key_ = key_name(keyspace, number);
  put.key = SharedBytes::copy_of(key_);
  put.put = next_put_;
  ++next_put_.number;
  const auto context = contexts_.find(key_);
  if (random_.chance(options_.siblings) && !keyspace.last_write_wins) {
    put.mode = PutMode::sibling;
  } else if (context != contexts_.end() && random_.chance(options_.contexts)) {
    put.mode = PutMode::over_context;
    put.context = context->second;
  }
  put.tombstone = number % 2 == 0 && random_.chance(options_.deletes);
  if (put.tombstone && keyspace.last_write_wins) {
    put.mode = PutMode::over_what_is_there;
    put.context = {};
  }
  if (!put.tombstone) {
    std::string value =
        key_ + "=" + std::to_string(put.put.client) + "/" + std::to_string(put.put.number) + ":";
    value += filler(random_.below(random_.chance(options_.big_values) ? 4000 : 60));
    if (options_.huge_values > 0 && random_.chance(options_.huge_values)) value += filler(70'000);
    put.value = SharedBytes(std::move(value));
  }
  // Values whose key a scan must show do not expire either.
  if (number % 2 == 0 && !put.tombstone && random_.chance(options_.expiries))
    put.ttl = random_.chance(0.5) ? 2s : options_.ttl_max;
  put.strict = random_.chance(0.1);
  const unsigned w = quorum(keyspace.w, keyspace, &put.w);
  cluster_.history().begin_put(
      key_, put,
      {w, keyspace.n, keyspace.strict || put.strict, keyspace.grows,
       keyspace.strict || 2 * keyspace.w > keyspace.n ? keyspace.w : 0, keyspace.last_write_wins},
      now);
  begin(std::move(put), now);
}

void SimClient::begin_get(const SimKeyspace& keyspace, unsigned number, Instant now) {
  msg::ClientGet get;
  get.keyspace = keyspace.name;
  key_ = key_name(keyspace, number);
  get.key = SharedBytes::copy_of(key_);
  get.strict = random_.chance(0.1);
  const unsigned r = quorum(keyspace.r, keyspace, &get.r);
  get_terms_ = {now, now, r, keyspace.n, keyspace.strict || get.strict, keyspace.is_monotonic};
  begin(std::move(get), now);
}

void SimClient::begin_register(const SimKeyspace& keyspace, unsigned number, Instant now) {
  key_ = key_name(keyspace, number);
  if (random_.chance(0.4)) return get_register(keyspace, now);
  msg::ClientPut put;
  put.keyspace = keyspace.name;
  put.key = SharedBytes::copy_of(key_);
  put.put = next_put_;
  ++next_put_.number;
  put.tombstone = random_.chance(0.25);
  if (!put.tombstone)
    put.value = SharedBytes::copy_of(key_ + "=" + std::to_string(next_put_.number));
  put.condition = static_cast<ConditionKind>(random_.below(4));
  const auto seen = versions_.find(key_);
  if (put.condition == ConditionKind::version && seen == versions_.end())
    put.condition = ConditionKind::none;
  if (put.condition == ConditionKind::version) put.version = seen->second;
  LinearOperation operation;
  operation.begun = now;
  operation.is_delete = put.tombstone;
  operation.condition = put.condition;
  operation.expected = put.version;
  operation.put = put.put;
  place_ = cluster_.linear_history().begin(key_, operation);
  // The context of a get stands for the condition that the version is the same.
  if (put.condition == ConditionKind::version && put.put.number % 2 == 0) {
    put.mode = PutMode::over_context;
    put.context = contexts_.at(key_);
    put.condition = ConditionKind::none;
    put.version = {};
  }
  begin(std::move(put), now);
}

void SimClient::get_register(const SimKeyspace& keyspace, Instant now) {
  if (options_.transactions != nullptr)
    return begin(options_.transactions->begin_get(key_, now, &place_.emplace()), now);
  msg::ClientGet get;
  get.keyspace = keyspace.name;
  get.key = SharedBytes::copy_of(key_);
  LinearOperation operation;
  operation.begun = now;
  operation.is_get = true;
  place_ = cluster_.linear_history().begin(key_, operation);
  begin(std::move(get), now);
}

void SimClient::read_register(const SimKeyspace& keyspace, const std::string& key) {
  process_.in_turn([this, keyspace, key] {
    key_ = key;
    get_register(keyspace, cluster_.scheduler().now());
  });
}

void SimClient::register_over(const ClientReply& reply, Instant now) {
  using Result = LinearOperation::Result;
  LinearOperation& operation = cluster_.linear_history().operation(key_, *place_);
  place_.reset();
  operation.ended = now;
  const Answer answer = std::visit([](const auto& done) { return done.answer; }, reply);
  if (answer == Answer::denied && !cluster_.history().allows_denials())
    cluster_.history().violation(key_ + ": a request was denied");
  const auto* get = std::get_if<msg::GetDone>(&reply);
  if (get != nullptr && (answer == Answer::ok || answer == Answer::not_found)) {
    operation.result = Result::done;
    if (answer == Answer::not_found) return;
    operation.seen = get->record.siblings.at(0).put;
    versions_[key_] = *operation.seen;
    contexts_[key_] = get->record.context;
  } else if (get != nullptr || answer == Answer::unavailable || answer == Answer::denied) {
    operation.result = Result::nothing;
  } else if (answer == Answer::ok) {
    operation.result = Result::done;
  } else if (answer == Answer::conflict) {
    operation.result = Result::refused;
  }
}

void SimClient::read_all(const SimKeyspace& keyspace, const std::string& key) {
  process_.in_turn([this, keyspace, key] {
    msg::ClientGet get;
    get.keyspace = keyspace.name;
    key_ = key;
    get.key = SharedBytes::copy_of(key);
    get.r = static_cast<uint8_t>(msg::Quorum::all);
    get_terms_ = {};
    begin(std::move(get), cluster_.scheduler().now());
  });
}

void SimClient::begin_scan(const SimKeyspace& keyspace, Instant now) {
  msg::ClientScan scan;
  scan.keyspace = keyspace.name;
  scan.reverse = random_.chance(0.3);
  scan.records_max = static_cast<uint32_t>(1 + random_.below(options_.keys));
  scan.strict = random_.chance(0.1);
  const unsigned r = quorum(keyspace.r, keyspace, &scan.r);
  scan_ = {};
  unsigned keys = options_.keys;
  if (keyspace.grouped && random_.chance(0.7)) {
    keys = std::min(keys, 10u);
    scan.from = keyspace.name + "/100";
    scan.to = after_prefix(scan.from);
  }
  for (unsigned i = 1; i < keys; i += 2) scan_.unshown.insert(key_name(keyspace, i));
  scan_.terms = {now, now, r, keyspace.n, keyspace.strict || scan.strict};
  begin(std::move(scan), now);
}

void SimClient::begin(ClientMessage message, Instant now) {
  std::visit(
      [](auto& m) {
        if (m.time_left == Duration::zero()) m.time_left = kTimeLeft;
      },
      message);
  if (uint64_t* limit = reply_limit_in(message); limit != nullptr && options_.limits_replies)
    *limit = random_.below(uint64_t{2} << random_.below(13));
  start(std::move(message), now);
}

/// Checks a read's reply against its limit. After *too_large*, it sends the read again with the
/// size that it needs, and returns true.
bool SimClient::asks_again(const ClientReply& reply, Instant now) {
  uint64_t* const limit = reply_limit_in(message_);
  if (limit == nullptr) return false;
  const auto [answer, needed] = std::visit(
      [](const auto& done) -> std::pair<Answer, uint64_t> {
        if constexpr (requires { done.needed_bytes; }) return {done.answer, done.needed_bytes};
        return {done.answer, 0};
      },
      reply);
  if (const size_t bytes = served_bytes(reply).value_or(0); *limit != 0 && bytes > *limit)
    cluster_.history().violation(
        formatted("a reply has {} bytes, but only {} were accepted", bytes, *limit));
  if (answer != Answer::too_large) return false;
  if (*limit == 0 || needed <= *limit)
    cluster_.history().violation(
        formatted("a reply of {} bytes was refused at a limit of {}", needed, *limit));
  *limit = needed;
  start(message_, now);
  return true;
}

void SimClient::start(ClientMessage message, Instant now) {
  message_ = message;
  if (options_.command != nullptr) {
    awaits_command_ = true;
    wake_ = Instant::max();
    return options_.command->start(std::move(message), [this](const ClientReply& reply) {
      process_.in_turn([this, reply] { over(reply, cluster_.scheduler().now()); });
    });
  }
  next_base_ += kIdsPerRequest;
  const ClientRequest::Setting setting{routing_.router_for_request(), next_base_, &random_};
  request_.emplace(ClientRequestSettings{}, setting, std::move(message));
  ClientActions actions;
  request_->start(now, &actions);
  perform(std::move(actions), now);
}

void SimClient::perform(ClientActions actions, Instant now) {
  while (true) {
    if (actions.wake_at) wake_ = *actions.wake_at;
    if (actions.reply) return over(*actions.reply, now);
    if (!actions.send) return;
    ClientActions::ToCoordinator send = *actions.send;
    if (!options_.sets_deadlines) std::visit([](auto& each) { each.clock = 0; }, send.message);
    if (auto* put = std::get_if<msg::ClientPut>(&send.message);
        put != nullptr && options_.extension != Duration::zero()) {
      put->fallback_until = put->until;
      put->fallback_clock = std::exchange(put->clock, 0);
      put->extension = options_.extension;
      put->follows_extension = put->try_number > 0;
    }
    if (routing_.send(send.endpoint, send.message, now)) return;
    actions = {};
    request_->on_connect_failed(send.endpoint, {ErrorKind::unavailable, "nobody listens"}, now,
                                &actions);
  }
}

void SimClient::over(const ClientReply& reply, Instant now) {
  request_.reset();
  awaits_command_ = false;
  wake_ = Instant::max();
  if (asks_again(reply, now)) return;
  if (options_.only_pauses) {
    if (const std::string change = change_in(reply); !change.empty())
      cluster_.history().violation("a short pause changed a result: " + change);
  }
  if (options_.only_restarts && !fallback_in(reply).empty())
    cluster_.history().violation("one member was restarted, and " + fallback_in(reply));
  if (place_ && options_.transactions != nullptr) {
    if (auto next = options_.transactions->go_on(*place_, reply, now))
      return start(std::move(*next), now);
    place_.reset();
  } else if (place_) {
    register_over(reply, now);
  } else if (const auto* put = std::get_if<msg::PutDone>(&reply)) {
    put_over(*put, now);
  } else if (const auto* get = std::get_if<msg::GetDone>(&reply)) {
    get_over(*get, now);
  } else {
    scan_page_over(std::get<msg::ScanDone>(reply), now);
  }
  if (idle()) pause(now);
}

void SimClient::put_over(const msg::PutDone& done, Instant now) {
  cluster_.history().end_put(key_, std::get<msg::ClientPut>(message_), done, now);
}

void SimClient::get_over(const msg::GetDone& done, Instant now) {
  last_get_ = done;
  if (done.answer != Answer::ok && done.answer != Answer::not_found) return;
  if (done.record.kind == RecordKind::linearizable) return;
  contexts_[key_] = done.record.context;
  cluster_.history().saw_visible(key_, done.record, now);
  if (get_terms_.n == 0) return;
  get_terms_.ended = now;
  cluster_.history().end_get(key_, done, get_terms_);
}

void SimClient::scan_page_over(const msg::ScanDone& done, Instant now) {
  if (done.answer != Answer::ok) return;
  msg::ClientScan scan = std::get<msg::ClientScan>(message_);
  History& history = cluster_.history();
  for (const msg::KeyRecord& row : done.records) {
    const std::string key(row.key.view());
    history.saw_visible(key, row.record, now);
    history.saw_row(key, row.record, scan_.terms);
    if (!scan_.last.empty() && (scan.reverse ? key >= scan_.last : key <= scan_.last))
      history.violation(key + ": a scan shows it after " + scan_.last);
    if (key < scan.from || (!scan.to.empty() && key >= scan.to))
      history.violation(key + ": a scan shows it outside its range");
    scan_.last = key;
    scan_.unshown.erase(key);
  }
  if (done.more) {
    (scan.reverse ? scan.to : scan.from) = done.next;
    return begin(std::move(scan), now);
  }
  history.checked_scan();
  for (const std::string& key : scan_.unshown) history.saw_no_row(key, scan_.terms);
}

}  // namespace kv
