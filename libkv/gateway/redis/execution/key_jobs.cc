#include "libkv/gateway/redis/execution/key_jobs.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "libkv/base/planted.h"

namespace kv::redis {

namespace {

/// REQUIRES: the step has at most one key.
BytesView only_key_of(const KeyStep& step) {
  if (step.script) return step.arguments.empty() ? BytesView() : step.arguments[0];
  return step.arguments[step.is_plain() ? 1 : key_positions(*step.command, step.arguments)[0]];
}

Reply join_part(KeySpread spread, bool writes, std::span<Reply> replies) {
  const auto failed = std::ranges::find_if(replies, &Reply::is_error);
  const auto is_refused = [](const Reply& reply) { return reply.is_error() && !is_unknown(reply); };
  if (writes && replies.size() > 1 && failed != replies.end() &&
      !std::ranges::all_of(replies, is_refused))
    return unknown_error("some of the keys may not have been written: " + failed->text);
  return join_replies(spread, replies);
}

bool is_too_large_for_transaction(const Reply& error) {
  const std::optional<Limit> limit = limit_of(error);
  return limit == Limit::transaction_keys || limit == Limit::transaction_bytes;
}

}  // namespace

JobPart part_of(const KeyCommand& command, Arguments arguments, SharedState& shared) {
  if (auto error = check_pairs(command, arguments, shared.queues.empty_state({})))
    return {.reply = *error};
  if (command.spread == KeySpread::together && key_positions(command, arguments).empty())
    return {.reply = command.run_together({}, arguments)};
  JobPart part{.spread = command.spread};
  for (Arguments& each : split_by_key(command, std::move(arguments)))
    part.steps.push_back({&command, std::move(each)});
  return part;
}

Reply reply_to_exec(Reply reply, size_t commands, bool has_watch) {
  if (!reply.is_error() || commands == 0) return reply;
  // After WATCH, an application takes phpredis's false to mean that nothing was changed.
  const bool is_repeated = limit_of(reply) || is_unknown(reply) ||
                           (!has_watch && (is_unavailable(reply) || reply.cause == Cause::denied));
  return is_repeated ? Reply::array(std::vector<Reply>(commands, reply)) : reply;
}

RunningJob::RunningJob(KeyJob job, SharedState& shared, Respond respond)
    : settings_(shared.settings),
      keyspace_(std::move(job.keyspace)),
      watched_(std::move(job.watched)),
      waited_(job.waited),
      is_transaction_(job.is_transaction),
      respond_(std::move(respond)),
      bytes_of_all_jobs_(shared.unfinished_reply_bytes) {
  if (JobPart* lone = is_transaction_ ? nullptr : job.parts.data();
      lone != nullptr && lone->spread == KeySpread::one) {
    steps_ = std::move(lone->steps);
    return;
  }
  for (JobPart& part : job.parts) {
    if (part.steps.empty()) {
      parts_.push_back({replies_.size(), 1});
      replies_.push_back(std::move(part.reply));
      continue;
    }
    parts_.push_back({replies_.size(), part.steps.size(), part.spread, part.steps[0].may_write()});
    for (KeyStep& step : part.steps) {
      steps_.push_back(std::move(step));
      places_.push_back(replies_.size());
      replies_.emplace_back();
    }
  }
}

bool RunningJob::is_separable() const {
  return watched_.empty() && std::ranges::all_of(steps_, &KeyStep::is_plain);
}

bool RunningJob::is_all_or_nothing() const {
  return is_transaction_ || (!is_lone_step() && parts_[0].spread == KeySpread::pairs);
}

bool RunningJob::reads_in_parts_after(const Reply& error) const {
  const bool may_split = settings_.is_cache(keyspace_) && !settings_.is_always_atomic;
  return is_too_large_for_transaction(error) && !is_transaction_ && !is_split_ && !may_split &&
         steps_[0].is_plain() && !steps_[0].may_write() && !KV_PLANTED(redis_split_large_reads);
}

bool RunningJob::splits_after(const Reply& error) const {
  const auto has_one_key = [](const KeyStep& step) {
    return step.is_plain() || step.keys().size() <= 1;
  };
  if (is_split_ || steps_.size() < 2 || settings_.is_always_atomic || !watched_.empty() ||
      !std::ranges::all_of(steps_, has_one_key))
    return false;
  return limit_of(error) && !is_size_error(error) &&
         (!is_all_or_nothing() || !settings_.keeps_order() || settings_.is_cache(keyspace_));
}

std::vector<StepRange> RunningJob::split(bool by_keys) {
  if (is_lone_step()) return {all()};
  if (by_keys) {
    std::vector<size_t> order(steps_.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::stable_sort(order, {}, [this](size_t i) { return only_key_of(steps_[i]); });
    std::vector<KeyStep> steps;
    for (size_t& i : order) {
      steps.push_back(std::move(steps_[i]));
      i = places_[i];
    }
    steps_ = std::move(steps);
    places_ = std::move(order);
  }
  std::vector<StepRange> ranges;
  for (size_t i = 0; i < steps_.size(); ++i) {
    if (i == 0 || steps_[i].script || only_key_of(steps_[i]) != only_key_of(steps_[i - 1]))
      ranges.push_back({i, i});
    ++ranges.back().end;
  }
  is_split_ = ranges.size() > 1 || !by_keys;
  return ranges;
}

/// The replies of a split job wait here for its other steps.
void RunningJob::count_reply(Reply* reply) {
  const size_t bytes = reply->bytes();
  if (reply->has_data() && reply_bytes_ > kReplyBytesMax) {
    *reply = reply_too_large_error();
  } else if (reply->has_data() &&
             *bytes_of_all_jobs_ + bytes > settings_.gateway.memory_bytes_max) {
    *reply = reply_memory_error();
  } else {
    reply_bytes_ += bytes;
    *bytes_of_all_jobs_ += bytes;
  }
}

bool RunningJob::finish(StepRange range, std::span<Reply> replies) {
  if (is_lone_step()) {
    respond_(std::move(replies[0]));
    return false;
  }
  for (size_t i = 0; i < range.size(); ++i) {
    Reply& reply = replies_[places_[range.begin + i]] = std::move(replies[i]);
    if (is_split_) count_reply(&reply);
  }
  return end(range);
}

const char* RunningJob::why_not_split(Limit limit) const {
  if (!is_transaction_ && steps_[0].script && limit == Limit::transaction_keys)
    return settings_.is_always_atomic ? "; redis.always_atomic forbids deleting more keys in parts"
                                      : "; only in a database of redis.caches that has a ttl may a "
                                        "script delete more keys, if "
                                        "it does not read them";
  if (steps_.size() < 2 || !is_separable()) return "";
  return settings_.is_always_atomic ? "; redis.always_atomic forbids splitting it"
                                    : "; only a database in redis.caches splits an MSET or a MULTI";
}

bool RunningJob::fail(StepRange range, const Reply& error) {
  if (!is_split_) {
    Reply explained = error;
    if (is_too_large_for_transaction(error)) explained.text += why_not_split(error.limit);
    respond_(std::move(explained));
    return false;
  }
  if (!has_failed()) first_failure_ = error;
  for (size_t i = range.begin; i < range.end; ++i) replies_[places_[i]] = error;
  return end(range);
}

bool RunningJob::end(StepRange range) {
  steps_ended_ += range.size();
  if (steps_ended_ < steps_.size()) return false;
  Reply all = Reply::array();
  for (const Part& part : parts_)
    all.items.push_back(
        join_part(part.spread, part.writes, std::span(replies_).subspan(part.first, part.count)));
  const bool is_in_doubt = has_failed() && std::ranges::any_of(all.items, is_unknown);
  respond_(std::move(is_transaction_ ? all : all.items[0]));
  return is_in_doubt;
}

}  // namespace kv::redis
