#include "libkv/gateway/redis/execution/key_queues.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "libkv/base/planted.h"
#include "libkv/model/keyspace.h"

namespace kv::redis {

namespace {

/// After a conflict, a key is read before each write for so long.
constexpr Duration kContendedTime = 100ms;
/// The pause for other gateways is short, because the key's reads wait, too.
constexpr Duration kYieldTime = 3ms;

bool begins_by_overwriting(const KeyOperation& operation) {
  if (!operation.watched.empty() || operation.steps.empty()) return false;
  const KeyStep& first = operation.steps.front();
  return first.command != nullptr && overwrites(*first.command, first.arguments);
}

/// Returns true if it may write a value that it must read first. Only such an operation takes over
/// the place of a failed one in the line for memory.
bool may_rewrite(const KeyOperation& operation) {
  const auto writes = [](const KeyStep& step) { return step.script || step.command->writes; };
  return std::ranges::any_of(operation.steps, writes) && !begins_by_overwriting(operation);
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
  queue.task.keyspace = BytesView(queue.name).substr(0, keyspace.size());
  queue.task.owner = &queue;
  return queue;
}

void KeyQueues::append(Queue& queue, Waiting&& waiting) {
  queue.waiting.push_back(std::move(waiting));
  if (queue.waiting.size() == 1) go_on(queue);
}

void KeyQueues::add(const std::string& keyspace, const std::string& key, KeyOperation operation,
                    Duration waited) {
  operation.has_waited_for_memory = 2 * waited > limit_.timeout;
  append(queue_of(keyspace, key), {std::move(operation), link_.now() + limit_.timeout - waited});
}

KeyQueues::Reservation* KeyQueues::reserve(const std::string& keyspace,
                                           const std::vector<std::string>& keys) {
  Reservation& reservation = reservations_.emplace_front(
      Reservation{{keyspace, keys, empty_state(), limit_, link_, counters_}});
  reservation.place = reservations_.begin();
  reservation.task.owner = &reservation;
  reservation.task.keyspace = reservation.transaction.keyspace();
  for (const std::string& key : keys) reservation.queues.push_back(&queue_of(keyspace, key));
  return &reservation;
}

void KeyQueues::add_transaction(const std::string& keyspace, const std::vector<std::string>& keys,
                                KeyOperation operation, Duration waited) {
  const auto last_at = [&](const std::string& key) {
    const Queue& queue = queue_of(keyspace, key);
    return queue.waiting.empty() ? nullptr : queue.waiting.back().reservation;
  };
  Reservation* reservation = keys.empty() ? nullptr : last_at(keys[0]);
  // It joins the transaction before it, if that has the same keys and has not begun.
  if (reservation == nullptr || reservation->queues.size() != keys.size() ||
      (reservation->turns == keys.size() && !KV_PLANTED(redis_join_running_transactions)) ||
      std::ranges::count(keys, reservation, last_at) != std::ssize(keys)) {
    reservation = reserve(keyspace, keys);
    for (Queue* queue : reservation->queues)
      append(*queue, {.operation = {}, .reservation = reservation});
  }
  operation.has_waited_for_memory = 2 * waited > limit_.timeout;
  reservation->transaction.add(std::move(operation), link_.now() + limit_.timeout - waited);
  if (keys.empty()) go_on(*reservation);
}

void KeyQueues::advance() {
  for (Instant now = link_.now(); const auto* task = tasks_.next(now); now = link_.now())
    std::visit(
        [&](auto* owner) { task->deadline <= now ? on_deadline(*owner, now) : begin(*owner); },
        task->owner);
}

void KeyQueues::on_deadline(Reservation& reservation, Instant now) {
  if (const auto claim = claims_.find(reservation.awaited_claim); claim != claims_.end())
    std::erase(claim->second, &reservation);
  reservation.transaction.fail_overdue(now, reservation.task.wanted_bytes > 0);
  if (!reservation.transaction.is_finished() && !may_rewrite(reservation.transaction.first()))
    reservation.task.wanted_bytes = 0;
  go_on(reservation);
}

void KeyQueues::begin(Reservation& reservation) {
  Tasks::Task& task = reservation.task;
  const std::vector<std::string> claims = reservation.transaction.claims();
  for (const std::string& key : claims) {
    if (!claims_.contains(key)) continue;
    claims_[key].push_back(&reservation);
    reservation.awaited_claim = key;
    return tasks_.add_paused(task, task.deadline, task.deadline);
  }
  for (const std::string& key : claims) claims_.try_emplace(key);
  tasks_.start(task);
  const auto on_end = [this, &reservation, claims](Duration pause) {
    for (const std::string& key : claims) {
      for (Reservation* waiter : claims_.at(key)) tasks_.resume(waiter->task);
      claims_.erase(key);
    }
    go_on(reservation, pause);
  };
  reservation.transaction.begin_round(
      task.waited,
      {[this, &task](const WriteSize& size) { return tasks_.start_write(task, size); }, on_end});
}

/// Schedules the transaction's next round, or destroys it if it is finished.
void KeyQueues::go_on(Reservation& reservation, Duration pause) {
  tasks_.release(reservation.task);
  if (!reservation.transaction.is_finished())
    return tasks_.add_paused(reservation.task, reservation.transaction.deadline(),
                             link_.now() + pause);
  for (Queue* queue : reservation.queues) {
    queue->waiting.pop_front();
    go_on(*queue);
  }
  reservations_.erase(reservation.place);
}

template <typename Request>
Request KeyQueues::request_for(const Queue& queue) {
  Request request;
  request.time_left = limit_.for_request(queue.waiting.front().deadline, link_.now());
  request.queued = queue.task.waited;
  request.keyspace = queue.keyspace();
  request.key = SharedBytes::copy_of(queue.key());
  return request;
}

/// Fails the operations that are overdue, or gives a transaction its turn. That needs no admission,
/// so go_on() gives it a deadline in the past.
void KeyQueues::on_deadline(Queue& queue, Instant now) {
  if (Reservation* reservation = queue.waiting.front().reservation) {
    queue.known.reset();
    queue.task.wanted_bytes = 0;
    if (++reservation->turns == reservation->queues.size()) go_on(*reservation);
    return;
  }
  while (queue.has_own_turn() && queue.waiting.front().deadline <= now)
    fail_first(queue, waited_too_long_error(queue.task.wanted_bytes > 0 ||
                                            queue.waiting.front().operation.has_waited_for_memory));
  if (queue.has_own_turn() && !may_rewrite(queue.waiting.front().operation))
    queue.task.wanted_bytes = 0;
  go_on(queue);
}

void KeyQueues::begin(Queue& queue) {
  tasks_.start(queue.task);
  queue.streak.begin_try(link_.now());
  std::optional<Known> known = std::exchange(queue.known, std::nullopt);
  if (known) known->share.reset();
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
  shorten_batch(queue, 0);
  ++counters_.gets;
  link_.send(request_for<msg::ClientGet>(queue),
             [this, &queue, arrived = queue.waiting.size()](const ClientReply& reply) {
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
    arrived = count_failed(queue, arrived, done.answer);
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
  if (!KV_PLANTED(answer_late_reads_from_an_earlier_get)) shorten_batch(queue, arrived);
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
  waiting.outcome = {};
  waiting.reservation = reserve(queue.keyspace(), {key});
  waiting.reservation->transaction.add(std::move(waiting.operation), waiting.deadline);
}

void KeyQueues::run_batch(Queue& queue, size_t most, const std::optional<Version>& version,
                          KeyState& state) {
  const Instant end = link_.now() + kBatchTimeMax;
  size_t reply_bytes = 0;
  if (link_.now() < queue.unbatched_until) most = std::min<size_t>(most, 1);
  for (queue.batch = 0; queue.batch < most && reply_bytes < kBatchReplyBytesMax;) {
    Waiting& next = queue.waiting[queue.batch];
    if (next.reservation != nullptr) break;
    // An operation that was overtaken while it waited for memory must not get the first one's time.
    if (next.deadline + limit_.grace() < queue.waiting.front().deadline) break;
    const KeyOperation& operation = next.operation;
    next.outcome = {.is_aborted =
                        !operation.watched.empty() &&
                        (state.writes > 0 || operation.watched.begin()->second != version)};
    if (!next.outcome.is_aborted) run_operation(queue, next, state, &reply_bytes);
    if (next.reservation != nullptr) break;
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
  WriteSize size(request.value.size());
  for (size_t i = 0; i < queue.batch; ++i)
    size.add(queue.waiting[i].operation, queue.waiting[i].outcome);
  if (!tasks_.start_write(queue.task, size)) return go_on(queue);
  std::shared_ptr<void> share;
  if (is_known_exactly && tasks_.take_spare_memory(decoded_bytes(state.value), &share))
    queue.known = Known{std::move(state), {}, std::move(share)};
  ++counters_.puts;
  link_.send(std::move(request), [this, &queue](const ClientReply& reply) {
    on_put(queue, std::get<msg::PutDone>(reply));
  });
}

void KeyQueues::on_put(Queue& queue, const msg::PutDone& done) {
  const Instant now = link_.now();
  const std::optional<Version> version = version_in(done.context);
  if (done.answer != Answer::ok || !version || now < queue.contended_until) queue.known.reset();
  if (done.answer == Answer::conflict) {
    ++counters_.conflicts;
    queue.contended_until = now + kContendedTime;
    queue.streak.end();
  } else if (done.answer == Answer::denied && queue.batch > 1 && is_size_limit_text(done.detail)) {
    queue.unbatched_until = now + limit_.timeout;
  } else if (done.answer != Answer::ok) {
    shorten_batch(queue, count_failed(queue, queue.batch, done.answer));
    if (!KV_PLANTED(repeat_unknown_puts))
      fail_batch(queue, cluster_error(done.answer, done.detail));
  } else {
    if (queue.known) queue.known->version = version.value_or(Version());
    finish_batch(queue, version.value_or(Version()));
    if (const Duration pause = queue.streak.next_pause(now, kYieldTime); pause > Duration()) {
      queue.known.reset();
      return go_on(queue, pause);
    }
  }
  go_on(queue);
}

/// A request for the first `served` operations has failed. Returns how many of them get its error.
size_t KeyQueues::count_failed(const Queue& queue, size_t served, Answer answer) const {
  const Instant first = queue.waiting.front().deadline;
  size_t count = 1;
  while (count < served && !limit_.allows_retry(answer, first, queue.waiting[count].deadline))
    ++count;
  return count;
}

/// The other operations will be run again, so their replies are freed.
void KeyQueues::shorten_batch(Queue& queue, size_t most) {
  while (queue.batch > most) queue.waiting[--queue.batch].outcome = {};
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
      each.outcome = {};
      again.push_back(std::move(each));
    }
  }
  for (; queue.batch > 0; --queue.batch) queue.waiting.pop_front();
  std::ranges::move(again, std::front_inserter(queue.waiting));
}

/// Schedules the queue's next batch, or destroys the queue if it is empty.
void KeyQueues::go_on(Queue& queue, Duration pause) {
  tasks_.release(queue.task);
  shorten_batch(queue, 0);
  if (queue.waiting.empty()) {
    queues_.erase(std::string(std::move(queue.name)));
    return;
  }
  const Instant deadline = queue.has_own_turn() ? queue.waiting.front().deadline : Instant::min();
  pause > Duration()
      ? tasks_.add_paused(queue.task, deadline, std::min(deadline, link_.now() + pause))
      : tasks_.add(queue.task, deadline);
}

}  // namespace kv::redis
