#include "libkv/coordinator/cp/transaction_driver.h"

#include <algorithm>
#include <numeric>
#include <set>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/coordinator/cp/transaction_pauses.h"
#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/protocol/messages/transaction_request.h"

namespace kv {

namespace {

constexpr unsigned kCommitsInDoubtMax = 12;
constexpr Duration kAttemptPauseMax = 100ms;
/// The transactions ahead may be waiting for an unavailable key.
constexpr Duration kTurnWaitMax = 500ms;
/// The driver's time ends a little after that of its steps, so that it can pass on their reasons.
constexpr Duration kStepMargin = 5ms;

/// Many keys are locked in several waves, which takes longer.
Duration patience_for_keys(size_t keys) {
  constexpr size_t kKeysWithinPatience = 128;
  const size_t further = keys - std::min(keys, kKeysWithinPatience);
  return Duration(2ms) * static_cast<Duration::rep>(further);
}

bool returns_sibling(const msg::TxnKey& key) {
  return key.action == msg::TxnAction::read || key.action == msg::TxnAction::probe;
}

}  // namespace

TransactionDriver::TransactionDriver(msg::ClientTxn request, uint64_t seed, Duration patience,
                                     size_t bytes_max)
    : request_(std::move(request)),
      writes_(changes_keys(request_)),
      seed_(seed),
      bytes_max_(bytes_max),
      random_(seed),
      found_(request_.keys.size()),
      old_bytes_(request_.keys.size()),
      shares_(request_.keys.size()) {
  const auto primary = std::ranges::min_element(request_.keys, {}, [](const msg::TxnKey& each) {
    return std::pair(!writes(each), each.key.view());
  });
  const bool is_first = request_.holds || (uses_hold(request_) && writes(request_.keys[0]));
  primary_ = is_first ? 0 : static_cast<size_t>(primary - request_.keys.begin());
  intent_.attempt = {seed, 0};
  intent_.primary = key(primary_);
  intent_.is_batch = request_.is_batch;
  intent_.patience = patience + patience_for(transaction_bytes(request_)) +
                     patience_for_keys(request_.keys.size());
}

void TransactionDriver::allow_staging() {
  const auto is_small = [](const msg::TxnKey& each) {
    return each.value.size() <= thresholds.lead_value_bytes_max;
  };
  may_stage_ = writes_ && !uses_hold(request_) && std::ranges::all_of(request_.keys, is_small);
}

void TransactionDriver::start(const Moment& at, StepActions* actions) {
  const Duration time =
      writes(request_) ? time_for_put(request_.time_left) : time_for_get(request_.time_left);
  commit_deadline_ = deadline_of(time, at.now);
  // A commit that begins at the last moment would end as unknown.
  lock_deadline_ = commit_deadline_ - (commit_deadline_ - at.now) / 8;
  intent_.began = at.best_guess();
  // Values with the same ttl expire together, however late each is applied.
  for (msg::TxnKey& each : request_.keys)
    if (each.expires_at == WallTime() && each.ttl > Duration::zero())
      each.expires_at = at.wall + std::chrono::ceil<std::chrono::microseconds>(each.ttl);
  if (waits_for_turn_) {
    actions->wake_at = at.now + std::min(time / 8, kTurnWaitMax);
    return;
  }
  actions->wake_at = commit_deadline_ + kStepMargin;
  if (request_.continues != PutId()) return continue_hold(actions);
  writes(request_) ? begin_unless_paused(at, actions) : read_all(actions);
}

void TransactionDriver::extend(Instant end) {
  if (end <= commit_deadline_) return;
  lock_deadline_ += end - commit_deadline_;
  commit_deadline_ = end;
}

RegisterChange TransactionDriver::change_at(size_t index, ChangeVerb verb) const {
  const msg::TxnKey& asked = request_.keys[index];
  RegisterChange change;
  change.verb = verb;
  if (writes(asked)) change.put = request_.put;
  change.tombstone = asked.action == msg::TxnAction::remove;
  if (asked.action == msg::TxnAction::put) change.value = asked.value;
  change.renews = asked.action == msg::TxnAction::renew;
  change.expires_at = asked.expires_at;
  if (verb == ChangeVerb::commit) return change;
  change.condition = asked.condition;
  change.version = asked.version;
  change.expected = asked.expected;
  change.returns_value =
      returns_sibling(asked) || change.renews || asked.condition != ConditionKind::none;
  change.omits_value = asked.action != msg::TxnAction::read;
  return change;
}

void TransactionDriver::on_answers(StepAnswers answers, const Moment& at, StepActions* actions) {
  actions->wake_at = commit_deadline_ + kStepMargin;
  switch (phase_) {
    case Phase::reading:
      return on_reads(answers, actions);
    case Phase::preparing:
      return on_prepared(answers, at, actions);
    case Phase::staging:
      return on_staged(answers, at, actions);
    case Phase::aborting:
      return on_abort_of_staged(answers[0], at, actions);
    case Phase::locking_primary:
    case Phase::locking_others:
      return on_locks(answers, at, actions);
    case Phase::committing:
      return on_commit(answers[0], at, actions);
    case Phase::verifying:
      if (!is_decided(answers[0])) return abandon(Answer::unavailable, answers[0].detail, actions);
      if (found_by(answers[0]).intent.is_of(intent_.attempt) || KV_PLANTED(txn_trust_aborted_reads))
        return succeed(actions);
      return on_aborted(at, actions);
    case Phase::yielding:
    case Phase::pausing:
      return pause(at, actions);
  }
}

void TransactionDriver::on_tick(const Moment& at, StepActions* actions) {
  actions->wake_at = commit_deadline_ + kStepMargin;
  if (at.now >= commit_deadline_) return abandon(Answer::unavailable, obstacle_, actions);
  if (phase_ != Phase::pausing) return;
  if (std::exchange(waits_for_turn_, false) || (is_delayed_ && intent_.attempt.number == 0))
    intent_.began = at.best_guess();
  if (commits_in_doubt_ > 0) return commit(actions);
  at.now < lock_deadline_ ? begin_unless_paused(at, actions)
                          : abandon(Answer::unavailable, obstacle_, actions);
}

// Reading without locks.

void TransactionDriver::read_all(StepActions* actions) {
  phase_ = Phase::reading;
  actions->is_snapshot = true;
  for (size_t i = 0; i < found_.size(); ++i)
    actions->add(key(i), change_at(i, ChangeVerb::read), commit_deadline_);
}

void TransactionDriver::on_reads(const StepAnswers& answers, StepActions* actions) {
  const bool has_earlier_pass = passes_++ > 0;
  bool is_same = true;  // Each key had its value at the moment at which this pass began.
  for (size_t i = 0; i < answers.size(); ++i) {
    if (answers[i].answer == Answer::conflict) return refuse(i, actions);
    is_same = is_same && (answers[i].was_unchanged ||
                          (has_earlier_pass && found_by(answers[i]).context == found_[i].context));
    found_[i] = found_by(answers[i]);
  }
  if (refuses_size(actions)) return;
  if (const auto failed = std::ranges::find_if_not(answers, is_decided); failed != answers.end())
    return abandon(Answer::unavailable, failed->detail, actions);
  if (is_same || answers.size() == 1 || KV_PLANTED(txn_read_once)) return succeed(actions);
  passes_ < thresholds.snapshot_passes ? read_all(actions) : begin_attempt(actions);
}

// Staging.

void TransactionDriver::prepare_all(StepActions* actions) {
  phase_ = Phase::preparing;
  for (size_t i = 0; i < found_.size(); ++i) {
    RegisterChange change = change_at(i, ChangeVerb::read);
    change.prepares = true;
    actions->add(key(i), std::move(change), lock_deadline_);
  }
}

void TransactionDriver::on_prepared(const StepAnswers& answers, const Moment& at,
                                    StepActions* actions) {
  may_stage_ = false;
  for (size_t i = 0; i < answers.size(); ++i) {
    if (answers[i].answer == Answer::conflict) return refuse(i, actions);
    found_[i] = found_by(answers[i]);
  }
  if (refuses_size(actions)) return;
  for (const msg::PutDone& answer : answers)
    if (answer.answer != Answer::ok && answer.answer != Answer::busy)
      return abandon(Answer::unavailable, answer.detail, actions);
  if (at.now >= lock_deadline_) return abandon(Answer::unavailable, obstacle_, actions);
  const auto lacks_ballot = [](const msg::PutDone& answer) { return answer.made_in.empty(); };
  if (std::ranges::any_of(answers, lacks_ballot) ||
      (has_seen_half_of_an_expiry() && !KV_PLANTED(txn_show_half_of_an_expiry))) {
    std::ranges::fill(found_, Record());
    return begin_attempt(actions);
  }
  phase_ = Phase::staging;
  ++intent_.attempt.number;
  intent_.is_staged = true;
  held_ = intent_at_primary();
  const SharedIntent at_others(intent_);
  for (size_t i = 0; i < answers.size(); ++i) {
    RegisterChange change = change_at(i, ChangeVerb::lock);
    change.intent = i == primary_ ? held_ : at_others;
    change.ballot = answers[i].made_in[0];
    change.returns_value = false;
    actions->add(key(i), std::move(change), lock_deadline_);
  }
}

void TransactionDriver::on_staged(const StepAnswers& answers, const Moment& at,
                                  StepActions* actions) {
  const auto count = [&answers](Answer answer) {
    return static_cast<size_t>(std::ranges::count(answers, answer, &msg::PutDone::answer));
  };
  const size_t made = count(Answer::ok), in_doubt = count(Answer::unknown);
  if (made == answers.size()) return on_committed(actions);
  if (made + in_doubt == answers.size() && !KV_PLANTED(txn_retry_staged_in_doubt)) {
    phase_ = Phase::aborting;
    obstacle_ = std::ranges::find(answers, Answer::unknown, &msg::PutDone::answer)->detail;
    actions->add(key(primary_), step_of(ChangeVerb::drop, intent_), commit_deadline_);
    return;
  }
  if (made + in_doubt == 0) held_ = {};
  ++conflicts_;
  actions->release = std::exchange(held_, {});
  pause(at, actions);
}

/// A commit always makes a new version of the primary.
void TransactionDriver::on_abort_of_staged(const msg::PutDone& answer, const Moment& at,
                                           StepActions* actions) {
  if (!is_decided(answer)) return abandon(Answer::unknown, answer.detail, actions);
  const Record& primary = found_by(answer);
  if (primary.intent.is_of(intent_.attempt) || primary.context == context_of(request_.put))
    return on_committed(actions);
  if (answer.answer != Answer::ok && primary.context != found_[primary_].context)
    return abandon(Answer::unknown, obstacle_, actions);
  actions->release = std::exchange(held_, {});
  pause(at, actions);
}

// Locking.

std::vector<size_t> TransactionDriver::other_keys() const {
  std::vector<size_t> indices;
  for (size_t i = 0; i < request_.keys.size(); ++i)
    if (i != primary_) indices.push_back(i);
  return indices;
}

SharedIntent TransactionDriver::intent_at_primary() const {
  Intent intent = intent_;
  for (const msg::TxnKey& each : request_.keys)
    if (each.key.view() != intent.primary) intent.others.emplace_back(each.key.view());
  return SharedIntent(std::move(intent));
}

void TransactionDriver::continue_hold(StepActions* actions) {
  intent_.continued_by = request_.put;
  intent_.attempt = request_.continues;
  intent_.primary = key(0);
  held_ = intent_at_primary();
  if (!writes_) return finish({}, actions);
  // A commit makes a new version of the primary, so that must be a key which is written.
  if (!writes(request_.keys[0])) {
    actions->release = std::exchange(held_, {});
    return begin_attempt(actions);
  }
  phase_ = Phase::locking_others;
  std::vector<size_t> all = other_keys();
  all.push_back(primary_);
  share_old_bytes();
  lock(std::move(all), actions);
}

void TransactionDriver::begin_unless_paused(const Moment& at, StepActions* actions) {
  if (at.now < paused_until_ && !delay_limit_)
    delay_limit_ = at.now + std::min(limits::transaction_pause_max, (lock_deadline_ - at.now) / 3);
  is_delayed_ =
      writes(request_) && !request_.is_batch && at.now < paused_until_ && at.now < delay_limit_;
  if (!is_delayed_) return may_stage_ ? prepare_all(actions) : begin_attempt(actions);
  actions->wake_at = std::min(paused_until_, *delay_limit_);
}

void TransactionDriver::begin_attempt(StepActions* actions) {
  intent_.is_staged = false;
  if (std::exchange(intent_.continued_by, {}) != PutId()) {
    intent_.attempt = {seed_, 0};
    intent_.primary = key(primary_);
  }
  if (intent_.attempt.number == 0 || !KV_PLANTED(txn_send_locks_again)) ++intent_.attempt.number;
  share_old_bytes();
  const Duration for_old = std::max(old_values_patience_, patience_for(old_bytes()));
  intent_.patience += for_old - std::exchange(old_values_patience_, for_old);
  std::vector<size_t> others = other_keys();
  held_ = intent_at_primary();
  if (!others.empty() && !KV_PLANTED(txn_lock_all_at_once)) {
    phase_ = Phase::locking_primary;
    return lock({primary_}, actions);
  }
  phase_ = Phase::locking_others;
  others.push_back(primary_);
  lock(std::move(others), actions);
}

/// Gives each key the size of its old value, as far as it is known, and an even share of the rest.
void TransactionDriver::share_old_bytes() {
  const uint64_t spare = (limits::locked_bytes_for(bytes_max_) - old_bytes()) / shares_.size() + 1;
  for (size_t i = 0; i < shares_.size(); ++i) shares_[i] = old_bytes_[i] + spare;
}

void TransactionDriver::lock(std::vector<size_t> indices, StepActions* actions) {
  locking_ = std::move(indices);
  const SharedIntent at_others(intent_);
  for (const size_t i : locking_) {
    const bool skips_intent =
        i != primary_ && writes(request_.keys[i]) && KV_PLANTED(txn_write_without_intents);
    RegisterChange change = change_at(i, skips_intent ? ChangeVerb::put : ChangeVerb::lock);
    change.intent = i == primary_ ? held_ : at_others;
    change.old_bytes_max = shares_[i];
    actions->add(key(i), std::move(change), lock_deadline_);
  }
}

void TransactionDriver::on_locks(const StepAnswers& answers, const Moment& at,
                                 StepActions* actions) {
  if (refuses_old_values(answers, actions)) return;
  std::optional<size_t> failed;
  bool needs_larger_shares = false;
  for (size_t i = 0; i < answers.size(); ++i) {
    const uint64_t share = shares_[locking_[i]];
    if (answers[i].answer == Answer::invalid && share != 0 && answers[i].old_bytes > share) {
      needs_larger_shares = true;
      continue;
    }
    if (answers[i].answer == Answer::conflict) {
      if (locking_ == std::vector{primary_} && intent_.continued_by == PutId()) held_ = {};
      return refuse(locking_[i], actions);
    }
    if (answers[i].answer == Answer::denied)
      return abandon(Answer::denied, answers[i].detail, actions);
    if (answers[i].answer == Answer::invalid)
      return abandon(Answer::invalid,
                     "the old and the new value of a key are over the limit of 71303168 bytes for "
                     "a transaction",
                     actions);
    if (answers[i].answer != Answer::ok) failed = i;
    found_[locking_[i]] = found_by(answers[i]);
  }
  if (refuses_size(actions)) return;
  if (failed) {
    const msg::PutDone& answer = answers[*failed];
    // Nothing is locked, and an abort might write the old value to a full disk.
    if (answer.answer == Answer::unavailable && locking_ == std::vector{primary_} &&
        intent_.continued_by == PutId())
      held_ = {};
    if (answer.answer != Answer::busy) return abandon(Answer::unavailable, answer.detail, actions);
    ++conflicts_;
    obstacle_ = "other transactions kept its keys locked";
    actions->release = std::exchange(held_, {});
    // This read returns when the intent that was in the way is settled.
    phase_ = Phase::yielding;
    actions->add(key(locking_[*failed]), step_of(ChangeVerb::read), lock_deadline_);
    return;
  }
  if (at.now >= lock_deadline_) return abandon(Answer::unavailable, obstacle_, actions);
  if (needs_larger_shares) {
    actions->release = std::exchange(held_, {});
    return pause(at, actions);
  }
  if (phase_ == Phase::locking_primary) {
    phase_ = Phase::locking_others;
    return lock(other_keys(), actions);
  }
  if (has_seen_half_of_an_expiry() && !KV_PLANTED(txn_show_half_of_an_expiry)) {
    obstacle_ = "its values kept expiring while it locked them";
    actions->release = std::exchange(held_, {});
    return pause(at, actions);
  }
  if (writes_) return commit(actions);
  phase_ = Phase::verifying;
  actions->add(key(primary_), step_of(ChangeVerb::look), commit_deadline_);
}

/// A locked value does not expire, so one that was locked later may have expired without it.
/// Releasing the lock lets the first one expire, too.
bool TransactionDriver::has_seen_half_of_an_expiry() const {
  std::set<WallTime> past;
  for (const Record& record : found_)
    if (const auto expiry = expiry_behind(version_in(record.context).value_or(Version())))
      past.insert(*expiry);
  return std::ranges::any_of(found_, [&past](const Record& record) {
    return !record.siblings.empty() &&
           past.contains(record.siblings[0].expiry.value_or(WallTime::max()));
  });
}

void TransactionDriver::pause(const Moment& at, StepActions* actions) {
  phase_ = Phase::pausing;
  const auto jitter = static_cast<int64_t>(random_.below(static_cast<uint64_t>(pause_.count())));
  actions->wake_at = std::min(at.now + pause_ / 2 + Duration(jitter), commit_deadline_);
  pause_ = doubled(pause_, kAttemptPauseMax);
}

// Committing.

void TransactionDriver::commit(StepActions* actions) {
  phase_ = Phase::committing;
  RegisterChange change = change_at(primary_, ChangeVerb::commit);
  change.intent = SharedIntent(intent_);
  RegisterRequest& step = actions->add(key(primary_), std::move(change), commit_deadline_);
  if (commits_in_doubt_ == 0) return;
  // The lock has pinned the version that an earlier commit would have replaced.
  step.in_doubt = true;
  step.has_all_rounds = false;
  step.made_over = version_in(found_[primary_].context);
}

void TransactionDriver::on_commit(const msg::PutDone& answer, const Moment& at,
                                  StepActions* actions) {
  phase_ = Phase::pausing;
  if (answer.answer == Answer::ok) return on_committed(actions);
  if (answer.answer == Answer::conflict) return on_aborted(at, actions);
  obstacle_ = answer.detail;
  const bool is_in_doubt = commits_in_doubt_ > 0 || !is_refusal(answer.answer);
  if (is_in_doubt && ++commits_in_doubt_ < kCommitsInDoubtMax) return pause(at, actions);
  abandon(Answer::unavailable, obstacle_, actions);
}

void TransactionDriver::on_committed(StepActions* actions) {
  Intent committed = *held_;
  committed.is_committed = true;
  held_ = SharedIntent(std::move(committed));
  succeed(actions);
}

void TransactionDriver::on_aborted(const Moment& at, StepActions* actions) {
  ++conflicts_;
  commits_in_doubt_ = 0;
  obstacle_ = "it held its locks for so long that other requests aborted it";
  intent_.patience = doubled(intent_.patience, limits::patience_max);
  actions->release = std::exchange(held_, {});
  pause(at, actions);
}

// Replying.

uint64_t TransactionDriver::old_bytes() const {
  return std::accumulate(old_bytes_.begin(), old_bytes_.end(), uint64_t{0});
}

/// Ends the transaction, and returns true, if the values that the locks have found are too large.
bool TransactionDriver::refuses_old_values(const StepAnswers& answers, StepActions* actions) {
  for (size_t i = 0; i < answers.size(); ++i)
    if (is_decided(answers[i]) || answers[i].old_bytes > 0)
      old_bytes_[locking_[i]] = answers[i].old_bytes;
  const size_t bytes_max = limits::locked_bytes_for(bytes_max_);
  if (old_bytes() <= bytes_max) return false;
  abandon(Answer::invalid,
          "the present values of its keys are over the limit of " + std::to_string(bytes_max) +
              " bytes for a transaction: use fewer keys in each",
          actions);
  return true;
}

/// Ends the transaction, and returns true, if its reply would be too large.
bool TransactionDriver::refuses_size(StepActions* actions) {
  size_t bytes = 0;
  for (const Record& record : found_) bytes += record.value_bytes();
  const size_t bytes_max = std::min(bytes_max_, thresholds.transaction_read_bytes);
  if (bytes <= bytes_max) return false;
  abandon(Answer::invalid,
          "the values to be read are over the limit of " + std::to_string(bytes_max) +
              " bytes for a transaction: read fewer keys",
          actions);
  return true;
}

void TransactionDriver::succeed(StepActions* actions) {
  msg::PutDone reply;
  for (size_t i = 0; i < found_.size(); ++i) {
    if (writes(request_.keys[i])) found_[i].context = context_of(request_.put);
    if (!returns_sibling(request_.keys[i])) found_[i].siblings.clear();
    reply.records.push_back({request_.keys[i].key, std::move(found_[i])});
  }
  if (request_.holds) reply.context = context_of(std::exchange(held_, {})->attempt);
  finish(std::move(reply), actions);
}

void TransactionDriver::refuse(size_t index, StepActions* actions) {
  msg::PutDone reply;
  reply.answer = Answer::conflict;
  reply.detail = unmet_text(request_.keys[index].condition,
                            request_.keys[index].action == msg::TxnAction::renew);
  reply.records.push_back({request_.keys[index].key, {}});
  finish(std::move(reply), actions);
}

void TransactionDriver::abandon(Answer answer, const std::string& why, StepActions* actions) {
  msg::PutDone reply;
  const bool may_have_committed = phase_ == Phase::staging || phase_ == Phase::aborting ||
                                  phase_ == Phase::committing || commits_in_doubt_ > 0;
  reply.answer = may_have_committed ? Answer::unknown : answer;
  reply.detail = why;
  finish(std::move(reply), actions);
}

void TransactionDriver::finish(msg::PutDone reply, StepActions* actions) {
  reply.id = request_.id;
  actions->reply = std::move(reply);
  actions->release = std::exchange(held_, {});
  actions->wake_at.reset();
  actions->finished = true;
}

}  // namespace kv
