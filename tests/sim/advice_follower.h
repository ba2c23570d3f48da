// An operator who does only what kv-status advises under `next:`, with the recipes of
// docs/operations.md, until kv-status has no advice and kv-wait finds the cluster settled. Beyond
// that, the operator knows only which machines are lost, and what a host shows when one looks at
// it.
//
//   misadvised  the advice is not understood, or kv keeps refusing the command that it advises
//   unsettled   the advice does not lead to a settled cluster
//
// Single-threaded. The admin and the cluster must outlive it.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/sim_admin.h"

namespace kv {

class AdviceFollower {
 public:
  AdviceFollower(SimAdmin& admin, SimCluster& cluster, uint64_t seed)
      : admin_(admin), cluster_(cluster), random_(seed) {}

  /// Returns false after a violation. REQUIRES: no task of the scheduler calls it.
  bool follow_until_settled();

 private:
  /// These return why the advice could not be followed, or nothing.
  using Refusal = std::string;
  Refusal follow(const std::string& advice);
  Refusal follow_recipe(const std::string& advice);
  Refusal control_daemons(const std::string& advice);
  Refusal start(SimMember& member, std::vector<DaemonKind> daemons);
  Refusal start_all_machines();
  Refusal give_up(const SimMember& member);
  Refusal add_member();
  Refusal recover();
  Refusal run_member(const std::string& arguments);

  std::string read_advice();
  SimMember* member_after(const std::string& text, const std::string& marker);
  bool belongs(const SimMember& member) const;
  void set_clocks(SimMember& named);
  void replace_node_directory(SimMember& member);

  SimAdmin& admin_;
  SimCluster& cluster_;
  Random random_;
  Report status_;               ///< The last report of kv-status.
  SimMember* spare_ = nullptr;  ///< Is set up, and has not joined yet.
};

}  // namespace kv
