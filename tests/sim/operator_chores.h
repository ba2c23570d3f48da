// An operator's routine work beside the clients and faults. It asks for purges, compactions,
// repairs and checks of the disks, none of which may change a result. It also gives keyspaces a
// size limit or makes them read-only for a while, and a write that is denied then must have stored
// nothing.
//
// Single-threaded. The cluster must have formed, and must not run after this is destroyed.
#pragma once

#include <string>

#include "tests/sim/sim_cluster.h"

namespace kv {

class OperatorChores {
 public:
  /// The chores begin at once. Half of the restrictions are for the keyspace `favoured`.
  OperatorChores(SimCluster& cluster, std::string favoured, uint64_t seed);

  /// Ends the chores, and lifts all restrictions. REQUIRES: the faults have ended.
  void finish();

 private:
  void do_chore();
  void ask_for_work();
  void toggle_restriction();
  void lift(const std::string& keyspace);
  const SimMember& any_member();

  SimCluster& cluster_;
  const std::string favoured_;
  Random random_;
  SimOperator asker_;
  bool is_finished_ = false;
};

}  // namespace kv
