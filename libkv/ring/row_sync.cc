#include "libkv/ring/row_sync.h"

#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/ring/quorum_change.h"
#include "libkv/ring/raise_copies.h"

namespace kv {

const Slot* slot_awaiting_sync(const ClusterMap& map, const PartitionRow& row) {
  const auto found = std::ranges::find_if(row.slots, [&](const Slot& slot) {
    if (slot.successor == 0) return slot.stage == SlotStage::drop_syncing;
    const auto writes_by_dc = [](const Keyspace& each) { return each.w_quorum.has_value(); };
    if (slot.stage == SlotStage::read_new && std::ranges::none_of(map.keyspaces, writes_by_dc))
      return false;
    if (has_two_slots(row, slot.owner)) return slot.stage == SlotStage::read_new;
    return map.member(slot.owner)->labels.dc != map.member(slot.successor)->labels.dc &&
           !KV_PLANTED(leave_a_centre_unsynced);
  });
  return found != row.slots.end() ? &*found : nullptr;
}

bool must_sync(const ClusterMap& map, const PartitionKey& key, MemberNumber member) {
  const PartitionRow& row = *map.row(key);
  const auto stays = [member](const Slot& slot) {
    return slot.owner == member && slot.is_stable();
  };
  if (std::ranges::none_of(row.slots, stays)) return false;
  if (std::ranges::all_of(row.slots, &Slot::is_stable)) return awaits_sync(map, key.placement);
  return slot_awaiting_sync(map, row) != nullptr && !KV_PLANTED(drop_unsynced);
}

bool is_in_sync(const ClusterMap& map, const PartitionKey& key, const MoveWords& words) {
  const auto is_done = [&](MemberNumber member, bool is_given_up) {
    const auto word = words.find(member);
    return word != words.end() &&
           (!word->second.filling.contains(key) || (is_given_up && word->second.is_full));
  };
  return std::ranges::all_of(map.row(key)->slots, [&](const Slot& slot) {
    if (slot.stage == SlotStage::write_both && !is_done(slot.successor, false)) return false;
    if (map.is_dead(slot.owner)) return true;
    if (slot.stage == SlotStage::drop_unread) return words.contains(slot.owner);
    return is_done(slot.owner, !slot.is_stable());
  });
}

}  // namespace kv
