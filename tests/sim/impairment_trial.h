// Checks that a member that half works costs no more than one that is down. Applications with the
// real Client make gets, puts with a ttl and transactions: first while one member is down, and then
// while its link loses large packets or 30 % of all packets, its disk is full, it turns connections
// away, or its log is stuck.
//
// From ten seconds into the fault, no more requests may fail than without the member, the p99 must
// stay within twice that, and values must keep expiring. kv-status must name the member within 30
// seconds, and the cluster must become healthy without a restart once the fault has ended.
//
// It stops the checkers that observe the network, so it must be the last part of a run.
#pragma once

#include "tests/sim/sim_cluster.h"

namespace kv {

/// The seed chooses the member and the fault. Findings go to the cluster's history.
void try_impairment(SimCluster& cluster, uint64_t seed);

}  // namespace kv
