// Placements that have fewer hosts than copies, after members have died. Pure.
//
// Such a placement has no valid table. Its dead members then keep the slots that nobody can take,
// and the other slots move as usual, so every member that joins restores one copy of each key.
#pragma once

#include <string>
#include <vector>

#include "libkv/ring/placement_table.h"

namespace kv {

struct Shortage {
  std::string dc;  ///< Empty if the placement does not count by data centre.
  size_t hosts = 0;
};

/// Returns how many hosts can hold replicas: in one data centre, or in all if `dc` is null.
size_t count_hosts(const std::vector<MemberInfo>& owners, const std::string* dc = nullptr);

/// Returns how many more hosts the placement needs than `owners` have, for its present N.
std::vector<Shortage> shortages(const Placement& placement, const std::vector<MemberInfo>& owners);

/// `keyspace bills needs 2 more hosts in dc2`; empty if the active members suffice.
std::string shortage_text(const ClusterMap& map, const Placement& placement);

/// As compute_table(), with dead members as owners where `owners` are too few.
Result<PlacementPlan> compute_table_with_the_dead(const ClusterMap& map, const Placement& placement,
                                                  std::vector<MemberInfo> owners);

/// Refuses a change of members after which a placement has no table, unless it had none before and
/// lacks no more hosts than it did. Errors: invalid.
Status check_no_shorter(const ClusterMap& map, const ClusterMap& next);

}  // namespace kv
