// A replica on a full disk cannot store the writes that it has missed, so it holds up every step
// that brings its row in sync (row_sync.h). Such a step must not keep that replica from leaving the
// row, or neither would ever happen. So a full replica that is in the way moves at once, even while
// another slot of its row moves or N falls. It takes no writes, so that costs no availability.
// Pure.
#pragma once

#include <set>
#include <vector>

#include "libkv/ring/ring_moves.h"

namespace kv {

/// Returns the indexes of the stable slots of full members that the row's next step may wait for.
std::vector<size_t> full_slots_in_the_way(const ClusterMap& map, const Placement& placement,
                                          const PartitionRow& row, const FullMembers& full);

/// Returns one of the `candidates` that can take over the slot, or 0. It prefers the slot's data
/// centre, and then the members of the `wanted` row.
MemberNumber relief_for(const ClusterMap& map, const PartitionRow& row, const Slot& slot,
                        const PartitionRow& wanted, const std::set<MemberNumber>& candidates);

/// Returns true if a full replica of the member is in the way, and no member can take it over.
bool lacks_relief(const ClusterMap& map, MemberNumber member, const FullMembers& full);

/// Returns the full members whose replicas would have to stay and be brought in sync, so that the
/// placement can get its final N and counts.
std::set<MemberNumber> full_members_needed(const ClusterMap& map, const Placement& placement,
                                           const FullMembers& full);

}  // namespace kv
