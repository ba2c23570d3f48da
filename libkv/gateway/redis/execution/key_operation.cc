#include "libkv/gateway/redis/execution/key_operation.h"

#include <algorithm>

namespace kv::redis {

namespace {

Reply run_step(const KeyStep& step, KeySet& keys) {
  if (step.script) return step.script(keys);
  Reply reply = keys.run(*step.command, step.arguments);
  // A step of MGET has one key, and the job makes the array.
  return std::move(step.command->spread == KeySpread::list ? reply.items[0] : reply);
}

}  // namespace

std::vector<std::string> KeyStep::keys() const {
  return script ? arguments : distinct_keys(*command, arguments);
}

KeyOutcome run_steps(const KeyOperation& operation, KeySet& keys, ClusterLink& link,
                     size_t* reply_bytes) {
  constexpr Duration kOperationTimeMax = 500ms;
  const std::vector<KeyStep>& steps = operation.steps;
  const uint64_t refusals = keys.refusals();
  KeyOutcome outcome;
  outcome.replies.reserve(steps.size());
  const uint64_t writes = keys.writes();
  const bool has_several = steps.size() > 1;
  const Instant began = has_several ? link.now() : Instant();
  const Duration used_before = has_several ? link.processor_time() : Duration();
  size_t bytes = 0;
  for (const KeyStep& step : steps) {
    // The clock is cheaper to read than the processor time, and never advances less.
    if (has_several && link.now() - began >= kOperationTimeMax &&
        link.processor_time() - used_before >= kOperationTimeMax)
      return {.failure = limit_error(Limit::transaction_time,
                                     "the commands have taken over 500 ms, and were undone: "
                                     "send fewer at a time")};
    if (operation.is_run && bytes > 2 * thresholds.redis_pipeline_bytes)
      return {.failure = reply_too_large_error()};
    if (bytes > kReplyBytesMax && !step.may_write()) {
      outcome.replies.push_back(reply_too_large_error());
      continue;
    }
    Reply reply = run_step(step, keys);
    if (auto error = keys.exceeded_limit()) return {.failure = std::move(error)};
    if (operation.is_run && limit_of(reply)) return {.failure = std::move(reply)};
    if (bytes > kReplyBytesMax && reply.has_data()) reply = reply_too_large_error();
    bytes += reply.bytes();
    outcome.replies.push_back(std::move(reply));
  }
  if (operation.is_run && (keys.refusals() != refusals || keys.has_listed()))
    return {.failure = Reply::error("ERR the commands cannot take effect together")};
  // A MULTI on one key reports the error among its replies.
  const auto too_large = std::ranges::find_if(outcome.replies, is_size_error);
  if (has_several && too_large != outcome.replies.end() &&
      (keys.size() > 1 || operation.has_script()))
    return {.failure = *too_large};
  outcome.has_written = keys.writes() != writes;
  outcome.listed_tags = keys.take_listed_tags();
  outcome.lookups = keys.take_lookups();
  *reply_bytes += bytes;
  return outcome;
}

void load_state(const Record& record, std::string_view name, DecodedValues& decoded,
                KeyState* state) {
  if (record.siblings.empty()) return;
  const Sibling& sibling = record.siblings.back();
  state->value = decoded.decode(name, sibling.value.view());
  if (sibling.expiry) load_expiry(*sibling.expiry, state);
}

Reply waited_too_long_error(bool for_memory) {
  return cluster_error(Answer::busy, for_memory
                                         ? "it has waited too long for a share of redis.memory"
                                         : "it has waited too long for its turn");
}

}  // namespace kv::redis
