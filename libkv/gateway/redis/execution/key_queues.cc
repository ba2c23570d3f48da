#include "libkv/gateway/redis/execution/key_queues.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/model/keyspace.h"
#include "libkv/protocol/messages/detail_codes.h"

namespace kv::redis {

namespace {

/// The pause for other gateways is short, because the key's reads wait, too.
constexpr Duration kYieldTime = 3ms;
/// Other connections' writes wait so long for a transaction. It may be waiting for an unavailable
/// key.
constexpr Duration kStallTime = 250ms;

bool begins_by_overwriting(const KeyOperation& operation, const KeyState& absent) {
  return operation.watched.empty() && !operation.steps.empty() &&
         overwrites(operation.steps.front(), absent);
}

/// Returns true if it may write a value that it must read first. Only such an operation takes over
/// the place of a failed one in the line for memory.
bool may_rewrite(const KeyOperation& operation, const KeyState& absent) {
  return operation.may_write() && !operation.deletes_unread &&
         !begins_by_overwriting(operation, absent);
}

}  // namespace

KeyState KeyQueues::empty_state(std::string_view keyspace) {
  return {.now = link_.wall(),
          .stored_bytes_max = stored_bytes_max_,
          .random = &random_,
          .cache_ttl = facts_of(keyspace).cache_ttl};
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

/// Adds an operation on one key. A read passes the line, unless its connection waits there.
void KeyQueues::line_up(Queue& queue, Waiting&& waiting) {
  const auto is_own = [connection = waiting.operation.connection](const Place& place) {
    return place.waiting.operation.connection == connection;
  };
  if (queue.line.empty() ||
      (!waiting.operation.may_write() && std::ranges::none_of(queue.line, is_own)))
    return append(queue, std::move(waiting));
  queue.line.push_back({std::move(waiting)});
  advance_line(queue);
}

/// Lets the line go on up to the first reservation that may not be passed yet.
void KeyQueues::advance_line(Queue& queue) {
  const Instant now = link_.now();
  for (auto next = queue.line.begin(); next != queue.line.end();) {
    const auto place = next++;
    Reservation* reservation = place->waiting.reservation;
    if (reservation == nullptr) {
      append(queue, std::move(place->waiting));
      queue.line.erase(place);
      continue;
    }
    if (!place->stalls_at) {
      place->stalls_at = now + kStallTime;
      append(queue, {.operation = {}, .reservation = reservation});
    }
    if (place->stalls_at > now) {
      if (next != queue.line.end() && !std::exchange(place->is_timed, true))
        stalls_.emplace(*place->stalls_at, queue.name);
      return;
    }
  }
}

bool KeyQueues::is_being_written(const std::string& keyspace, BytesView key) const {
  const auto found = queues_.find((keyspace + '\0').append(key));
  if (found == queues_.end()) return false;
  const Queue& queue = found->second;
  return !queue.line.empty() || queue.batch > 0 ||
         (!queue.waiting.empty() && queue.waiting.front().operation.may_write());
}

void KeyQueues::add(const std::string& keyspace, const std::string& key, KeyOperation operation,
                    Duration waited) {
  line_up(queue_of(keyspace, key), {std::move(operation), link_.now() + limit_.timeout - waited});
}

void KeyQueues::add_bulk(const std::string& keyspace, BulkFeeder::Bulk bulk) {
  bulk.start = [this, keyspace](const std::string& key, KeyOperation operation, Duration waited) {
    append(queue_of(keyspace, key), {std::move(operation), link_.now() + limit_.timeout - waited});
  };
  bulks_.add(std::move(bulk));
}

void KeyQueues::add_transaction(const std::string& keyspace, const std::vector<std::string>& keys,
                                KeyOperation operation, Duration waited) {
  add_transaction(keyspace, keys, std::move(operation), link_.now() + limit_.timeout - waited);
}

void KeyQueues::add_transaction(const std::string& keyspace, const std::vector<std::string>& keys,
                                KeyOperation operation, Instant deadline) {
  const bool may_write = operation.may_write();
  Shape shape(keyspace, keys, may_write);
  if (const auto same = unbegun_.find(shape); same != unbegun_.end())
    return same->second->transaction.add(std::move(operation), deadline);
  const KeyTransaction::Context context{limit_,   link_,        counters_, cursors_,
                                        decoded_, list_memory_, flushes_,  script_clock_};
  Reservation* reservation =
      &reservations_.emplace_front(Reservation{{keyspace, keys, empty_state(keyspace), context}});
  reservation->place = reservations_.begin();
  reservation->task.owner = reservation;
  reservation->task.keyspace = reservation->transaction.keyspace();
  reservation->transaction.add(std::move(operation), deadline);
  if (!keys.empty()) reservation->unbegun = unbegun_.emplace(std::move(shape), reservation).first;
  if (keys.empty() || !may_write) return go_on(*reservation);
  for (const std::string& key : keys) {
    Queue& queue = *reservation->queues.emplace_back(&queue_of(keyspace, key));
    queue.line.push_back({{.operation = {}, .reservation = reservation}});
    advance_line(queue);
  }
}

/// No operation may join a transaction whose snapshot could be older than that operation.
void KeyQueues::close_to_others(Reservation& reservation) {
  if (reservation.unbegun) unbegun_.erase(*std::exchange(reservation.unbegun, std::nullopt));
}

void KeyQueues::advance() {
  while (!stalls_.empty() && stalls_.begin()->first <= link_.now()) {
    const auto queue = queues_.find(stalls_.extract(stalls_.begin()).mapped());
    if (queue != queues_.end()) advance_line(queue->second);
  }
  do {
    for (Instant now = link_.now(); const auto* task = tasks_.next(now); now = link_.now())
      std::visit(
          [&](auto* owner) { task->deadline <= now ? on_deadline(*owner, now) : begin(*owner); },
          task->owner);
  } while (!bulks_.is_idle() && bulks_.feed(link_.now()));
}

void KeyQueues::on_deadline(Reservation& reservation, Instant now) {
  if (const auto claim = claims_.find(reservation.awaited_claim); claim != claims_.end())
    std::erase(claim->second, &reservation);
  reservation.transaction.fail_overdue(now, reservation.task.wanted_bytes > 0);
  if (!reservation.transaction.is_finished() &&
      !may_rewrite(reservation.transaction.first(), empty_state(reservation.task.keyspace)))
    reservation.task.wanted_bytes = 0;
  go_on(reservation);
}

void KeyQueues::begin(Reservation& reservation) {
  if (!KV_PLANTED(redis_join_running_transactions)) close_to_others(reservation);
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
  const auto may_commit = [this, &task](const WriteSize& size) {
    return tasks_.start_write(task, size);
  };
  reservation.transaction.begin_round(task.waited, {may_commit, on_end});
}

/// Schedules the transaction's next round, or destroys it if it is finished.
void KeyQueues::go_on(Reservation& reservation, Duration pause) {
  tasks_.release(reservation.task);
  KeyTransaction& transaction = reservation.transaction;
  if (!transaction.is_finished())
    return tasks_.add_paused(reservation.task, transaction.deadline(), link_.now() + pause);
  close_to_others(reservation);
  const auto is_its = [&reservation](const Place& place) {
    return place.waiting.reservation == &reservation;
  };
  for (Queue* queue : reservation.queues) {
    queue->line.erase(std::ranges::find_if(queue->line, is_its));
    advance_line(*queue);
    if (queue->waiting.empty()) go_on(*queue);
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
    queue.task.wanted_bytes = 0;
    queue.waiting.pop_front();
    go_on(queue);
    if (++reservation->turns == reservation->queues.size()) go_on(*reservation);
    return;
  }
  while (queue.has_own_turn() && queue.waiting.front().deadline <= now)
    fail_first(queue, waited_too_long_error(queue.task.wanted_bytes > 0 ||
                                            queue.waiting.front().operation.has_waited_for_memory));
  if (queue.has_own_turn() &&
      !may_rewrite(queue.waiting.front().operation, empty_state(queue.keyspace())))
    queue.task.wanted_bytes = 0;
  go_on(queue);
}

void KeyQueues::begin(Queue& queue) {
  tasks_.start(queue.task);
  queue.streak.begin_try(link_.now());
  KeyState state = empty_state(queue.keyspace());
  if (queue.waiting.front().operation.deletes_unread) {
    // The key is assumed to exist. The delete runs alone, because the version stays as it is if
    // the key was missing.
    state.value.emplace<std::string>();
    run_batch(queue, 1, std::nullopt, state);
    return put(queue, std::move(state), std::nullopt, true);
  }
  if (begins_by_overwriting(queue.waiting.front().operation, state)) {
    run_batch(queue, queue.waiting.size(), std::nullopt, state);
    const KeyOutcome& first = queue.waiting.front().outcome;
    // It has no replies if it has failed, or has become a transaction.
    if (queue.batch > 0 && !first.replies.empty() && !first.replies.front().is_error())
      return put(queue, std::move(state), std::nullopt, false);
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
    const Reply error = is_read ? misconfigured_error("the keyspace is no longer of the kind cp")
                                : cluster_error(done.answer, done.detail);
    arrived = count_failed(queue, arrived, done.answer);
    for (; arrived > 0 && queue.has_own_turn(); --arrived) fail_first(queue, error);
    return go_on(queue);
  }
  KeyState state = empty_state(queue.keyspace());
  load_state(done.record, queue.name, decoded_, &state);
  if (lacks_time(state)) {
    for (; arrived > 0 && queue.has_own_turn(); --arrived) fail_first(queue, disputed_time_error());
    return go_on(queue);
  }
  const bool did_exist = state.exists();
  run_batch(queue, queue.waiting.size(), version, state);
  if (state.writes > 0) return put(queue, std::move(state), version, did_exist);
  decoded_.keep(queue.name, stored_value_of(done.record), std::move(state.value));
  // Later operations may know of a write that this get has not seen.
  if (!KV_PLANTED(answer_late_reads_from_an_earlier_get)) shorten_batch(queue, arrived);
  finish_batch(queue, *version);
  go_on(queue);
}

/// An operation that fails is undone. So is one that needs other keys, which becomes a transaction.
void KeyQueues::run_operation(Queue& queue, Waiting& waiting, KeyState& state,
                              size_t* reply_bytes) {
  const std::vector<KeyStep>& steps = waiting.operation.steps;
  if (steps.size() == 1 && steps[0].is_plain() && is_possible_key(steps[0].arguments[1])) {
    const uint64_t writes = state.writes;
    if (counts_lookups(*steps[0].command)) waiting.outcome.lookups.count(state);
    if (steps[0].command->writes) renew_tag(&state);
    Reply reply = steps[0].command->run(state, steps[0].arguments);
    cut_expiry(&state);
    *reply_bytes += reply.bytes();
    waiting.outcome.replies.push_back(std::move(reply));
    waiting.outcome.has_written = state.writes != writes;
    if (state.cache_ttl > Duration() && examines_tags(*steps[0].command))
      waiting.outcome.listed_tags = {steps[0].arguments[1]};
    return;
  }
  const std::string key(queue.key());
  KeyState absent = empty_state(queue.keyspace());
  absent.now = state.now;
  ScriptTimes times(script_clock_);
  KeySet keys(std::move(absent), {.may_guess = waiting.operation.has_script(),
                                  .keys_max = thresholds.redis_transaction_keys,
                                  .times = &times});
  keys.add(key, std::exchange(state, {}), true);
  keys.begin_undo();
  waiting.outcome = run_steps(waiting.operation, keys, link_, reply_bytes);
  keys.end_undo(keys.has_guessed() || waiting.outcome.failure);
  state = std::move(keys.use(key));
  if (!keys.has_guessed()) return;
  waiting.outcome = {};
  // It can go to the end of the line, because its connection has nothing else under way. An empty
  // operation keeps its place in the batch.
  KeyOperation moved = std::exchange(waiting.operation, {.done = [](const KeyOutcome&) {}});
  add_transaction(std::string(queue.keyspace()), {key}, std::move(moved), waiting.deadline);
}

void KeyQueues::run_batch(Queue& queue, size_t most, const std::optional<Version>& version,
                          KeyState& state) {
  const Instant end = link_.now() + kBatchTimeMax;
  size_t reply_bytes = 0;
  if (link_.now() < queue.unbatched_until) most = std::min<size_t>(most, 1);
  for (queue.batch = 0; queue.batch < most && reply_bytes < thresholds.redis_batch_reply_bytes;) {
    Waiting& next = queue.waiting[queue.batch];
    if (next.reservation != nullptr) break;
    // An operation that was overtaken while it waited for memory must not get the first one's time.
    if (next.deadline + limit_.grace() < queue.waiting.front().deadline) break;
    const KeyOperation& operation = next.operation;
    next.outcome = {.is_aborted =
                        !operation.watched.empty() &&
                        (state.writes > 0 || operation.watched.begin()->second != version)};
    if (!next.outcome.is_aborted) run_operation(queue, next, state, &reply_bytes);
    ++queue.batch;
    // Only the batch's last state gets a version.
    if (operation.steps.empty() || (queue.batch < most && link_.now() >= end)) break;
  }
}

void KeyQueues::put(Queue& queue, KeyState state, const std::optional<Version>& version,
                    bool did_exist) {
  if (lacks_time(state)) {
    fail_batch(queue, disputed_time_error());
    return go_on(queue);
  }
  auto request = request_for<msg::ClientPut>(queue);
  request.tombstone = !state.exists();
  store_state(state, &request);
  request.condition = version ? ConditionKind::version : ConditionKind::none;
  if (request.tombstone && KV_PLANTED(redis_delete_unconditionally))
    request.condition = ConditionKind::none;
  request.version = version.value_or(Version());
  WriteSize size(request.value.size());
  for (size_t i = 0; i < queue.batch; ++i)
    size.add(queue.waiting[i].operation, queue.waiting[i].outcome);
  if (!tasks_.start_write(queue.task, size)) return go_on(queue);
  decoded_.keep(queue.name, request.value.view(), std::move(state.value));
  ++counters_.puts;
  if (request.tombstone && !did_exist) return delete_with_new_version(queue, request);
  if (KV_PLANTED(redis_mislabel_decoded_values))
    return link_.send(request, [this, &queue, stored = request.value](const ClientReply& reply) {
      const auto& done = std::get<msg::PutDone>(reply);
      if (done.answer == Answer::ok) decoded_.mislabel(queue.name, stored.view());
      on_put(queue, done);
    });
  link_.send(std::move(request), [this, &queue](const ClientReply& reply) {
    on_put(queue, std::get<msg::PutDone>(reply));
  });
}

/// A WATCH must notice a batch that creates the key and deletes it again. A put leaves the version
/// of a missing key as it is, but a transaction makes a new one.
void KeyQueues::delete_with_new_version(Queue& queue, const msg::ClientPut& put) {
  msg::ClientTxn request;
  request.time_left = put.time_left;
  request.queued = put.queued;
  request.keyspace = put.keyspace;
  request.is_batch = true;
  request.keys.push_back({.key = put.key,
                          .action = msg::TxnAction::remove,
                          .condition = put.condition,
                          .version = put.version});
  link_.send(std::move(request), [this, &queue](const ClientReply& reply) {
    auto done = std::get<msg::PutDone>(reply);
    if (done.answer == Answer::ok && !done.records.empty())
      done.context = done.records[0].record.context;
    on_put(queue, done);
  });
}

void KeyQueues::on_put(Queue& queue, const msg::PutDone& done) {
  const Instant now = link_.now();
  if (done.answer == Answer::conflict) {
    ++counters_.conflicts;
    queue.streak.end();
  } else if (queue.batch > 1 && (done.answer == Answer::invalid ||
                                 code_of(done.answer, done.detail) == ErrorCode::size_limit)) {
    queue.unbatched_until = now + limit_.timeout;
  } else if (done.answer != Answer::ok) {
    shorten_batch(queue, count_failed(queue, queue.batch, done.answer));
    if (!KV_PLANTED(repeat_unknown_puts))
      fail_batch(queue, cluster_error(done.answer, done.detail, Limit::value_bytes));
  } else {
    finish_batch(queue, version_in(done.context).value_or(Version()));
    return go_on(queue, queue.streak.next_pause(now, kYieldTime));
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
      each.operation.done({.failure = unavailable_error("a later write to the key has failed")});
    } else {
      each.outcome = {};
      again.push_back(std::move(each));
    }
  }
  for (; queue.batch > 0; --queue.batch) queue.waiting.pop_front();
  std::ranges::move(again, std::front_inserter(queue.waiting));
}

/// Schedules the queue's next batch, or destroys the queue if nothing is left in it.
void KeyQueues::go_on(Queue& queue, Duration pause) {
  tasks_.release(queue.task);
  shorten_batch(queue, 0);
  if (queue.waiting.empty()) {
    if (queue.line.empty()) queues_.erase(std::string(std::move(queue.name)));
    return;
  }
  const Instant deadline = queue.has_own_turn() ? queue.waiting.front().deadline : Instant::min();
  pause > Duration()
      ? tasks_.add_paused(queue.task, deadline, std::min(deadline, link_.now() + pause))
      : tasks_.add(queue.task, deadline);
}

}  // namespace kv::redis
