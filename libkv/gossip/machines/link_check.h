// Finds the members that are alive, and that this member cannot reach directly.
//
// Heartbeats are relayed, so a member stays alive as long as anybody hears it. Hints and repairs
// need a direct link. Therefore each member in turn is sent a Hello, which every version answers on
// the same connection. A member that does not answer is asked again each second. Probes are counted
// rather than time, so neither a pause of this process nor the size of the cluster raises an alarm.
//
// Pure: time is handed in. Not thread-safe.
#pragma once

#include <map>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/gossip/machines/member_table.h"
#include "libkv/protocol/gossip_actions.h"

namespace kv {

class LinkCheck {
 public:
  static constexpr Duration kInterval = 1s;
  /// How many members get their turn in each interval.
  static constexpr size_t kTurnsPerInterval = 2;
  /// A member is unreachable once it has left so many probes in a row unanswered.
  static constexpr unsigned kUnansweredMax = 10;

  /// Call it at least once in each interval.
  void on_tick(const MemberTable& members, Instant now, GossipActions& actions);
  void on_answer(MemberNumber member) { unanswered_.erase(member); }

  std::vector<MemberNumber> unreachable() const;

 private:
  std::map<MemberNumber, unsigned> unanswered_;
  size_t turn_ = 0;
  Instant next_probes_{};
};

}  // namespace kv
