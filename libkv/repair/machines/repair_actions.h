// What the machines of kv-repair ask for: messages to kv-nodes, their own member's among them, and
// changes of the cluster map.
#pragma once

#include <utility>
#include <variant>
#include <vector>

#include "libkv/protocol/messages/gossip_messages.h"
#include "libkv/protocol/messages/repair_messages.h"

namespace kv {

using RepairMessage =
    std::variant<msg::Merge, msg::HintList, msg::HintStrikes, msg::TreeRoots, msg::TreeLeaves,
                 msg::LeafKeys, msg::Fetch, msg::OwedList, msg::OwedPaid, msg::Mend,
                 msg::MoveStatus, msg::PurgeStatus, msg::DeadKeys, msg::Purge, msg::DropCopy,
                 msg::CopyRead, msg::CopyWrite>;

struct RepairActions {
  struct Send {
    MemberNumber to;
    RepairMessage message;
  };
  std::vector<Send> sends;
  std::vector<msg::Propose> proposals;  ///< To the own member's kv-gossip.
  /// Linearizable keys whose copies differ, or that have an old intent: a round is to make them
  /// equal (round_queue.h).
  std::vector<msg::KeyName> to_agree;
  /// Linearizable keys whose values have expired: a round is to replace each with a tombstone.
  struct Expired {
    msg::KeyName key;
    uint32_t bytes = 0;
  };
  std::vector<Expired> to_expire;
};

/// Hands out the ids of one machine: the service gives each machine its own top 16 bits and routes
/// answers by them.
class RepairRequestIds {
 public:
  explicit RepairRequestIds(uint16_t machine) : next_(static_cast<uint64_t>(machine) << 48) {}
  msg::RequestId next() { return ++next_; }
  static uint16_t machine_of(msg::RequestId id) { return static_cast<uint16_t>(id >> 48); }

 private:
  uint64_t next_;
};

}  // namespace kv
