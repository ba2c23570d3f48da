#include "libkv/gateway/redis/execution/key_transaction.h"

#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/protocol/messages/transaction_request.h"

namespace kv::redis {

void KeyTransaction::fail_overdue(Instant now, bool lacks_memory) {
  while (!is_finished() && deadline() <= now)
    finish_first(
        {.failure = conflicts_ == 0 || lacks_memory
                        ? waited_too_long_error(lacks_memory || first().has_waited_for_memory)
                        : cluster_error(Answer::busy, "others kept changing its keys")});
}

void KeyTransaction::begin_round(Duration waited, RoundCallbacks callbacks) {
  round_ = std::move(callbacks);
  round_began_ = link_.now();
  msg::ClientTxn request;
  request.time_left = limit_.for_request(deadline(), round_began_);
  request.queued = waited;
  request.keyspace = keyspace_;
  for (const std::string& key : declared_) request.keys.push_back({SharedBytes::copy_of(key)});
  for (const std::string& key : undeclared_) request.keys.push_back({SharedBytes::copy_of(key)});
  if (request.keys.empty()) return on_snapshot({});
  ++counters_.snapshots;
  link_.send(std::move(request),
             [this](const ClientReply& reply) { on_snapshot(std::get<msg::PutDone>(reply)); });
}

void KeyTransaction::on_snapshot(const msg::PutDone& snapshot) {
  if (snapshot.answer == Answer::invalid && !undeclared_.empty() &&
      (std::exchange(keeps_unused_keys_, false) || std::exchange(takes_optional_keys_, false))) {
    // The values are too large together, but the script may be able to do without some.
    undeclared_.clear();
    return end_round();
  }
  if (snapshot.answer != Answer::ok) {
    const Answer answer =
        snapshot.answer == Answer::unknown ? Answer::unavailable : snapshot.answer;
    batch_.assign(runs_singly_ ? 1 : waiting_.size(),
                  {.failure = cluster_error(answer, snapshot.detail)});
    keep_for_retry(answer);
    return finish_batch();
  }
  if (snapshot.records.size() != declared_.size() + undeclared_.size())
    return refuse(Reply::error("ERR the cluster's snapshot lacks a key"));
  // A script may make the name of a key from the time or by chance. It must find the same again.
  if (!std::exchange(repeats_run_, false)) {
    absent_.now = link_.wall();
    seed_ = absent_.random->next();
  }
  Random random(seed_);
  KeySet keys({.now = absent_.now, .stored_bytes_max = absent_.stored_bytes_max, .random = &random},
              true);
  if (!takes_optional_keys_) keys.refuse_optional_keys();
  KeyVersions versions;
  for (size_t i = 0; i < snapshot.records.size(); ++i) {
    const bool is_declared = i < declared_.size();
    const std::string& key = is_declared ? declared_[i] : undeclared_[i - declared_.size()];
    KeyState state = keys.absent();
    load_state(snapshot.records[i].record, &state);
    if (lacks_time(state)) return refuse(disputed_time_error());
    keys.add(key, std::move(state), is_declared);
    versions[key] = version_in(snapshot.records[i].record.context).value_or(Version());
  }
  run_batch(keys, versions);
  const bool runs_again = needs_other_keys(keys);
  claims_.clear();
  for (const std::string& key : undeclared_)
    if (keys.is_written(key)) claims_.push_back(keyspace_ + '\0' + key);
  if (runs_again) return end_round();
  if (const std::optional<Reply> failure = batch_.back().failure) return refuse(*failure);
  keys.writes() > 0 ? commit(keys, versions) : finish_batch();
}

/// If so, it chooses the keys of the next round.
bool KeyTransaction::needs_other_keys(const KeySet& keys) {
  const auto is_used = [&keys](const std::string& key) { return keys.is_used(key); };
  // The keys of a wrong guess must not take the room of those that are needed.
  const bool is_crowded = keys.refusals() > 0 && !std::ranges::all_of(undeclared_, is_used);
  if (!is_crowded && (!keys.has_guessed() || KV_PLANTED(redis_trust_guessed_keys))) return false;
  if (is_crowded) keeps_unused_keys_ = false;
  runs_singly_ = true;
  repeats_run_ = batch_.size() == 1;
  if (repeats_run_) undeclared_ = keys.wanted_keys(keeps_unused_keys_);
  return true;
}

void KeyTransaction::run_batch(KeySet& keys, const KeyVersions& versions) {
  const Instant end = link_.now() + kBatchTimeMax;
  const auto has_changed = [&](const KeyVersions::value_type& watched) {
    return keys.use(watched.first).writes > 0 || versions.at(watched.first) != watched.second;
  };
  size_t reply_bytes = 0;
  for (const Waiting& each : waiting_) {
    const KeyOperation& operation = each.operation;
    batch_.push_back(std::ranges::any_of(operation.watched, has_changed)
                         ? KeyOutcome{.is_aborted = true}
                         : run_steps(operation.steps, keys, link_, &reply_bytes));
    if (runs_singly_ || keys.has_guessed() || batch_.back().failure ||
        reply_bytes >= kBatchReplyBytesMax || link_.now() >= end)
      break;
  }
}

void KeyTransaction::commit(KeySet& keys, const KeyVersions& versions) {
  msg::ClientTxn request;
  request.keyspace = keyspace_;
  for (const auto& [key, version] : versions) {
    if (!keys.is_used(key)) continue;
    const KeyState& state = keys.use(key);
    if (state.writes == 0 && KV_PLANTED(redis_check_only_written_keys)) continue;
    request.keys.push_back({.key = SharedBytes::copy_of(key),
                            .action = msg::TxnAction::check,
                            .condition = ConditionKind::version,
                            .version = version});
    if (state.writes == 0) continue;
    if (lacks_time(state)) return refuse(disputed_time_error());
    request.keys.back().action = state.exists() ? msg::TxnAction::put : msg::TxnAction::remove;
    store_state(state, &request.keys.back());
  }
  if (const Status fits = check_transaction(request, absent_.stored_bytes_max); !fits)
    return refuse(Reply::error("ERR nothing was changed, because " + fits.error().what));
  WriteSize size(transaction_bytes(request));
  for (size_t i = 0; i < batch_.size(); ++i) size.add(waiting_[i].operation, batch_[i]);
  if (!round_.may_commit(size)) return end_round();
  request.time_left = limit_.for_request(deadline(), link_.now());
  ++counters_.transactions;
  link_.send(std::move(request),
             [this](const ClientReply& reply) { on_commit(std::get<msg::PutDone>(reply)); });
}

void KeyTransaction::on_commit(const msg::PutDone& done) {
  if (done.answer == Answer::ok) return finish_batch();
  if (done.answer == Answer::conflict || KV_PLANTED(redis_repeat_unknown_commits)) {
    ++counters_.conflicts;
    // Other commands wait for these keys, so the pause is no longer than a round.
    const Duration round = link_.now() - round_began_;
    const Duration pause =
        backoff_.next_pause(round, std::min<Duration>(round, 100ms), *absent_.random);
    return end_round(++conflicts_ > 1 ? pause : Duration());
  }
  const Reply error = cluster_error(done.answer, done.detail);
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
  while (limit_.allows_retry(answer, deadline(), waiting_[batch_.size() - 1].deadline))
    batch_.pop_back();
}

/// Nothing was stored. Only the operation that causes the error may get it.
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
  waiting_.front().operation.done(std::move(outcome));
  waiting_.pop_front();
  undeclared_.clear();
  repeats_run_ = false;
  keeps_unused_keys_ = takes_optional_keys_ = true;
  claims_.clear();
}

void KeyTransaction::end_round(Duration pause) {
  batch_.clear();
  std::exchange(round_.on_end, nullptr)(pause);
}

}  // namespace kv::redis
