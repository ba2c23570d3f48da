// Trials of kv-recover's map change, with the code of the command itself, on the members' disks.
//
//   unrecovered  the plan is refused, or a member does not take it
//   costly       the plan announces a loss although all disks are whole
//   mixed        a survivor has taken a map from the members that were left out
//
// The history judges the data, as in every run.
#pragma once

#include <functional>
#include <vector>

#include "libkv/recover/recovery_plan.h"
#include "tests/sim/sim_cluster.h"

namespace kv {

class RecoveryTrials {
 public:
  RecoveryTrials(SimCluster& cluster, uint64_t seed) : cluster_(cluster), random_(seed) {}

  /// The power fails, and the members return at other addresses. Perhaps one keeps its address, and
  /// misses the recovery. Returns false after a violation.
  bool change_addresses();

  /// Two of three voters are lost, and new members join the survivors. The lost ones then return
  /// with their disks, and change the map of the old cluster. `use` runs clients meanwhile.
  /// REQUIRES: the cluster has settled, and has two outsiders. Returns false after a violation.
  bool replace_voters(const std::function<void()>& use);

  using Members = std::vector<SimMember*>;
  /// Runs `state` at each survivor, `plan` once, and `apply` at each. REQUIRES: they are stopped.
  Result<RecoveryPlan> recover(const Members& survivors, const RecoveryWishes& wishes);

 private:
  Members members_of(const ClusterMap& map);
  bool add_outsiders(const ClusterMap& old, const SimMember& through);
  void run_old_cluster(const Members& lost, Epoch beyond);
  CrashPolicy any_crash() { return crash_policies()[random_.below(crash_policies().size())]; }
  bool violated(const std::string& what);

  SimCluster& cluster_;
  Random random_;
};

}  // namespace kv
