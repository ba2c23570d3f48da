// Faults that hit a coordinator at the moment when it proposes to lock, commit or unlock a key. The
// nemesis strikes at random times, and so seldom meets these moments.
#pragma once

#include <map>
#include <string>

#include "tests/sim/sim_cluster.h"

namespace kv {

class TransactionFaults {
 public:
  /// `cluster` must outlive it.
  TransactionFaults(SimCluster& cluster, uint64_t seed) : cluster_(cluster), random_(seed) {}

  /// Sets the share of the steps that are hit.
  void set_share(double share) { share_ = share; }
  void saw_accept(SimHost from, const msg::RegisterStep& accept);

 private:
  void silence(SimHost host, Duration time);

  SimCluster& cluster_;
  Random random_;
  double share_ = 0;
  std::map<std::string, SharedIntent> proposed_;  ///< By key: the intent of its last accept.
};

}  // namespace kv
