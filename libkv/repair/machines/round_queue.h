// Has coordinators run a round for linearizable keys, by a get of all replicas. A round makes the
// replicas equal, settles an abandoned intent, and replaces an expired value with a tombstone.
//
// Each key goes to the coordinator beside its first replica, and each coordinator has a window of
// its own. So the rate grows with the members. The gets of expired keys bypass the coordinators'
// admission, because expiry would fall behind if it got only one client's share.
//
// A key whose get fails is not retried, since the next walk finds it again. Pure.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include "libkv/protocol/messages/client_messages.h"
#include "libkv/repair/machines/repair_actions.h"
#include "libkv/ring/view.h"

namespace kv {

class RoundQueue {
 public:
  struct Get {
    MemberNumber coordinator = 0;
    msg::ClientGet message;
  };

  explicit RoundQueue(MemberNumber self) : self_(self) {}

  /// Takes over the keys of `actions`. Those of `to_agree` come first, and are bounded in number.
  /// The caller bounds the expired ones by waiting(). REQUIRES: the view has a map.
  void add(const View& view, RepairActions* actions);
  void on_done(const msg::GetDone& done);
  /// Returns the gets to send now. Call it after each event.
  std::vector<Get> take_gets(const View& view, Instant now, bool hurries);
  Instant next_wake() const {
    return running_.empty() ? Instant::max() : running_.begin()->second.until;
  }

  /// Returns the number of keys that wait or run.
  size_t size() const;

 private:
  struct Queue {
    std::deque<msg::KeyName> to_agree;
    std::deque<RepairActions::Expired> to_expire;
    size_t running = 0;
    uint64_t running_bytes = 0;
    size_t failures = 0;  // Since the last success.
  };
  struct Running {
    MemberNumber coordinator = 0;
    uint32_t bytes = 0;
    Instant until;
  };
  MemberNumber coordinator_for(const View& view, const msg::KeyName& key) const;
  void end(std::map<msg::RequestId, Running>::iterator get, bool has_failed);

  const MemberNumber self_;
  std::map<MemberNumber, Queue> queues_;
  std::map<MemberNumber, Instant> avoided_;
  std::map<msg::RequestId, Running> running_;  // The oldest is first.
  msg::RequestId last_id_ = 0;
};

}  // namespace kv
