// Counts the slots of a partition that may lack acknowledged writes. If they form a write quorum, a
// write may be gone from every copy. kv-repair then ends no refill, and kv-status reports a loss,
// so both count here. Pure.
#pragma once

#include <set>
#include <span>

#include "libkv/ring/cluster_map.h"

namespace kv {

/// `whole`: the members that are not dead and have lost nothing.
///
/// A successor stands for its slot from the moment that it is read. While N rises, a member has two
/// slots, and stands for only one of them: the quorums have grown by a slot, but the writes from
/// before that step have no additional copy yet (raise_copies.h).
inline size_t lost_slots(std::span<const Slot> slots, std::set<MemberNumber> whole) {
  size_t lost = 0;
  for (const Slot& slot : slots) {
    if (slot.stage == SlotStage::read_new && whole.contains(slot.successor)) continue;
    if (whole.erase(slot.owner) == 0) ++lost;
  }
  return lost;
}

}  // namespace kv
