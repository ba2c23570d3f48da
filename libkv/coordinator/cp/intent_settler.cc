#include "libkv/coordinator/cp/intent_settler.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "libkv/base/planted.h"

namespace kv {

namespace {

constexpr Duration kSettleStepTime = 5s;
constexpr Duration kPrimaryPollMax = 50ms;
constexpr Duration kSettleRetryPause = 50ms;
constexpr unsigned kSettleFailuresMax = 4;

}  // namespace

IntentSettler::IntentSettler(SharedIntent intent, Driver driver)
    : intent_(std::move(intent)),
      driver_(driver),
      others_(intent_->others.begin(), intent_->others.end()),
      has_seen_primary_(!others_.empty()) {}

void IntentSettler::add_key(BytesView key) {
  if (key != intent_->primary) others_.emplace(key);
}

void IntentSettler::start(const Moment& at, StepActions* actions) {
  // The patience counts from the transaction's start, or a client that reads one key after another
  // would wait anew for each transaction of a dead coordinator. A part always remains, so that a
  // wrong clock cannot make every attempt fail.
  const auto patience = std::chrono::duration_cast<std::chrono::microseconds>(intent_->patience);
  patient_until_ =
      at.now + std::clamp(patience - (at.wall - intent_->began), patience / 32, patience);
  if (driver_ != Driver::ended) {
    // A live driver usually ends within a moment, and a second settler would outbid its rounds.
    actions->wake_at = driver_ == Driver::here ? patient_until_ : at.now + poll_interval_;
  } else if (intent_->is_committed && intent_->is_staged) {
    enter(Phase::committing, at, actions);
  } else if (intent_->is_committed && others_.empty()) {
    actions->finished = true;  // The commit has removed the only intent.
  } else {
    enter(intent_->is_committed ? Phase::applying : Phase::aborting, at, actions);
  }
}

void IntentSettler::on_tick(const Moment& at, StepActions* actions) {
  enter(phase_, at, actions);
}

void IntentSettler::enter(Phase phase, const Moment& at, StepActions* actions) {
  using enum ChangeVerb;
  constexpr ChangeVerb kVerbs[] = {look, fence, fence, apply, drop, drop, apply, clear};
  phase_ = phase;
  const RegisterChange step = step_of(kVerbs[std::to_underlying(phase)], *intent_);
  const Instant deadline = at.now + kSettleStepTime;
  batch_.clear();
  if (phase == Phase::dropping || phase == Phase::applying) {
    batch_.assign(others_.begin(), others_.end());
    for (const std::string& key : batch_) actions->add(key, step, deadline);
  } else if (phase == Phase::fencing_others) {
    std::ranges::set_difference(others_, confirmed_, std::back_inserter(batch_));
    for (const std::string& key : batch_) actions->add(key, step, deadline);
  } else {
    actions->add(intent_->primary, step, deadline);
  }
  if (phase == Phase::applying && KV_PLANTED(txn_clear_the_primary_early))
    actions->add(intent_->primary, step_of(clear, *intent_), deadline);
  actions->finished = actions->steps.empty();
}

void IntentSettler::on_answers(StepAnswers answers, const Moment& at, StepActions* actions) {
  if (phase_ == Phase::fencing_others &&
      std::ranges::contains(answers, Answer::conflict, &msg::PutDone::answer))
    return enter(Phase::aborting, at, actions);
  if (phase_ >= Phase::aborting)
    removed_ +=
        static_cast<unsigned>(std::ranges::count(answers, Answer::ok, &msg::PutDone::answer));
  if (const auto failed = std::ranges::find_if_not(answers, is_decided); failed != answers.end()) {
    // Many keys may need more than the time of one batch, so the next one leaves out those that are
    // done.
    for (size_t i = 0; i < batch_.size(); ++i) {
      if (!is_decided(answers[i])) continue;
      failures_ = 0;
      if (phase_ == Phase::fencing_others) {
        confirmed_.insert(batch_[i]);
      } else {
        others_.erase(batch_[i]);
      }
    }
    if (++failures_ == kSettleFailuresMax) return abandon(failed->answer, failed->detail, actions);
    actions->wake_at = at.now + kSettleRetryPause * failures_;
  } else if (phase_ == Phase::fencing_others) {
    enter(Phase::committing, at, actions);
  } else if (phase_ <= Phase::aborting) {
    on_primary(found_by(answers[0]).intent, at, actions);
  } else if (phase_ == Phase::applying) {
    enter(Phase::clearing, at, actions);
  } else {
    actions->finished = true;
  }
}

void IntentSettler::on_primary(const SharedIntent& found, const Moment& at, StepActions* actions) {
  if (!found.is_of(attempt())) {
    const bool may_come = intent_->is_staged && phase_ == Phase::looking && !has_seen_primary_ &&
                          !KV_PLANTED(txn_drop_without_fence);
    return enter(may_come ? Phase::fencing_primary : Phase::dropping, at, actions);
  }
  has_seen_primary_ = true;
  others_.insert(found->others.begin(), found->others.end());
  if (found->is_committed) return enter(Phase::applying, at, actions);
  if (at.now >= patient_until_) {
    if (intent_->is_staged && !KV_PLANTED(txn_abort_staged))
      return enter(others_.empty() ? Phase::committing : Phase::fencing_others, at, actions);
    const bool skips_abort = intent_->others.empty() && KV_PLANTED(txn_drop_without_abort);
    return enter(skips_abort ? Phase::dropping : Phase::aborting, at, actions);
  }
  phase_ = Phase::looking;
  poll_interval_ = doubled(poll_interval_, kPrimaryPollMax);
  actions->wake_at = std::min(at.now + poll_interval_, patient_until_);
}

void IntentSettler::abandon(Answer /*answer*/, const std::string& why, StepActions* actions) {
  failure_ = why;
  actions->finished = true;
}

}  // namespace kv
