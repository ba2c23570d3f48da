#include "libkv/gateway/redis/execution/key_transaction.h"

#include <algorithm>
#include <iterator>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/protocol/messages/transaction_request.h"

namespace kv::redis {

void KeyTransaction::fail_overdue(Instant now, bool lacks_memory) {
  release_hold();
  while (!is_finished() && deadline() <= now)
    finish_first(
        {.failure = conflicts_ == 0 || lacks_memory
                        ? waited_too_long_error(lacks_memory || first().has_waited_for_memory)
                        : cluster_error(Answer::busy, "others kept changing its keys")});
}

bool KeyTransaction::only_overwrites() const {
  return std::ranges::all_of(waiting_, [this](const Waiting& each) {
    const auto replaces = [this](const KeyStep& step) { return overwrites(step, absent_); };
    return each.operation.watched.empty() && std::ranges::all_of(each.operation.steps, replaces);
  });
}

bool KeyTransaction::needs_no_values() const {
  return std::ranges::all_of(waiting_, [](const Waiting& each) {
    return std::ranges::none_of(each.operation.steps, [](const KeyStep& step) {
      return step.script || needs_value(*step.command, step.arguments);
    });
  });
}

bool KeyTransaction::is_batch() const {
  return std::ranges::all_of(waiting_, [](const Waiting& each) { return each.operation.is_batch; });
}

/// A script that deletes unread has no declared keys, since most of them need not be read.
bool KeyTransaction::is_declared(const std::string& key) const {
  return !first_.deletes_unread && std::ranges::binary_search(declared_, key);
}

bool KeyTransaction::is_probed(const std::string& key) const {
  return first_.probes && !first_.needed_values.contains(key);
}

bool KeyTransaction::take_list_memory(size_t bytes) {
  if (context_.list_memory.used() + bytes > context_.list_memory.bytes_max()) return false;
  first_.shares.push_back(context_.list_memory.take_now(bytes));
  return true;
}

void KeyTransaction::begin_round(Duration waited, RoundCallbacks callbacks) {
  round_ = std::move(callbacks);
  round_began_ = context_.link.now();
  if (const auto records = std::exchange(first_.kept_snapshot, std::nullopt))
    return run_on(*records);
  if (first_.listings)
    if (auto request = first_.listings->next_request()) return list_keys(std::move(*request));
  keys_ = first_.deletes_unread ? std::vector<std::string>() : declared_;
  keys_.insert(keys_.end(), first_.undeclared.begin(), first_.undeclared.end());
  first_.probes = first_.probes || needs_no_values();
  has_snapshot_ = !keys_.empty() && !only_overwrites();
  has_snapshot_ ? read_snapshot(waited) : run_on(std::vector<msg::KeyRecord>(keys_.size()));
}

/// As in a command on a whole database, each page has its own time.
void KeyTransaction::list_keys(msg::ClientScan request) {
  context_.link.send(std::move(request), [this](const ClientReply& reply) {
    const auto& page = std::get<msg::ScanDone>(reply);
    if (page.answer != Answer::ok) return refuse(cluster_error(page.answer, page.detail));
    if (!take_list_memory(first_.listings->take(page))) return refuse(list_too_large_error());
    first_.times->on_new_data();
    waiting_.front().deadline += context_.link.now() - round_began_;
    end_round();
  });
}

void KeyTransaction::read_snapshot(Duration waited) {
  msg::ClientTxn request;
  request.time_left = context_.limit.for_request(deadline(), round_began_);
  request.queued = waited;
  request.is_batch = is_batch();
  request.keyspace = keyspace_;
  // After a conflict, an operation that watches keys is most likely aborted.
  const auto written = std::ranges::find(keys_, first_.conflicting_write);
  request.holds =
      written != keys_.end() && first().watched.empty() && !KV_PLANTED(redis_never_hold);
  if (request.holds) std::iter_swap(keys_.begin(), written);
  for (const std::string& key : keys_)
    request.keys.push_back(
        {SharedBytes::copy_of(key), is_probed(key) ? msg::TxnAction::probe : msg::TxnAction::read});
  ++context_.counters.snapshots;
  context_.counters.holds += request.holds ? 1 : 0;
  const auto on_reply = [this, holds = request.holds](const ClientReply& reply) {
    const auto& snapshot = std::get<msg::PutDone>(reply);
    if (holds && snapshot.answer == Answer::ok)
      hold_ = version_in(snapshot.context).value_or(PutId());
    on_snapshot(snapshot);
  };
  context_.link.send(std::move(request), on_reply);
}

/// The values are too large together. Returns false if there is no way left to read fewer.
bool KeyTransaction::reads_less() {
  if (first().is_run) return false;
  if (!std::exchange(first_.probes, true)) return true;
  if (first_.undeclared.empty() || !(std::exchange(first_.keeps_unused_keys, false) ||
                                     std::exchange(first_.takes_optional_keys, false)))
    return false;
  first_.undeclared.clear();
  return true;
}

void KeyTransaction::on_snapshot(const msg::PutDone& snapshot) {
  if (snapshot.answer == Answer::invalid)
    return reads_less()
               ? end_round()
               : refuse(cluster_error(snapshot.answer, snapshot.detail, Limit::transaction_bytes));
  if (snapshot.answer != Answer::ok) {
    const Answer answer =
        snapshot.answer == Answer::unknown ? Answer::unavailable : snapshot.answer;
    batch_.assign(runs_singly_ ? 1 : waiting_.size(),
                  {.failure = cluster_error(answer, snapshot.detail)});
    keep_for_retry(answer);
    return finish_batch();
  }
  if (snapshot.records.size() != keys_.size())
    return refuse(Reply::error("ERR the cluster's snapshot lacks a key"));
  if (first_.times) first_.times->on_new_data();
  run_on(snapshot.records);
}

/// Returns an error, or nothing.
std::optional<Reply> KeyTransaction::load_keys(const std::vector<msg::KeyRecord>& records,
                                               KeySet* keys, KeyVersions* versions) {
  for (size_t i = 0; i < keys_.size(); ++i) {
    const std::string& key = keys_[i];
    const Record& record = records[i].record;
    (*versions)[key] = version_in(record.context).value_or(Version());
    KeyState state = keys->absent();
    load_state(record, keyspace_ + '\0' + key, context_.decoded, &state);
    if (lacks_time(state)) return disputed_time_error();
    keys->add(key, std::move(state), is_declared(key), is_probed(key));
  }
  return std::nullopt;
}

void KeyTransaction::run_on(const std::vector<msg::KeyRecord>& records) {
  // A script may make the name of a key by chance. It must find the same again.
  if (!std::exchange(first_.repeats_run, false) && !first_.deletes_unread)
    seed_ = absent_.random->next();
  absent_.now = context_.link.wall();
  ScriptTimes& times = first_.times ? *first_.times : first_.times.emplace(context_.clock);
  times.rewind();
  Random random(seed_);
  KeyState absent = absent_;
  absent.random = &random;
  if (!first_.listings)
    first_.listings = std::make_unique<KeyListings>(keyspace_, context_.cursors);
  KeySet keys(std::move(absent),
              {true, thresholds.redis_transaction_keys, first_.takes_optional_keys,
               first_.deletes_unread ? &first_.existence : nullptr,
               context_.list_memory.bytes_max(), first_.listings.get(), &times});
  KeyVersions versions;
  if (const auto error = load_keys(records, &keys, &versions)) return refuse(*error);
  run_batch(keys, versions);
  for (size_t i = 0; i < keys_.size(); ++i)
    if (Value value = keys.take_unchanged(keys_[i]); is_collection(value))
      context_.decoded.keep(keyspace_ + '\0' + keys_[i], stored_value_of(records[i].record),
                            std::move(value));
  const Duration round = context_.link.now() - round_began_;
  if (keys.has_guessed() && times.was_asked() && batch_.size() == 1 &&
      ++first_.guesses_with_time == 2) {
    times.plan(2 * round);
    batch_.clear();
    first_.repeats_run = runs_singly_ = true;
    return run_on(records);
  }
  // A run that lists keys fails anyway, so its listing need not be fetched.
  const bool is_futile =
      batch_.size() == 1 && first().is_run && keys.has_listed() && batch_[0].failure;
  const bool runs_again = !is_futile && needs_other_keys(keys);
  first_.claims.clear();
  // A round that deletes in parts is too long for other scripts to wait for it.
  for (const std::string& key : first_.undeclared)
    if (keys.is_written(key) && !first_.deletes_unread)
      first_.claims.push_back(keyspace_ + '\0' + key);
  if (runs_again) return end_round();
  if (keys.has_overflowed() && batch_.size() == 1 && first().may_delete_in_parts &&
      !std::exchange(first_.deletes_unread, true)) {
    runs_singly_ = true;
    first_.flush_list = PartedFlushes::new_list(*absent_.random);
    first_.undeclared.clear();
    first_.claims.clear();
    return end_round();
  }
  if (const std::optional<Reply> failure = batch_.back().failure) return refuse(*failure);
  if (const Duration pause = times.time_to_wait(); pause > Duration()) {
    first_.kept_snapshot = records;
    first_.repeats_run = true;
    return end_round(pause);
  }
  const auto is_known = [this](const std::string& key) { return first_.existence.contains(key); };
  if (!std::ranges::all_of(keys.unread_deletes(), is_known)) return probe_deletes(keys, records);
  commit(keys, versions);
}

/// Finds out which of the keys that the script deletes exist, and runs it again on the same
/// snapshot.
void KeyTransaction::probe_deletes(const KeySet& keys, const std::vector<msg::KeyRecord>& records) {
  std::vector<std::string> unknown;
  size_t bytes = 0;
  for (const std::string& key : keys.unread_deletes()) {
    if (first_.existence.contains(key)) continue;
    unknown.push_back(key);
    bytes += sizeof(std::string) + key.size();
  }
  if (!take_list_memory(bytes)) return refuse(list_too_large_error());
  const auto on_probed = [this, records,
                          began = context_.link.now()](const std::optional<Reply>& failure) {
    waiting_.front().deadline += context_.link.now() - began;  // The reads have their own time.
    if (failure) return refuse(*failure);
    batch_.clear();
    run_on(records);
  };
  context_.flushes.probe(keyspace_,
                         std::make_shared<const std::vector<std::string>>(std::move(unknown)),
                         &first_.existence, on_probed);
}

/// If so, it chooses the keys of the next round.
bool KeyTransaction::needs_other_keys(const KeySet& keys) {
  const auto is_used = [&keys](const std::string& key) { return keys.is_used(key); };
  // The keys of a wrong guess must not take the room of those that are needed.
  const bool is_crowded = keys.refusals() > 0 && !std::ranges::all_of(first_.undeclared, is_used);
  if (!is_crowded && (!keys.has_guessed() || KV_PLANTED(redis_trust_guessed_keys))) return false;
  if (is_crowded) first_.keeps_unused_keys = false;
  runs_singly_ = true;
  first_.repeats_run = batch_.size() == 1;
  if (!first_.repeats_run) {
    first_.listings.reset();
    return true;
  }
  first_.undeclared = keys.wanted_keys(first_.keeps_unused_keys);
  keys.note_needed_values(&first_.needed_values);
  return true;
}

void KeyTransaction::run_batch(KeySet& keys, const KeyVersions& versions) {
  const Instant end = context_.link.now() + kBatchTimeMax;
  const auto has_changed = [&](const KeyVersions::value_type& watched) {
    return keys.use(watched.first).writes > 0 || versions.at(watched.first) != watched.second;
  };
  size_t reply_bytes = 0;
  for (const Waiting& each : waiting_) {
    const KeyOperation& operation = each.operation;
    batch_.push_back(std::ranges::any_of(operation.watched, has_changed)
                         ? KeyOutcome{.is_aborted = true}
                         : run_steps(operation, keys, context_.link, &reply_bytes));
    if (runs_singly_ || keys.has_guessed() || batch_.back().failure ||
        reply_bytes >= thresholds.redis_batch_reply_bytes || context_.link.now() >= end)
      break;
  }
}

/// Leaves the request without keys if nothing is written. Returns an error, or nothing.
std::optional<Reply> KeyTransaction::describe_commit(KeySet& keys, const KeyVersions& versions,
                                                     msg::ClientTxn* request) const {
  if (keys.writes() == 0) return std::nullopt;
  if (first_.deletes_unread && absent_.now == WallTime()) return disputed_time_error();
  request->keyspace = keyspace_;
  for (const std::string& key : keys_) {
    const bool is_checked =
        has_snapshot_ && keys.is_used(key) && !KV_PLANTED(redis_check_only_written_keys);
    // The commit also ends the hold of the keys that the run has not used.
    if (!keys.is_written(key) && !is_checked && hold_ == PutId()) continue;
    msg::TxnKey& each = request->keys.emplace_back();
    each.key = SharedBytes::copy_of(key);
    each.action = msg::TxnAction::check;
    each.version = versions.at(key);
    const bool skips_check =
        KV_PLANTED(redis_leave_third_key_unchecked) && request->keys.size() == 3;
    if (has_snapshot_ && keys.is_used(key) && !skips_check) each.condition = ConditionKind::version;
    if (!keys.is_written(key)) continue;
    KeyState& state = keys.use(key);
    if (lacks_time(state)) return disputed_time_error();
    each.action = state.exists() ? msg::TxnAction::put : msg::TxnAction::remove;
    store_state(state, &each);
  }
  if (first_.deleted || !keys.unread_deletes().empty()) add_flush_mark(request);
  const Status fits = check_transaction(*request, absent_.stored_bytes_max);
  if (fits) return std::nullopt;
  const bool has_too_many = request->keys.size() > limits::transaction_keys_max;
  return limit_error(has_too_many ? Limit::transaction_keys : Limit::transaction_bytes,
                     "nothing was changed, because " + fits.error().what);
}

void KeyTransaction::add_flush_mark(msg::ClientTxn* request) const {
  KeyState mark = absent_;
  mark.set(std::to_string(first_.flush_list.parts.size()));
  request->keys.push_back({SharedBytes::copy_of(first_.flush_list.mark), msg::TxnAction::put});
  store_state(mark, &request->keys.back());
}

void KeyTransaction::commit(KeySet& keys, const KeyVersions& versions) {
  msg::ClientTxn request;
  if (const auto error = describe_commit(keys, versions, &request)) return refuse(*error);
  if (!request.keys.empty()) {
    WriteSize size(transaction_bytes(request));
    for (size_t i = 0; i < batch_.size(); ++i) size.add(waiting_[i].operation, batch_[i]);
    if (!round_.may_commit(size)) return end_round();
  }
  if (keys.unread_deletes().empty() && !first_.deleted) return send_commit(std::move(request));
  delete_unread(keys, std::move(request));
}

/// Deletes the keys that no earlier round has deleted, and then commits.
void KeyTransaction::delete_unread(const KeySet& keys, msg::ClientTxn request) {
  using Keys = std::vector<std::string>;
  const auto was_deleted = [this](const msg::TxnKey& key) {
    return key.action == msg::TxnAction::put &&
           std::ranges::binary_search(*first_.deleted, key.key.view());
  };
  // The second pass must not delete a key that this run stores, so the list begins anew.
  if (first_.deleted && std::ranges::any_of(request.keys, was_deleted)) {
    first_.deleted = std::make_shared<const Keys>();
    first_.flush_list = PartedFlushes::new_list(*absent_.random);
    return end_round();
  }
  const PartedFlushes::Keys before =
      first_.deleted ? first_.deleted : std::make_shared<const Keys>();
  Keys added, all;
  std::ranges::set_difference(keys.unread_deletes(), *before, std::back_inserter(added));
  std::ranges::merge(*before, added, std::back_inserter(all));
  first_.deleted = std::make_shared<const Keys>(std::move(all));
  // Without a commit no tag changes, so the keys need no list.
  FlushList* list = request.keys.empty() ? nullptr : &first_.flush_list;
  if (list != nullptr) {
    request.keys.pop_back();  // The mark needs the final number of parts.
    list->tags.clear();
    for (const msg::TxnKey& key : request.keys)
      if (writes(key)) list->tags.emplace_back(key.key.view());
  }
  const auto on_deleted = [this, list, began = context_.link.now(),
                           request = std::move(request)](const std::optional<Reply>& failure) {
    waiting_.front().deadline += context_.link.now() - began;  // The deletes have their own time.
    if (failure) return refuse(*failure);
    msg::ClientTxn marked = request;
    if (list != nullptr) add_flush_mark(&marked);
    send_commit(std::move(marked));
  };
  context_.flushes.delete_first(keyspace_, std::make_shared<const Keys>(std::move(added)), list,
                                on_deleted);
}

void KeyTransaction::delete_again() {
  context_.flushes.finish(
      keyspace_, first_.flush_list,
      [this](const std::optional<Reply>& failure) { failure ? refuse(*failure) : finish_batch(); });
}

void KeyTransaction::send_commit(msg::ClientTxn request) {
  if (request.keys.empty()) return finish_batch();
  request.time_left = context_.limit.for_request(deadline(), context_.link.now());
  request.continues = std::exchange(hold_, {});
  request.is_batch = is_batch();
  const auto written =
      std::ranges::find_if(request.keys, [](const msg::TxnKey& key) { return writes(key); });
  std::string key(written->key.view());
  ++context_.counters.transactions;
  context_.link.send(std::move(request), [this, key = std::move(key)](const ClientReply& reply) {
    const auto& done = std::get<msg::PutDone>(reply);
    if (done.answer == Answer::conflict) first_.conflicting_write = key;
    on_commit(done);
  });
}

void KeyTransaction::on_commit(const msg::PutDone& done) {
  if (done.answer == Answer::ok) {
    if (!first_.deleted || KV_PLANTED(redis_delete_only_once)) return finish_batch();
    return delete_again();
  }
  if (done.answer == Answer::conflict || KV_PLANTED(redis_repeat_unknown_commits)) {
    ++context_.counters.conflicts;
    // Other commands wait for these keys, so the pause is no longer than a round.
    const Duration round = context_.link.now() - round_began_;
    const Duration pause =
        backoff_.next_pause(round, std::min<Duration>(round, 100ms), *absent_.random);
    return end_round(++conflicts_ > 1 ? pause : Duration());
  }
  const Reply error = cluster_error(done.answer, done.detail, Limit::transaction_bytes);
  if (done.answer == Answer::denied || done.answer == Answer::invalid) return refuse(error);
  keep_for_retry(done.answer);
  for (KeyOutcome& outcome : batch_)
    outcome = {.failure = outcome.has_written ? error
                                              : cluster_error(Answer::unavailable,
                                                              "a write to its keys has failed")};
  finish_batch();
}

/// Takes those operations out of a failed batch that have time for another round.
void KeyTransaction::keep_for_retry(Answer answer) {
  while (batch_.size() > 1 &&
         context_.limit.allows_retry(answer, deadline(), waiting_[batch_.size() - 1].deadline))
    batch_.pop_back();
}

/// The commit was not made. Only the operation that causes the error may get it.
void KeyTransaction::refuse(const Reply& error) {
  if (batch_.size() <= 1) finish_first({.failure = error});
  runs_singly_ = true;
  end_round();
}

void KeyTransaction::finish_batch() {
  for (KeyOutcome& outcome : batch_) finish_first(std::move(outcome));
  conflicts_ = 0;
  end_round();
}

void KeyTransaction::finish_first(KeyOutcome outcome) {
  KeyOperation& operation = waiting_.front().operation;
  outcome.has_written = outcome.has_written || first_.deleted;
  // The error of a limit says that the script has changed nothing.
  if (first_.deleted && !outcome.replies.empty() && limit_of(outcome.replies[0]))
    outcome.failure = outcome.replies[0];
  if (outcome.failure && first_.deleted)
    outcome.failure = unknown_error("only some of the script's keys may have been deleted: " +
                                    outcome.failure->text);
  operation.done(std::move(outcome));
  waiting_.pop_front();
  first_ = {};
}

void KeyTransaction::release_hold() {
  if (hold_ == PutId()) return;
  msg::ClientTxn release;
  release.keyspace = keyspace_;
  release.continues = std::exchange(hold_, {});
  for (const std::string& key : keys_)
    release.keys.push_back({SharedBytes::copy_of(key), msg::TxnAction::check});
  // If this fails, the hold ends with its patience.
  context_.link.send(std::move(release), [](const ClientReply&) {});
}

void KeyTransaction::end_round(Duration pause) {
  batch_.clear();
  if (!first_.kept_snapshot) release_hold();
  std::exchange(round_.on_end, nullptr)(pause);
}

}  // namespace kv::redis
