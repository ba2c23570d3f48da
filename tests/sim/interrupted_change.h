// The world `interruptions`: an admin begins one change of replicas, and two mishaps meet it at
// stages that the seed chooses. The operator of advice_follower.h must then end the change,
// although dead members stay dead, and full disks stay full.
//
//   changes   a member joins, leaves, is replaced, or is rebuilt after its death; N rises or falls;
//             replicas move between data centres, or a centre is retired; R, W or strictness
//             change; a cluster of one member grows
//   mishaps   a member dies, is wiped, has damage or a full disk; the admin cancels the change
//
// Single-threaded. What it is made with must outlive it. REQUIRES: no task of the scheduler calls
// it.
#pragma once

#include <functional>
#include <string>

#include "tests/sim/advice_follower.h"
#include "tests/sim/mishaps.h"

namespace kv {

enum class ReplicaChange : uint8_t {
  join,
  removal,
  replacement,
  rebuild,
  raise,
  lowering,
  relocation,
  rebuild_elsewhere,  ///< A dead member's replicas are rebuilt in another data centre.
  retirement,
  quorums,
  growth,
};

/// The seeds take the changes in turn.
ReplicaChange change_of_seed(uint64_t seed);
/// Gives the cluster the members and data centres that the change needs.
void prepare_cluster_for(ReplicaChange change, SimClusterOptions* options);

class InterruptedChange {
 public:
  InterruptedChange(Mishaps& mishaps, AdviceFollower& follower, SimAdmin& admin,
                    SimCluster& cluster, uint64_t seed)
      : mishaps_(mishaps), follower_(follower), admin_(admin), cluster_(cluster), random_(seed) {}

  /// Returns a text that names the change and the mishaps.
  std::string run(ReplicaChange change);

 private:
  void begin(ReplicaChange change);
  void begin_alter(const std::string& before, const std::string& after);
  void begin_quorums();
  void add_spare(const std::string& command);
  void alter_and_wait(const std::string& options);
  void await_steps(uint64_t steps, Duration limit);
  SimMember& pick_victim();
  std::string strike(ReplicaChange change);

  Mishaps& mishaps_;
  AdviceFollower& follower_;
  SimAdmin& admin_;
  SimCluster& cluster_;
  Random random_;
  std::function<void()> cancel_ = [] {};
};

}  // namespace kv
