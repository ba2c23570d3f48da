// Checks that an overload passes. The daemons need time for each message and byte. Under a steady
// load of 60 % of the measured peak, a burst arrives or daemons pause. Two timeouts later no
// request may fail, and the backlog must be gone. The burst of clients without windows ends with
// their last retry, one timeout later.
//
// A burst must also leave half of the peak, fail no request of a light client, and make no request
// count a fallback.
//
// It stops the checkers that observe the network, so it must be the last part of a run.
#pragma once

#include "tests/sim/sim_cluster.h"

namespace kv {

/// The seed chooses the workload and the event. Findings go to the cluster's history.
void try_overload(SimCluster& cluster, uint64_t seed);

}  // namespace kv
