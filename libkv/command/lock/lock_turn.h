// Lets the waiters for a lock take turns. The one that has waited longest keeps a *claim* in a
// second key, and the others leave a free lock to it. A claim expires unless it is renewed.
//
// The lock alone keeps holders apart. So any error here only costs fairness, and is ignored. All
// calls block briefly. Not thread-safe.
#pragma once

#include <optional>
#include <string>

#include "libkv/command/session.h"

namespace kv {

class LockTurn {
 public:
  /// The wait begins now. `session` must outlive it.
  LockTurn(Session& session, const std::string& lock);

  /// Returns false if another process has the claim, and has waited about as long or longer.
  bool may_take_lock();
  /// Takes or renews the claim. REQUIRES: may_take_lock() has just returned true.
  void claim();
  bool has_claim() const { return has_claim_; }
  /// Deletes the own claim, if there is one. Blocks for at most `time`, and at most a second.
  void withdraw(Duration time);

 private:
  /// Returns the milliseconds that the claimant says it has waited, if a claim could be read.
  std::optional<uint64_t> read_claim(Duration time);
  msg::ClientPut conditional_put(Duration time);

  Session& session_;
  const SharedBytes key_;
  const std::string name_;
  const Instant began_;
  std::optional<Version> version_;  ///< Of the claim that was last read or written.
  bool may_write_ = false, has_claim_ = false, has_sent_claim_ = false;
  Instant claimed_at_{};
};

}  // namespace kv
