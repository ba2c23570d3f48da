// Trials of purges and anti-entropy in a cluster that has settled. Under faults nearly every
// difference is owed, or follows the return of a member. Here nothing points to a difference, and
// no client runs. The trials read the engines, so they trust no Merkle tree.
//
//   unpurged   a deleted record or a long clock stays
//   unpaid     a repair is owed, and waits for the schedule
//   boasted    a copy is away, and its partition counts as proven equal since
//   unchecked  records vanish from an engine, and the background check tells of no leaf
//   unproven   the check has corrected the leaves, and the schedule does not bring the records back
//   unmended   a block of a table rots, and the copy is not made whole from the others
//   spread     another member's values have changed after that
#pragma once

#include "tests/sim/sim_cluster.h"

namespace kv {

/// Tells violations to the cluster's history. REQUIRES: no client and no nemesis is at work, every
/// partition has several copies, purges are hasty, and no value expires (sim_world.h).
void try_repair(SimCluster& cluster);

/// Random blocks rot on two members at once, and all copies must become as they were. REQUIRES: as
/// above, but for the purges; every partition has a copy on a third member.
void try_damage(SimCluster& cluster, uint64_t seed);

}  // namespace kv
