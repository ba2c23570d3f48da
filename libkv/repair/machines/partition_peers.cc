#include "libkv/repair/machines/partition_peers.h"

#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/ring/raise_copies.h"
#include "libkv/ring/row_sync.h"
#include "libkv/ring/slot_members.h"

namespace kv {

std::set<MemberNumber> PartitionPeers::other_slots(const PartitionKey& partition) const {
  std::set<MemberNumber> members;
  const PartitionRow* row = view_.map ? view_.map->row(partition) : nullptr;
  if (row == nullptr) return members;
  for (const Slot& slot : row->slots) {
    members.insert(slot.owner);
    if (slot.stage == SlotStage::read_new) members.insert(slot.successor);
  }
  members.erase(self_);
  std::erase_if(members, [this](MemberNumber member) { return view_.map->is_dead(member); });
  return members;
}

const Slot* PartitionPeers::filled_slot(const PartitionKey& partition) const {
  const PartitionRow* row = view_.map ? view_.map->row(partition) : nullptr;
  if (row == nullptr) return nullptr;
  const auto slot = std::find_if(row->slots.begin(), row->slots.end(), [this](const Slot& each) {
    return each.successor == self_ && each.stage == SlotStage::write_both;
  });
  return slot == row->slots.end() ? nullptr : &*slot;
}

std::set<MemberNumber> PartitionPeers::sources(const PartitionKey& partition) const {
  const Slot* slot = filled_slot(partition);
  if (slot == nullptr || view_.map->is_dead(slot->owner) ||
      slot_awaiting_sync(*view_.map, *view_.map->row(partition)) != nullptr)
    return other_slots(partition);
  // An additional copy must have every write, or one more slot would lack it (raise_copies.h).
  const bool is_additional = has_two_slots(*view_.map->row(partition), slot->owner);
  if (is_additional && !KV_PLANTED(raise_from_one_copy) && !KV_PLANTED(raise_at_once))
    return other_slots(partition);
  return {slot->owner};
}

std::map<MemberNumber, std::vector<PartitionKey>> PartitionPeers::shared() const {
  std::map<MemberNumber, std::vector<PartitionKey>> by_peer;
  if (!view_.map) return by_peer;
  for (const Placement& placement : view_.map->placements) {
    for (PartitionId p = 0; p < placement.table.size(); ++p) {
      const PartitionKey partition{placement.id, p};
      if (!is_slot(partition) || filled_slot(partition) != nullptr) continue;
      for (const MemberNumber peer : other_slots(partition)) by_peer[peer].push_back(partition);
    }
  }
  return by_peer;
}

bool PartitionPeers::is_slot(const PartitionKey& partition) const {
  const PartitionRow* row = view_.map ? view_.map->row(partition) : nullptr;
  return row != nullptr && std::any_of(row->slots.begin(), row->slots.end(), [&](const Slot& slot) {
           return slot.owner == self_ || slot.successor == self_;
         });
}

int PartitionPeers::distance(MemberNumber a, MemberNumber b) const {
  const MemberInfo *one = view_.map->member(a), *other = view_.map->member(b);
  if (one == nullptr || other == nullptr || one->labels.dc != other->labels.dc) return 2;
  return one->labels.rack != other->labels.rack ? 1 : 0;
}

/// True if a source that is nearer than the task's peer is up, or only suspected: a kv-gossip that
/// has just started suspects all members that it has not heard yet.
bool PartitionPeers::has_nearer_source(const RepairTask& task) const {
  return std::ranges::any_of(sources(task.partition), [&](MemberNumber source) {
    const auto seen = view_.liveness.find(source);
    const bool is_suspected =
        seen != view_.liveness.end() && seen->second.liveness == Liveness::suspect;
    return distance(self_, source) < distance(self_, task.other) &&
           (is_suspected || view_.is_up(source, DaemonKind::node));
  });
}

bool PartitionPeers::is_between_dcs(const RepairTask& task) const {
  const MemberInfo *one = view_.map->member(task.one), *other = view_.map->member(task.other);
  return one != nullptr && other != nullptr && one->labels.dc != other->labels.dc;
}

}  // namespace kv
