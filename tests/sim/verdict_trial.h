// Checks that kv-status and kv-can-stop tell each data centre the truth. It creates keyspaces with
// every kind of quorum, and then takes members and kv-nodes away one after the other. Each time,
// the clients of each centre read and write a key in every partition of every keyspace, through
// their own coordinators alone. Exactly those partitions must fail that the verdict names for their
// centre, and kv-can-stop must have foreseen them. In the end a member returns with an empty disk.
//
// It stops the checkers that observe the network, so it must be the last part of a run.
#pragma once

#include "tests/sim/sim_cluster.h"

namespace kv {

/// Findings go to the cluster's history.
void try_verdicts(SimCluster& cluster, uint64_t seed);

}  // namespace kv
