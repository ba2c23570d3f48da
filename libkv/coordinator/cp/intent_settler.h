// Removes the intents of one attempt of a transaction (transaction_driver.h), as its primary
// decides. The attempt's own coordinator does that after the reply, and so does any other one whose
// request meets an intent. Several settlers can run at once.
//
//   look at the primary ─┬─ committed ─▶ apply at the others ─▶ clear the primary
//            ▲           ├─ no intent ─▶ drop at the others
//            └── wait ───┴─ pending ───▶ after the patience: abort, and go on by what that finds
//
// - The primary is read as a get reads it: only what a majority has agreed on counts.
// - An intent is dropped only when its primary can no longer commit.
// - The primary is cleared only when all other keys have confirmed. So a primary without an intent
//   means that the attempt was aborted, or is wholly applied.
//
// A staged attempt may have been acknowledged while its primary is still pending, and its locks
// arrive in any order. So a missing intent counts only after a *fence*: a round with an accept,
// after which the lock can never be agreed.
//
//   no intent ─▶ fence the primary, and go on by what that finds
//   pending ───▶ after the patience: fence the others ─┬─ all have the intent ─▶ commit
//                                                      └─ one lacks it ────────▶ abort
//
// Pure. Not thread-safe. After `finished`, no call but the const ones.
#pragma once

#include <set>

#include "libkv/coordinator/cp/key_steps.h"

namespace kv {

class IntentSettler {
 public:
  /// Who drives the attempt.
  enum class Driver : uint8_t {
    elsewhere,
    here,   ///< It will replace this settler when it ends, so the primary need not be polled.
    ended,  ///< It has ended here, so nothing is waited for.
  };

  /// REQUIRES: a majority has held `intent`, or its driver has ended. An ended driver marks a
  /// staged intent as committed if all locks were agreed.
  IntentSettler(SharedIntent intent, Driver driver);

  /// Notes a key that has an intent of the attempt. Once the primary's is gone, nothing lists them.
  void add_key(BytesView key);

  void start(const Moment& at, StepActions* actions);
  void on_answers(StepAnswers answers, const Moment& at, StepActions* actions);
  void on_tick(const Moment& at, StepActions* actions);
  void abandon(Answer answer, const std::string& why, StepActions* actions);

  const PutId& attempt() const { return intent_->attempt; }
  /// Returns why it has given up, or nothing.
  const std::optional<std::string>& failure() const { return failure_; }
  /// Returns how many intents it has removed in place of their driver.
  unsigned settled_for_driver() const { return driver_ == Driver::ended ? 0 : removed_; }

 private:
  enum class Phase : uint8_t {
    looking,
    fencing_primary,
    fencing_others,
    committing,
    aborting,
    dropping,
    applying,
    clearing
  };

  void enter(Phase phase, const Moment& at, StepActions* actions);
  void on_primary(const SharedIntent& found, const Moment& at, StepActions* actions);

  const SharedIntent intent_;
  const Driver driver_;
  std::set<std::string> others_;
  std::vector<std::string> batch_;   ///< Those of them that the present batch has a step for.
  std::set<std::string> confirmed_;  ///< Those at which a fence has found the intent.
  /// A majority has held the primary's intent before the present step began. An intent that a
  /// request meets later must not count, because the step's answer may be older.
  bool has_seen_primary_;
  Phase phase_ = Phase::looking;
  Instant patient_until_{};
  Duration poll_interval_ = 1ms;
  unsigned failures_ = 0, removed_ = 0;
  std::optional<std::string> failure_;
};

}  // namespace kv
