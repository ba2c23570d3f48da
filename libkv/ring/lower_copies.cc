#include "libkv/ring/lower_copies.h"

#include <algorithm>

namespace kv {

namespace {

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

}  // namespace

Status lower_copies(PlacementId id, uint8_t n, const std::vector<DataCentreCount>& counts,
                    ClusterMap* map) {
  Placement& placement = *std::ranges::find(map->placements, id, &Placement::id);
  for (PartitionRow& row : placement.table) {
    while (row.slots.size() > n) {
      if (remove_dead_slot(*map, counts, &row)) continue;
      return fail(ErrorKind::invalid,
                  "N is " + std::to_string(placement.n) +
                      ", and can fall only by copies that are on dead members and do not move. To "
                      "give up running members: kv-wait --settled, stop them, and kv-member dead");
    }
    row.changed = map->epoch;
  }
  placement.n = n;
  return {};
}

}  // namespace kv
