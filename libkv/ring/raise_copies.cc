#include "libkv/ring/raise_copies.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/map_limits.h"
#include "libkv/ring/placement_table.h"
#include "libkv/ring/shortage.h"

namespace kv {

namespace {

Status check_hosts_suffice(Placement placement, uint8_t n, const ClusterMap& map) {
  placement.counts = counts_towards(placement.counts, placement.target_counts, n);
  placement.n = n;
  KV_TRY(compute_table(placement, map.partition_bits, map.active_members(), placement.table,
                       limits::fallbacks_default));
  return {};
}

/// Sets R and W for the step from `n` slots to n + 1.
///
/// A write of the present map is missing from n - W slots at most. A read of the next map must
/// therefore reach n - W + 1 members, which takes one slot more. The same holds with reads and
/// writes exchanged, and for the target R and W, which follow the last step. A write
/// that needed several disks needs as many as before, and is missing from no more slots than the
/// target W allows.
void widen_quorums(int n, int target_n, Keyspace* keyspace) {
  const int r = keyspace->r, w = keyspace->w;
  const int target_r = keyspace->final_r(), target_w = keyspace->final_w();
  const auto bounded = [n](int slots) { return static_cast<uint8_t>(std::min(slots, n + 1)); };
  const bool overlaps =
      r + w > n && !KV_PLANTED(raise_without_wider_quorums) && !KV_PLANTED(raise_at_once);
  keyspace->r = bounded(overlaps ? std::max({r, n + 2 - w, n + 2 - target_w}) : target_r);
  keyspace->w =
      bounded(overlaps ? std::max({w, n + 2 - r, n + 2 - target_r, n + 1 - target_n + target_w})
                       : target_w);
  if (w > 1 && target_w > 1 && !KV_PLANTED(raise_at_once))
    keyspace->w = std::max(keyspace->w, bounded(std::min(w, target_w) + 1));
  keyspace->target_r = static_cast<uint8_t>(target_r);
  keyspace->target_w = static_cast<uint8_t>(target_w);
}

}  // namespace

std::vector<DataCentreCount> present_counts(const ClusterMap& map, const Placement& placement) {
  if (!placement.counts.empty()) return placement.counts;
  std::vector<DataCentreCount> counts;
  for (const Slot& slot : placement.table.front().slots) {
    const std::string& dc = map.member(slot.owner)->labels.dc;
    const auto known = std::ranges::find(counts, dc, &DataCentreCount::dc);
    ++(known != counts.end() ? *known : counts.emplace_back(DataCentreCount{dc, 0})).copies;
  }
  return counts;
}

std::vector<DataCentreCount> counts_towards(const std::vector<DataCentreCount>& present,
                                            const std::vector<DataCentreCount>& target, uint8_t n) {
  std::vector<DataCentreCount> counts = target;
  int left = n;
  for (DataCentreCount& count : counts) {
    const auto has = std::ranges::find(present, count.dc, &DataCentreCount::dc);
    count.copies = has == present.end() ? 0 : std::min(count.copies, has->copies);
    left -= count.copies;
  }
  for (size_t i = 0; i < counts.size(); ++i) {
    const int more = std::min(left, target[i].copies - counts[i].copies);
    counts[i].copies = static_cast<uint8_t>(counts[i].copies + more);
    left -= more;
  }
  std::erase_if(counts, [](const DataCentreCount& count) { return count.copies == 0; });
  return counts;
}

uint8_t automatic_n(const ClusterMap& map, const Placement& placement) {
  if (placement.n_origin != NOrigin::automatic || placement.final_n() >= kDefaultN ||
      !is_used(map, placement))
    return 0;
  const size_t n = std::min<size_t>(kDefaultN, count_hosts(map.active_members()));
  return n > placement.final_n() ? static_cast<uint8_t>(n) : 0;
}

Placement final_placement(Placement placement) {
  if (placement.target_n == 0) return placement;
  placement.n = placement.target_n;
  placement.counts = placement.target_counts;
  return placement;
}

void end_change_of_n(Placement* placement, ClusterMap* map) {
  placement->target_n = 0;
  placement->counts = std::exchange(placement->target_counts, {});
  for (Keyspace& keyspace : map->keyspaces) {
    if (keyspace.placement != placement->id) continue;
    keyspace.r = keyspace.final_r();
    keyspace.w = keyspace.final_w();
    keyspace.target_r = keyspace.target_w = 0;
  }
}

Status begin_raise(PlacementId id, uint8_t n, ClusterMap* map,
                   const std::vector<DataCentreCount>& counts) {
  Placement& placement = *std::ranges::find(map->placements, id, &Placement::id);
  placement.target_counts = counts;
  // Slots in a data centre that is given up move before the first step.
  placement.counts = counts_towards(present_counts(*map, placement), counts, placement.n);
  KV_TRY(check_hosts_suffice(placement, n, *map));
  placement.target_n = n;
  while (KV_PLANTED(raise_at_once) && placement.n < n && take_raise_step(&placement, map)) {
  }
  return {};
}

bool is_ready_for_step(const ClusterMap& map, const Placement& placement) {
  const auto is_at_rest = [&map](const PartitionRow& row) {
    return std::ranges::all_of(row.slots, [&map](const Slot& slot) {
      return slot.is_stable() && !map.is_dead(slot.owner);
    });
  };
  return placement.target_n >= placement.n && !placement.grows &&
         std::ranges::all_of(placement.table, is_at_rest);
}

bool take_raise_step(Placement* placement, ClusterMap* map) {
  if (placement->n == placement->target_n) {
    end_change_of_n(placement, map);
    return true;
  }
  const auto n = static_cast<uint8_t>(placement->n + 1);
  if (!check_hosts_suffice(*placement, n, *map)) return false;
  for (Keyspace& keyspace : map->keyspaces)
    if (keyspace.placement == placement->id)
      widen_quorums(placement->n, placement->target_n, &keyspace);
  for (PartitionRow& row : placement->table) {
    row.slots.push_back({row.slots.front().owner, 0, SlotStage::stable});
    row.changed = map->epoch;
  }
  placement->counts = counts_towards(placement->counts, placement->target_counts, n);
  placement->n = n;
  placement->grows = true;
  return true;
}

bool has_two_slots(const PartitionRow& row, MemberNumber member) {
  return std::ranges::count(row.slots, member, &Slot::owner) > 1;
}

}  // namespace kv
