// The scenario `centres`: applications (sim_application.h) write and watch in two or three data
// centres that are up to 150 ms apart, during the faults of centre_faults.h. centre_checker.h says
// what is checked.
#pragma once

#include "tests/sim/centre_checker.h"

namespace kv {

struct CentreRun {
  uint64_t seed = 1;
  Duration time{};
  bool has_faults = true;
  bool stops_at_violation = false;
};

/// Leaves the cluster healed. REQUIRES: it has formed, and has several data centres.
void run_centres(SimCluster& cluster, CentreChecker& checker, const CentreRun& run);

}  // namespace kv
