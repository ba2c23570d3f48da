#include "libkv/ring/lower_copies.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "libkv/base/planted.h"
#include "libkv/ring/intact_replicas.h"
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

/// The most urgent slot of a row is dropped. A second slot goes first, because the
/// quorums of the lower N do not allow for one. A full replica could not be brought in sync.
auto urgency_of_drop(const ClusterMap& map, const Placement& placement, const PartitionRow& row,
                     const Slot& slot, const FullMembers& full) {
  return std::tuple(has_two_slots(row, slot.owner), map.is_dead(slot.owner),
                    exceeds_count(map, row, slot, placement.target_counts),
                    full.contains(slot.owner) && !KV_PLANTED(keep_full_replicas),
                    map.member(slot.owner)->state != MemberState::active);
}

class RowLowering {
 public:
  RowLowering(const ClusterMap& map, const PartitionKey& key, const MoveWords& words,
              const FullMembers& full)
      : map_(map),
        placement_(*map.placement(key.placement)),
        key_(key),
        row_(*map.row(key)),
        words_(words),
        full_(full) {}

  bool may_begin() const {
    return placement_.is_falling() && !map_.moves_paused &&
           std::ranges::all_of(row_.slots, &Slot::is_stable) && do_all_hold_map();
  }

  /// Returns true if another slot is to go first, or if the others cannot do without this one yet.
  /// REQUIRES: `dropped` is an element of the map's row.
  bool must_stay(const Slot& dropped) const {
    const auto urgency = [this](const Slot& slot) {
      return urgency_of_drop(map_, placement_, row_, slot, full_);
    };
    const auto objects = [&](const Slot& other) {
      return &other != &dropped &&
             (urgency(other) > urgency(dropped) || is_silent(other.owner) ||
              (full_.contains(other.owner) && !KV_PLANTED(keep_full_replicas)));
    };
    return !placement_.is_falling() || std::ranges::any_of(row_.slots, objects) ||
           must_refill_first(dropped);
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

  /// Returns true if the member's replica has lost data, and is not back in rounds yet. Reads then
  /// need the other slots, and so does its refill.
  bool is_silent(MemberNumber member) const {
    const auto word = words_.find(member);
    return word != words_.end() &&
           (word->second.silent.contains(key_) || word->second.returning.contains(key_));
  }

  /// A replica that refills is dropped only if its full disk keeps the refill from ending, and if
  /// that hides no known loss.
  bool must_refill_first(const Slot& dropped) const {
    if (dropped.stage == SlotStage::drop_unread || !is_silent(dropped.owner)) return false;
    const IntactReplicas intact(map_, key_, [this](MemberNumber each) { return !is_silent(each); });
    return !full_.contains(dropped.owner) ||
           !keyspaces_with_loss(map_, key_.placement, intact).empty();
  }

  const ClusterMap& map_;
  const Placement& placement_;
  const PartitionKey key_;
  const PartitionRow& row_;
  const MoveWords& words_;
  const FullMembers& full_;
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

size_t choose_dropped(const ClusterMap& map, const Placement& placement, const PartitionRow& row,
                      const PartitionRow& wanted, const FullMembers& full) {
  const auto count_beside = [&map](const Slot& slot, const PartitionRow& in) {
    return std::ranges::count_if(in.slots, [&](const Slot& other) {
      return map.member(other.owner)->labels.dc == map.member(slot.owner)->labels.dc;
    });
  };
  // Of equal slots the last one goes, because the first one mints.
  const auto rank = [&](const Slot& slot) {
    return std::tuple(urgency_of_drop(map, placement, row, slot, full),
                      count_beside(slot, row) > count_beside(slot, wanted),
                      std::ranges::count(wanted.slots, slot.owner, &Slot::owner) == 0, &slot);
  };
  return static_cast<size_t>(std::ranges::max_element(row.slots, {}, rank) - row.slots.begin());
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
  const FullMembers full = full_members(words);
  for (PartitionId id = 0; id < placement.table.size(); ++id) {
    const RowLowering lowering(map, {placement.id, id}, words, full);
    const PartitionRow& row = placement.table[id];
    std::vector<Slot>& slots = step.rows.emplace_back(row.slots);
    if (lowering.may_drop()) continue;
    may_drop_all = false;
    if (const auto slot = std::ranges::find_if(row.slots, &Slot::is_dropping);
        slot != row.slots.end()) {
      const SlotStage next = lowering.next_stage(*slot);
      if (next == slot->stage) ++step.waiting;
      step.steps_back |= next != slot->stage && next != SlotStage::drop_unread;
      slots[static_cast<size_t>(slot - row.slots.begin())].stage = next;
    } else if (lowering.may_begin()) {
      if (!wanted)
        wanted = compute_table_with_the_dead(map, final_placement(placement), map.active_members());
      if (!*wanted) continue;
      const size_t chosen = choose_dropped(map, placement, row, (*wanted)->table[id], full);
      if (!lowering.must_stay(row.slots[chosen]) &&
          (has_hosts || !is_living_replica(map, row, row.slots[chosen])))
        slots[chosen].stage = SlotStage::drop_syncing;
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
