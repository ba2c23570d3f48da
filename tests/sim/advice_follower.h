// An operator who does only what kv-status advises under `next:`, with the recipes of
// docs/operations.md, until kv-status has no advice and kv-wait finds the cluster settled. Beyond
// that, the operator knows only which machines are lost, and what a host shows when one looks at
// it.
//
//   misadvised  the advice is not understood, or kv keeps refusing the command that it advises
//   unsettled   the advice does not lead to a settled cluster
//   unhealthy   kv-status has no advice, and yet does not call the cluster healthy
//   too few     kv-status calls the cluster healthy, although a partition lacks intact replicas
//
// Single-threaded. The admin and the cluster must outlive it.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "tests/sim/sim_admin.h"

namespace kv {

class AdviceFollower {
 public:
  /// If `disks_stay_full`, the operator never frees space, even if kv-status has no other advice.
  AdviceFollower(SimAdmin& admin, SimCluster& cluster, uint64_t seed, bool disks_stay_full = false)
      : admin_(admin),
        cluster_(cluster),
        random_(seed),
        disks_stay_full_(disks_stay_full),
        can_free_space_(random_.chance(0.6) && !disks_stay_full),
        has_spare_hosts_(random_.chance(0.7)) {}

  /// Returns false after a violation. REQUIRES: no task of the scheduler calls it.
  bool follow_until_settled();
  /// Runs kv-status once, and checks its verdict. REQUIRES: as above.
  void check_health() { read_advice(); }

 private:
  /// These return why the advice could not be followed, or nothing.
  using Refusal = std::string;
  Refusal follow(const std::string& advice);
  Refusal take(const std::string& step);
  Refusal follow_recipe(const std::string& advice);
  Refusal control_daemons(const std::string& advice);
  Refusal start(SimMember& member, std::vector<DaemonKind> daemons);
  Refusal alter(const std::string& arguments);
  Refusal give_up_lost_member();
  Refusal add_member();
  Refusal recover();
  Refusal run_member(const std::string& arguments);

  std::string read_advice();
  std::set<PartitionKey> short_partitions() const;
  void trace_rows();
  std::vector<std::string> missing_for_settling();
  std::string condition_against(const std::string& step);
  size_t start_all_machines();
  SimMember* member_after(const std::string& text, const std::string& marker);
  bool belongs(const SimMember& member) const;
  void set_clocks(SimMember& named);
  void replace_node_directory(SimMember& member);

  SimAdmin& admin_;
  SimCluster& cluster_;
  Random random_;
  const bool disks_stay_full_;
  /// If false, the operator takes an alternative where kv-status offers one.
  const bool can_free_space_, has_spare_hosts_;
  Report status_;               ///< The last report of kv-status.
  SimMember* spare_ = nullptr;  ///< Is set up, and has not joined yet.
};

}  // namespace kv
