// Checks the puts beside a member that turns slow, recovers, and relapses. Its daemons are paused
// for nine tenths of the time, and the hosts' clocks differ. Applications with the real Client
// write keys of their own and read them back, and also write some shared keys concurrently.
//
// - No acknowledged put is lost, and in an lww keyspace the latest one wins.
// - All coordinators pass the member over within 15 seconds, and puts are then quick again. In
//   an lww keyspace they must still wait for it. A relapse doubles the least time of that verdict.
// - While the verdict is steady, concurrent plain puts leave no siblings.
//
// It stops the checkers that observe the network, so it must be the last part of a run.
#pragma once

#include "tests/sim/sim_cluster.h"

namespace kv {

/// The seed chooses the member and the clients. Findings go to the cluster's history.
void try_slow_member(SimCluster& cluster, uint64_t seed);

}  // namespace kv
