#include "libkv/gateway/redis/key_queues.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "libkv/base/planted.h"

namespace kv::redis {

namespace {

constexpr size_t kRequestsInFlightMax = 1024;
constexpr Duration kYieldInterval = 100ms, kYieldTime = 3ms;

bool begins_by_overwriting(const KeyOperation& operation) {
  if (!operation.watched.empty() || operation.steps.empty()) return false;
  const KeyStep& first = operation.steps.front();
  return first.command != nullptr && overwrites(*first.command, first.arguments);
}

}  // namespace

KeyState KeyQueues::empty_state() {
  return {.now = link_.wall(), .stored_bytes_max = stored_bytes_max_, .random = &random_};
}

KeyQueues::Queue& KeyQueues::queue_of(const std::string& keyspace, const std::string& key) {
  const auto [entry, is_new] = queues_.try_emplace(keyspace + '\0' + key);
  Queue& queue = entry->second;
  if (!is_new) return queue;
  queue.name = entry->first;
  queue.writes_since = link_.now();
  ready_.push_back(&queue);
  return queue;
}

void KeyQueues::add(const std::string& keyspace, const std::string& key, KeyOperation operation) {
  queue_of(keyspace, key).waiting.push_back({std::move(operation), link_.now() + timeout_});
}

std::shared_ptr<KeyQueues::Reservation> KeyQueues::reserve(const std::string& keyspace,
                                                           const std::vector<std::string>& keys) {
  auto reservation =
      std::make_shared<Reservation>(Reservation{{keyspace, keys, empty_state(), link_, counters_}});
  for (const std::string& key : keys) reservation->queues.push_back(&queue_of(keyspace, key));
  return reservation;
}

void KeyQueues::add_transaction(const std::string& keyspace, const std::vector<std::string>& keys,
                                KeyOperation operation) {
  const auto last_at = [&](const std::string& key) {
    const Queue& queue = queue_of(keyspace, key);
    return queue.waiting.empty() ? nullptr : queue.waiting.back().reservation;
  };
  std::shared_ptr<Reservation> reservation = keys.empty() ? nullptr : last_at(keys[0]);
  // It joins the transaction before it, if that has the same keys and has not begun.
  if (!reservation || reservation->queues.size() != keys.size() ||
      (reservation->turns == keys.size() && !KV_PLANTED(redis_join_running_transactions)) ||
      std::ranges::count(keys, reservation, last_at) != std::ssize(keys)) {
    reservation = reserve(keyspace, keys);
    for (Queue* queue : reservation->queues)
      queue->waiting.push_back({.operation = {}, .reservation = reservation});
  }
  reservation->transaction.add(std::move(operation), link_.now() + timeout_);
  if (keys.empty()) due_.emplace(link_.now(), reservation);
}

void KeyQueues::begin_round(const std::shared_ptr<Reservation>& reservation) {
  const std::vector<std::string> claims = reservation->transaction.claims();
  for (const std::string& key : claims)
    if (const auto claimed = claims_.find(key); claimed != claims_.end())
      return claimed->second.push_back(reservation);
  for (const std::string& key : claims) claims_.try_emplace(key);
  const size_t weight = 1 + reservation->queues.size() + claims.size();
  in_flight_ += weight;
  reservation->transaction.begin_round([this, reservation, claims, weight](Duration pause) {
    in_flight_ -= weight;
    const Instant now = link_.now();
    for (const std::string& key : claims) {
      for (const auto& waiter : claims_.at(key)) due_.emplace(now, waiter);
      claims_.erase(key);
    }
    if (!reservation->transaction.is_finished()) {
      due_.emplace(now + pause, reservation);
      return;
    }
    for (Queue* queue : reservation->queues) {
      queue->waiting.pop_front();
      go_on(*queue);
    }
  });
}

Instant KeyQueues::next_wake() const {
  const Instant resume = paused_.empty() ? Instant::max() : paused_.front().first;
  return due_.empty() || in_flight_ >= kRequestsInFlightMax ? resume
                                                            : std::min(resume, due_.begin()->first);
}

void KeyQueues::advance() {
  for (; !paused_.empty() && paused_.front().first <= link_.now(); paused_.pop_front())
    ready_.push_back(paused_.front().second);
  while (in_flight_ < kRequestsInFlightMax) {
    if (!due_.empty() && due_.begin()->first <= link_.now()) {
      begin_round(due_.extract(due_.begin()).mapped());
      continue;
    }
    if (ready_.empty()) break;
    Queue& queue = *ready_.front();
    ready_.pop_front();
    begin(queue);
  }
}

template <typename Request>
Request KeyQueues::request_for(const Queue& queue) {
  Request request;
  request.keyspace = queue.keyspace();
  request.key = SharedBytes::copy_of(queue.key());
  return request;
}

void KeyQueues::begin(Queue& queue) {
  while (queue.has_own_turn() && queue.waiting.front().deadline <= link_.now())
    fail_first(queue, waited_too_long_error());
  if (queue.waiting.empty()) return go_on(queue);
  std::optional<Known> known = std::exchange(queue.known, std::nullopt);
  if (const auto& reservation = queue.waiting.front().reservation) {
    if (++reservation->turns == reservation->queues.size()) due_.emplace(link_.now(), reservation);
    return;
  }
  if (begins_by_overwriting(queue.waiting.front().operation)) {
    KeyState state = empty_state();
    run_batch(queue, queue.waiting.size(), std::nullopt, state);
    const KeyOutcome& first = queue.waiting.front().outcome;
    if (queue.batch > 0 && !first.failure && !first.replies.front().is_error())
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
  queue.has_own_turn() ? get(queue) : go_on(queue);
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
    for (; arrived > 0 && queue.has_own_turn(); --arrived) fail_first(queue, error);
    return go_on(queue);
  }
  KeyState state = empty_state();
  load_state(done.record, &state);
  if (lacks_time(state)) {
    for (; arrived > 0 && queue.has_own_turn(); --arrived) fail_first(queue, disputed_time_error());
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

/// An operation that fails is undone. So is one that needs other keys, which becomes a transaction.
void KeyQueues::run_operation(Queue& queue, Waiting& waiting, KeyState& state,
                              size_t* reply_bytes) {
  const std::vector<KeyStep>& steps = waiting.operation.steps;
  if (steps.size() == 1 && steps[0].is_plain()) {
    const uint64_t writes = state.writes;
    Reply reply = steps[0].command->run(state, steps[0].arguments);
    *reply_bytes += reply.bytes();
    waiting.outcome.replies.push_back(std::move(reply));
    waiting.outcome.has_written = state.writes != writes;
    return;
  }
  const std::string key(queue.key());
  KeySet keys({.now = state.now, .stored_bytes_max = stored_bytes_max_, .random = &random_},
              std::ranges::any_of(steps, &KeyStep::may_use_undeclared_keys));
  keys.add(key, std::exchange(state, {}), true);
  keys.begin_undo();
  waiting.outcome = run_steps(steps, keys, link_, reply_bytes);
  keys.end_undo(keys.has_guessed() || waiting.outcome.failure);
  state = std::move(keys.use(key));
  if (!keys.has_guessed()) return;
  waiting.reservation = reserve(queue.keyspace(), {key});
  waiting.reservation->transaction.add(std::move(waiting.operation), waiting.deadline);
}

void KeyQueues::run_batch(Queue& queue, size_t most, const std::optional<Version>& version,
                          KeyState& state) {
  const Instant end = link_.now() + kBatchTimeMax;
  size_t reply_bytes = 0;
  for (queue.batch = 0; queue.batch < most && reply_bytes < kBatchReplyBytesMax;) {
    Waiting& next = queue.waiting[queue.batch];
    if (next.reservation) break;
    const KeyOperation& operation = next.operation;
    next.outcome = {.is_aborted =
                        !operation.watched.empty() &&
                        (state.writes > 0 || operation.watched.begin()->second != version)};
    if (!next.outcome.is_aborted) run_operation(queue, next, state, &reply_bytes);
    if (next.reservation) break;
    ++queue.batch;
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
  const bool is_known_exactly = store_state(state, &request);
  request.condition = version ? ConditionKind::version : ConditionKind::none;
  request.version = version.value_or(Version());
  state.writes = 0;
  const size_t bytes = request.value.size();
  const bool is_small = bytes <= 1024;
  if (is_known_exactly && (is_small || known_bytes_.can_spare(bytes)))
    queue.known = Known{std::move(state), {}, is_small ? nullptr : known_bytes_.take(0, bytes)};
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
