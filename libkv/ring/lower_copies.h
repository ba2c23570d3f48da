// Lowers a placement's N, one replica at a time, so that every read quorum keeps meeting every
// quorum that has acknowledged a write. One slot of each row passes through these stages:
//
//   stable ──▶ drop_syncing ──────────────▶ drop_unread ──────────────▶ gone
//      ▲        │      the others are in     │      all owners hold that map
//      │        │      sync (row_sync.h)     │      in every row
//      ├────────┘                            ▼
//      └──────── all owners hold that map ── drop_undone
//
// From the first stage on, a write meets both the present quorum and the next one among the slots
// that stay (quorum_rule.h). Only in drop_unread do reads use the next quorum. A replica refuses
// requests that were planned with an earlier row, so each wait for the owners ends the use of the
// earlier stage. The slots of all rows go with one map, in which N, R and W fall.
//
// A dead member's slot goes in the same way, and so does the second slot of a raise that was
// cancelled (raise_copies.h). A full or leaving member's slot goes before those of the others, and
// a step is undone if that order changes. No step is taken while a full replica would stay, and
// only such replicas move while N falls (full_replicas.h).
//
// All state is in the map, so any kv-repair can take the next step. Pure.
#pragma once

#include <vector>

#include "libkv/ring/cluster_map.h"
#include "libkv/ring/ring_moves.h"

namespace kv {

/// Sets the placement's target N, which must be below its N. take_steps() takes the steps. `map` is
/// the next map. Its keyspaces of that placement must have their target R and W. Errors: invalid
/// (there are too few hosts for `counts`).
Status begin_lowering(PlacementId id, uint8_t n, const std::vector<DataCentreCount>& counts,
                      ClusterMap* map);

/// Returns true if the row has more replicas in the slot's data centre than `counts` allow.
bool exceeds_count(const ClusterMap& map, const PartitionRow& row, const Slot& slot,
                   const std::vector<DataCentreCount>& counts);

/// Returns the index of the slot that goes next on the way to the `wanted` row.
size_t choose_dropped(const ClusterMap& map, const Placement& placement, const PartitionRow& row,
                      const PartitionRow& wanted, const FullMembers& full);

struct LoweringStep {
  std::vector<std::vector<Slot>> rows;  ///< The slots of each row after the steps that are due.
  size_t waiting = 0;                   ///< The rows that wait for a member.
  bool steps_back = false;
};
/// Also undoes the steps of a lowering that was cancelled.
LoweringStep next_lowering_step(const ClusterMap& map, const Placement& placement,
                                const MoveWords& words);

/// Lowers N, R and W of the next map, in which each row has lost a slot.
void lower_by_one(Placement* placement, ClusterMap* map);

}  // namespace kv
