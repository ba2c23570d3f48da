#include "libkv/ring/lower_copies.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "libkv/ring/map_limits.h"
#include "libkv/ring/quorum_rule.h"
#include "libkv/ring/raise_copies.h"
#include "libkv/ring/row_sync.h"
#include "libkv/ring/shortage.h"

namespace kv {

namespace {

bool is_living_replica(const ClusterMap& map, const PartitionRow& row, const Slot& slot) {
  return !map.is_dead(slot.owner) && !has_two_slots(row, slot.owner);
}

/// Returns the slot that goes next on the way to the `wanted` row.
Slot* choose_dropped(const ClusterMap& map, const PartitionRow& row, const PartitionRow& wanted,
                     std::vector<Slot>* slots) {
  const auto count_beside = [&map](const Slot& slot, const PartitionRow& in) {
    return std::ranges::count_if(in.slots, [&](const Slot& other) {
      return map.member(other.owner)->labels.dc == map.member(slot.owner)->labels.dc;
    });
  };
  // A second slot goes first, because the quorums of the lower N do not allow for one. Of equal
  // slots the last one goes, because the first one mints.
  const auto urgency = [&](const Slot& slot) {
    return std::tuple(has_two_slots(row, slot.owner), map.is_dead(slot.owner),
                      count_beside(slot, row) > count_beside(slot, wanted),
                      std::ranges::count(wanted.slots, slot.owner, &Slot::owner) == 0, &slot);
  };
  return &*std::ranges::max_element(*slots, {}, urgency);
}

class RowLowering {
 public:
  RowLowering(const ClusterMap& map, const PartitionKey& key, const MoveWords& words)
      : map_(map), key_(key), row_(*map.row(key)), words_(words) {}

  bool may_begin() const {
    return map_.placement(key_.placement)->is_falling() && !map_.moves_paused &&
           std::ranges::all_of(row_.slots, &Slot::is_stable) && do_all_hold_map() &&
           !has_silent_replica();
  }

  bool may_drop() const {
    const auto slot = std::ranges::find(row_.slots, SlotStage::drop_unread, &Slot::stage);
    return slot != row_.slots.end() && !must_stay(*slot) && is_in_sync(map_, key_, words_);
  }

  SlotStage next_stage(const Slot& slot) const {
    if (slot.stage == SlotStage::drop_undone)
      return do_all_hold_map() ? SlotStage::stable : slot.stage;
    if (must_stay(slot))
      return slot.stage == SlotStage::drop_unread ? SlotStage::drop_undone : SlotStage::stable;
    return is_in_sync(map_, key_, words_) ? SlotStage::drop_unread : slot.stage;
  }

 private:
  bool do_all_hold_map() const {
    return std::ranges::all_of(row_.slots, [this](const Slot& slot) {
      return map_.is_dead(slot.owner) || words_.contains(slot.owner);
    });
  }

  /// Returns true if a replica that is read has lost data, and is not back in rounds yet. Reads
  /// then need the other slots, and so does its refill.
  bool has_silent_replica() const {
    return std::ranges::any_of(row_.slots, [this](const Slot& slot) {
      const auto word = words_.find(slot.owner);
      return slot.stage != SlotStage::drop_unread && word != words_.end() &&
             (word->second.silent.contains(key_) || word->second.returning.contains(key_));
    });
  }

  /// A replica is not dropped while a dead member's slot can go in its place, or if a new target
  /// keeps it in its data centre.
  bool must_stay(const Slot& dropped) const {
    const auto is_dead = [this](const Slot& slot) { return map_.is_dead(slot.owner); };
    const Placement& placement = *map_.placement(key_.placement);
    if (!placement.is_falling() || has_silent_replica()) return true;
    return is_living_replica(map_, row_, dropped) &&
           (std::ranges::any_of(row_.slots, is_dead) ||
            !exceeds_count(map_, row_, dropped, placement.target_counts));
  }

  const ClusterMap& map_;
  const PartitionKey key_;
  const PartitionRow& row_;
  const MoveWords& words_;
};

}  // namespace

bool exceeds_count(const ClusterMap& map, const PartitionRow& row, const Slot& slot,
                   const std::vector<DataCentreCount>& counts) {
  const std::string& dc = map.member(slot.owner)->labels.dc;
  const auto wanted = std::ranges::find(counts, dc, &DataCentreCount::dc);
  const auto present = std::ranges::count_if(
      row.slots, [&](const Slot& each) { return map.member(each.owner)->labels.dc == dc; });
  return wanted == counts.end() || present > wanted->copies;
}

Status begin_lowering(PlacementId id, uint8_t n, const std::vector<DataCentreCount>& counts,
                      ClusterMap* map) {
  Placement& placement = *std::ranges::find(map->placements, id, &Placement::id);
  placement.target_n = n;
  placement.target_counts = counts;
  placement.counts.clear();
  if (counts.empty()) return {};
  KV_TRY(compute_table(final_placement(placement), map->partition_bits, map->active_members(),
                       placement.table, limits::fallbacks_default));
  return {};
}

LoweringStep next_lowering_step(const ClusterMap& map, const Placement& placement,
                                const MoveWords& words) {
  LoweringStep step;
  std::optional<Result<PlacementPlan>> wanted;  // It takes seconds in a large cluster.
  // If the target has lost hosts, the admin may rather keep the replicas that are left.
  const bool has_hosts = shortages(final_placement(placement), map.active_members()).empty();
  bool may_drop_all = !map.moves_paused;
  for (PartitionId id = 0; id < placement.table.size(); ++id) {
    const RowLowering row(map, {placement.id, id}, words);
    std::vector<Slot>& slots = step.rows.emplace_back(placement.table[id].slots);
    if (row.may_drop()) continue;
    may_drop_all = false;
    if (const auto slot = std::ranges::find_if(slots, &Slot::is_dropping); slot != slots.end()) {
      const SlotStage next = row.next_stage(*slot);
      if (next == slot->stage) ++step.waiting;
      step.steps_back |= next != slot->stage && next != SlotStage::drop_unread;
      slot->stage = next;
    } else if (row.may_begin()) {
      if (!wanted)
        wanted = compute_table_with_the_dead(map, final_placement(placement), map.active_members());
      if (!*wanted) continue;
      Slot* chosen = choose_dropped(map, placement.table[id], (*wanted)->table[id], &slots);
      if (has_hosts || !is_living_replica(map, placement.table[id], *chosen))
        chosen->stage = SlotStage::drop_syncing;
    }
  }
  if (may_drop_all)
    for (std::vector<Slot>& slots : step.rows)
      std::erase_if(slots, std::mem_fn(&Slot::is_dropping));
  return step;
}

void lower_by_one(Placement* placement, ClusterMap* map) {
  for (Keyspace& keyspace : map->keyspaces) {
    if (keyspace.placement != placement->id) continue;
    keyspace.r = static_cast<uint8_t>(quorum_with_one_fewer(keyspace.r, placement->n));
    keyspace.w = static_cast<uint8_t>(quorum_with_one_fewer(keyspace.w, placement->n));
  }
  if (--placement->n == placement->target_n) end_change_of_n(placement, map);
}

}  // namespace kv
