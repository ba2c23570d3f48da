// Decides whether a coordinator may trust its cluster map to check clients' keys.
//
// A key may have been revoked while the coordinator was stopped or paused, and its own member's
// daemons may have missed that, too. So it then asks all kv-nodes for their epochs.
// The map is confirmed once it is as new as their answers, and a majority of the members has
// answered. A member that reaches no majority cannot find out, and serves after the patience.
//
// Pure.
#pragma once

#include <algorithm>
#include <set>

#include "libkv/base/time.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

class MapConfirmation {
 public:
  /// Starts again, and returns the id for the Hello that each of `members` must be sent. Answers to
  /// earlier ones may have waited in a socket, so they are ignored.
  msg::RequestId begin(std::set<MemberNumber> members, Instant deadline) {
    answers_missing_ = members.size() / 2 + 1;
    silent_ = std::move(members);
    deadline_ = deadline;
    has_begun_ = true;
    return ++id_;
  }
  bool has_begun() const { return has_begun_; }

  void on_answer(const msg::HelloDone& answer) {
    if (answer.id != id_ || silent_.erase(answer.member) == 0) return;
    newest_epoch_ = std::max(newest_epoch_, answer.epoch);
    if (answers_missing_ > 0) --answers_missing_;
  }

  bool is_confirmed(Epoch own_epoch, Instant now) const {
    return has_begun_ && own_epoch >= newest_epoch_ && (answers_missing_ == 0 || now >= deadline_);
  }

 private:
  msg::RequestId id_ = 1000;  // The ids of a coordinator's other Hellos are lower.
  bool has_begun_ = false;
  std::set<MemberNumber> silent_;
  size_t answers_missing_ = 0;
  Epoch newest_epoch_ = 0;
  Instant deadline_{};
};

}  // namespace kv
