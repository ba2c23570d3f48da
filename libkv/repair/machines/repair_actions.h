// The actions of kv-repair's tasks: messages to kv-nodes, including their own member's, and changes
// of the cluster map.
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

}  // namespace kv
