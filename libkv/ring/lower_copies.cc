#include "libkv/ring/lower_copies.h"

#include <algorithm>
#include <optional>

#include "libkv/ring/raise_copies.h"

namespace kv {

namespace {

/// Returns the index of the last slot whose owner has another one in the row, if there is one.
std::optional<size_t> find_second_slot(const PartitionRow& row) {
  for (size_t i = row.slots.size(); i-- > 0;)
    if (has_two_slots(row, row.slots[i].owner)) return i;
  return std::nullopt;
}

/// Returns false if the row has no slot that may go.
bool remove_dead_slot(const ClusterMap& map, const std::vector<DataCentreCount>& counts,
                      PartitionRow* row) {
  for (const bool must_be_unnamed : {true, false}) {
    const auto slot = std::ranges::find_if(row->slots, [&](const Slot& each) {
      const std::string& dc = map.member(each.owner)->labels.dc;
      const bool is_named = std::ranges::count(counts, dc, &DataCentreCount::dc) > 0;
      return map.is_dead(each.owner) && each.successor == 0 && !(must_be_unnamed && is_named);
    });
    if (slot == row->slots.end()) continue;
    row->slots.erase(slot);
    return true;
  }
  return false;
}

/// A second slot goes first, because the quorums of the lower N do not allow for one.
bool remove_slot(const ClusterMap& map, const std::vector<DataCentreCount>& counts,
                 PartitionRow* row) {
  const std::optional<size_t> second = find_second_slot(*row);
  if (!second) return remove_dead_slot(map, counts, row);
  if (std::ranges::any_of(row->slots, [](const Slot& slot) { return slot.successor != 0; }))
    return false;
  row->slots.erase(row->slots.begin() + static_cast<ptrdiff_t>(*second));
  return true;
}

}  // namespace

Status lower_copies(PlacementId id, uint8_t n, const std::vector<DataCentreCount>& counts,
                    ClusterMap* map) {
  Placement& placement = *std::ranges::find(map->placements, id, &Placement::id);
  for (PartitionRow& row : placement.table) {
    while (row.slots.size() > n) {
      if (remove_slot(*map, counts, &row)) continue;
      return fail(ErrorKind::invalid,
                  "N is " + std::to_string(placement.n) +
                      ", and can fall only by copies that are on dead members and do not move. To "
                      "give up running members: kv-wait --settled, stop them, and kv-member dead");
    }
    row.changed = map->epoch;
  }
  placement.n = n;
  placement.target_n = 0;
  placement.target_counts.clear();
  placement.grows = std::ranges::any_of(
      placement.table, [](const PartitionRow& row) { return find_second_slot(row).has_value(); });
  return {};
}

}  // namespace kv
