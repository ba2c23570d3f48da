// Raises a placement's N, one copy at a time, so that every read quorum keeps meeting every quorum
// that has acknowledged a write.
//
//   A B C  ──step──▶  A B C A  ──move──▶  A B C D  ──step──▶  A B C D A  ──move──▶  A B C D E
//
// A step gives one member of each row a second slot. An ordinary move then hands that slot to a
// new member, which fills its copy from all other slots. So the number of slots that lack a write
// never grows. While a member has two slots, a quorum may consist of one member fewer than it has
// slots; each step raises R and W by enough to make up for that. When the last move has ended,
// R and W take the values that the admin asked for.
//
// All state is in the map (Placement::target_n, Keyspace::target_r and target_w), so any kv-repair
// can take the next step. Pure.
#pragma once

#include "libkv/ring/cluster_map.h"

namespace kv {

/// Sets the placement's target N. take_steps() takes the steps, each when all owners answer. `map`
/// is the next map. Its keyspaces of that placement must have their target R and W.
/// Errors: invalid (there are too few hosts).
Status begin_raise(PlacementId id, uint8_t n, ClusterMap* map,
                   const std::vector<DataCentreCount>& counts = {});

/// Returns the N to which the placement is to rise by itself now that there are more hosts, or 0.
uint8_t automatic_n(const ClusterMap& map, const Placement& placement);

/// Returns the placement with the N and the counts that it will have. Its table stays as it is.
Placement final_placement(Placement placement);

/// Gives the placement its target counts, and its keyspaces their target R and W. REQUIRES: N has
/// reached its target.
void end_change_of_n(Placement* placement, ClusterMap* map);

/// Returns the counts of a placement, or those of its first row if it has none.
std::vector<DataCentreCount> present_counts(const ClusterMap& map, const Placement& placement);

/// Returns counts that add up to `n`, stay within `target`, and keep as many of `present` as they
/// can. Empty if `target` is. REQUIRES: `present` adds up to at most `n`, and `target` to at least.
std::vector<DataCentreCount> counts_towards(const std::vector<DataCentreCount>& present,
                                            const std::vector<DataCentreCount>& target, uint8_t n);

/// True if the placement has a target of at least N, and the moves of the last step have ended.
bool is_ready_for_step(const ClusterMap& map, const Placement& placement);

/// Adds one slot to each row, or ends the raise if N has reached its target. Returns false, and
/// changes nothing, if there are too few hosts. REQUIRES: is_ready_for_step().
bool take_raise_step(Placement* placement, ClusterMap* map);

/// True if the member owns two slots of the row.
bool has_two_slots(const PartitionRow& row, MemberNumber member);

}  // namespace kv
