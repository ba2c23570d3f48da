#include "libkv/gateway/redis/key_queues.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "libkv/base/planted.h"
#include "libkv/model/ttl.h"

namespace kv::redis {

namespace {

constexpr size_t kRequestsInFlightMax = 1024;
constexpr size_t kBatchReplyBytesMax = 4u << 20;
/// Other keys wait while a batch runs.
constexpr Duration kBatchTimeMax = 5ms;
constexpr Duration kYieldInterval = 100ms, kYieldTime = 3ms;

constexpr Duration kOperationTimeMax = 500ms;

/// An operation that takes too long is undone as a whole.
KeyOutcome run_operation(const KeyOperation& operation, KeyState& state, ClusterLink& link,
                         size_t* reply_bytes) {
  KeyOutcome outcome;
  const uint64_t writes = state.writes;
  const bool has_several = operation.steps.size() > 1;
  std::optional<KeyState> before = has_several ? std::optional(state) : std::nullopt;
  const Instant began = has_several ? link.now() : Instant();
  const Duration used_before = has_several ? link.processor_time() : Duration();
  size_t bytes = 0;
  for (const KeyStep& step : operation.steps) {
    // The clock is cheaper to read than the processor time, and never advances less.
    if (before && link.now() - began >= kOperationTimeMax &&
        link.processor_time() - used_before >= kOperationTimeMax) {
      state = std::move(*before);
      return {.failure = Reply::error("ERR the commands for one key have taken over 500 ms, and "
                                      "were undone: send fewer at a time")};
    }
    if (bytes > kReplyBytesMax && !step.script && !step.command->writes) {
      outcome.replies.push_back(reply_too_large_error());
      continue;
    }
    Reply reply = step.script ? step.script(state) : step.command->run(state, step.arguments);
    if (bytes > kReplyBytesMax && reply.has_data()) reply = reply_too_large_error();
    bytes += reply.bytes();
    outcome.replies.push_back(std::move(reply));
  }
  outcome.has_written = state.writes != writes;
  *reply_bytes += bytes;
  return outcome;
}

bool begins_by_overwriting(const KeyOperation& operation) {
  if (operation.watched || operation.steps.empty()) return false;
  const KeyStep& first = operation.steps.front();
  return first.command != nullptr && overwrites(*first.command, first.arguments);
}

/// True if the key has an expiry, and the cluster's time is disputed.
bool lacks_time(const KeyState& state) {
  return state.expiry && state.now == WallTime();
}

}  // namespace

KeyState KeyQueues::empty_state() {
  return {.now = link_.wall(), .stored_bytes_max = stored_bytes_max_, .random = &random_};
}

void KeyQueues::add(const std::string& keyspace, const std::string& key, KeyOperation operation) {
  const auto [entry, is_new] = queues_.try_emplace(keyspace + '\0' + key);
  Queue& queue = entry->second;
  const Instant now = link_.now();
  queue.waiting.push_back({std::move(operation), now + timeout_});
  if (!is_new) return;
  queue.name = entry->first;
  queue.writes_since = now;
  ready_.push_back(&queue);
}

void KeyQueues::advance() {
  for (; !paused_.empty() && paused_.front().first <= link_.now(); paused_.pop_front())
    ready_.push_back(paused_.front().second);
  while (!ready_.empty() && in_flight_ < kRequestsInFlightMax) {
    Queue& queue = *ready_.front();
    ready_.pop_front();
    begin(queue);
  }
}

template <typename Request>
Request KeyQueues::request_for(const Queue& queue) {
  const size_t end = queue.name.find('\0');
  Request request;
  request.keyspace = queue.name.substr(0, end);
  request.key = SharedBytes::copy_of(BytesView(queue.name).substr(end + 1));
  return request;
}

void KeyQueues::begin(Queue& queue) {
  while (!queue.waiting.empty() && queue.waiting.front().deadline <= link_.now())
    fail_first(queue, cluster_error(Answer::busy, "it has waited too long for its turn"));
  if (queue.waiting.empty()) return go_on(queue);
  std::optional<Known> known = std::exchange(queue.known, std::nullopt);
  if (begins_by_overwriting(queue.waiting.front().operation)) {
    KeyState state = empty_state();
    run_batch(queue, queue.waiting.size(), std::nullopt, state);
    const KeyOutcome& first = queue.waiting.front().outcome;
    if (!first.failure && !first.replies.front().is_error())
      return put(queue, std::move(state), std::nullopt);
  } else if (known) {
    known->state.now = link_.wall();
    run_batch(queue, queue.waiting.size(), known->version, known->state);
    if (known->state.writes > 0) return put(queue, std::move(known->state), known->version);
    if (KV_PLANTED(answer_from_a_remembered_value)) {
      finish_batch(queue, known->version);
      return go_on(queue);
    }
  }
  get(queue);
}

void KeyQueues::get(Queue& queue) {
  ++counters_.gets;
  ++in_flight_;
  link_.send(request_for<msg::ClientGet>(queue),
             [this, &queue, arrived = queue.waiting.size()](const ClientReply& reply) {
               --in_flight_;
               on_get(queue, arrived, std::get<msg::GetDone>(reply));
             });
}

/// `arrived`: how many operations were waiting when the get began.
void KeyQueues::on_get(Queue& queue, size_t arrived, const msg::GetDone& done) {
  const bool is_read =
      done.answer == Answer::ok || (done.answer == Answer::not_found && done.detail.empty());
  const std::optional<Version> version = version_in(done.record.context);
  if (!is_read || !version || done.record.kind != RecordKind::linearizable) {
    const Reply error = is_read ? Reply::error("ERR the keyspace is no longer of the kind cp")
                                : cluster_error(done.answer, done.detail);
    for (; arrived > 0; --arrived) fail_first(queue, error);
    return go_on(queue);
  }
  KeyState state = empty_state();
  for (const Sibling& sibling : done.record.siblings) {
    state.value = decode_value(sibling.value.view());
    if (sibling.expiry) state.expiry = Expiry{*sibling.expiry};
  }
  if (lacks_time(state)) {
    for (; arrived > 0; --arrived) fail_first(queue, disputed_time_error());
    return go_on(queue);
  }
  run_batch(queue, queue.waiting.size(), version, state);
  if (state.writes > 0) return put(queue, std::move(state), version);
  // Later operations may know of a write that this get has not seen.
  if (!KV_PLANTED(answer_late_reads_from_an_earlier_get))
    queue.batch = std::min(queue.batch, arrived);
  finish_batch(queue, *version);
  go_on(queue);
}

void KeyQueues::run_batch(Queue& queue, size_t most, const std::optional<Version>& version,
                          KeyState& state) {
  const Instant end = link_.now() + kBatchTimeMax;
  size_t reply_bytes = 0;
  for (queue.batch = 0; queue.batch < most && reply_bytes < kBatchReplyBytesMax;) {
    auto& [operation, deadline, outcome] = queue.waiting[queue.batch++];
    const bool is_aborted = operation.watched && (state.writes > 0 || operation.watched != version);
    outcome = is_aborted ? KeyOutcome{.is_aborted = true}
                         : run_operation(operation, state, link_, &reply_bytes);
    // Only the batch's last state gets a version.
    if (operation.steps.empty() || (queue.batch < most && link_.now() >= end)) break;
  }
}

void KeyQueues::put(Queue& queue, KeyState state, const std::optional<Version>& version) {
  if (lacks_time(state)) {
    fail_batch(queue, disputed_time_error());
    return go_on(queue);
  }
  auto request = request_for<msg::ClientPut>(queue);
  request.tombstone = !state.exists();
  if (state.exists()) request.value = SharedBytes(encode_value(state.value));
  bool is_known_exactly = true;
  if (state.expiry) {
    const std::chrono::microseconds left = state.expiry->at - state.now;
    request.ttl = std::clamp<std::chrono::microseconds>(
        left, 1us, std::chrono::duration_cast<std::chrono::microseconds>(kTtlMax));
    is_known_exactly = !state.expiry->is_relative || request.ttl != left;
    if (is_known_exactly) request.expires_at = state.expiry->at;
  }
  request.condition = version ? ConditionKind::version : ConditionKind::none;
  request.version = version.value_or(Version());
  state.writes = 0;
  if (is_known_exactly) queue.known = Known{std::move(state), {}};
  ++counters_.puts;
  ++in_flight_;
  link_.send(std::move(request), [this, &queue](const ClientReply& reply) {
    --in_flight_;
    on_put(queue, std::get<msg::PutDone>(reply));
  });
}

void KeyQueues::on_put(Queue& queue, const msg::PutDone& done) {
  const Instant now = link_.now();
  const std::optional<Version> version = version_in(done.context);
  if (done.answer != Answer::ok || !version || now < queue.contended_until) queue.known.reset();
  if (done.answer == Answer::conflict) {
    ++counters_.conflicts;
    queue.contended_until = now + kYieldInterval;
    queue.writes_since = now;
  } else if (done.answer != Answer::ok) {
    if (!KV_PLANTED(repeat_unknown_puts))
      fail_batch(queue, cluster_error(done.answer, done.detail));
  } else {
    if (queue.known) queue.known->version = version.value_or(Version());
    finish_batch(queue, version.value_or(Version()));
    if (!queue.waiting.empty() && now - queue.writes_since >= kYieldInterval) {
      queue.known.reset();
      queue.writes_since = now + kYieldTime;
      paused_.emplace_back(now + kYieldTime, &queue);
      return;
    }
  }
  go_on(queue);
}

void KeyQueues::finish_batch(Queue& queue, const Version& version) {
  for (; queue.batch > 0; --queue.batch, queue.waiting.pop_front()) {
    Waiting& first = queue.waiting.front();
    first.outcome.version = version;
    first.operation.done(std::move(first.outcome));
  }
}

void KeyQueues::fail_first(Queue& queue, const Reply& error) {
  queue.waiting.front().operation.done({.failure = error});
  queue.waiting.pop_front();
}

/// Operations that have written nothing are run again, unless they could then see a later write of
/// their own connection.
void KeyQueues::fail_batch(Queue& queue, const Reply& error) {
  std::set<uint64_t> writers;
  std::vector<Waiting> again;
  for (size_t i = queue.batch; i-- > 0;) {
    Waiting& each = queue.waiting[i];
    if (each.outcome.has_written) {
      writers.insert(each.operation.connection);
      each.operation.done({.failure = error});
    } else if (writers.contains(each.operation.connection)) {
      each.operation.done(
          {.failure = cluster_error(Answer::unavailable, "a later write to the key has failed")});
    } else {
      again.push_back(std::move(each));
    }
  }
  for (; queue.batch > 0; --queue.batch) queue.waiting.pop_front();
  std::ranges::move(again, std::front_inserter(queue.waiting));
}

void KeyQueues::go_on(Queue& queue) {
  if (!queue.waiting.empty()) return ready_.push_back(&queue);
  queues_.erase(std::string(std::move(queue.name)));
}

}  // namespace kv::redis
