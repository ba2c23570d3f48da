// Random faults of a cluster with several data centres. One fault of the network and one of
// processes may last at a time:
//
//   network     a data centre is split from the others, with or without its applications; it goes
//               dark; or the members are split at random
//   processes   the coordinators or members of a data centre restart one after the other; its
//               coordinators restart together; a coordinator stalls; or a member loses power
//
// Single-threaded. The cluster must outlive it.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "tests/sim/sim_cluster.h"

namespace kv {

class CentreFaults {
 public:
  /// `applications` has the data centre of each application's host.
  CentreFaults(SimCluster& cluster, std::map<SimHost, unsigned> applications, uint64_t seed)
      : cluster_(cluster), applications_(std::move(applications)), random_(seed) {}

  /// Takes the steps that are due. Call it several times a second.
  void advance();
  /// Ends all faults.
  void heal();

 private:
  struct Step {
    Duration after{};  ///< The previous step.
    std::function<void()> take;
  };
  struct Lane {
    std::deque<Step> steps;
    Instant last{};
  };

  void advance(Lane* lane);
  void plan_network_fault();
  void plan_process_fault();
  void split(const std::function<bool(SimHost)>& is_apart, bool with_applications);
  void plan_restart(const std::vector<SimMember*>& members, bool is_whole, Duration after);
  std::vector<SimMember*> members_of_any_centre();
  Duration between(Duration min, Duration max);

  SimCluster& cluster_;
  const std::map<SimHost, unsigned> applications_;
  Random random_;
  Lane network_, processes_;
};

}  // namespace kv
