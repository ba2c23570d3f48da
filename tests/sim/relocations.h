// An operator who adds and retires data centres, and raises and lowers N, while the cluster serves.
// Changes often replace or cancel those that are still under way.
//
//   add      the centre's members join, and then each placement with counts gets replicas there
//   retire   each placement gives up its replicas there, and then the members leave together
//
// Single-threaded. The cluster must outlive it.
#pragma once

#include <optional>
#include <string>

#include "libkv/ring/map_change.h"
#include "tests/sim/sim_cluster.h"

namespace kv {

class Relocations {
 public:
  /// The changes begin at once. No keyspace gets fewer than `copies_min` replicas.
  Relocations(SimCluster& cluster, uint8_t copies_min, uint64_t seed);

  /// From now on, only keyspaces that lack hosts are changed.
  void finish() { is_finishing_ = true; }
  /// Returns a text that counts what was done.
  std::string shape() const;

 private:
  void act();
  std::optional<ClusterMap> next_change(const ClusterMap& map);
  std::optional<ClusterMap> add_centre(const ClusterMap& map);
  std::optional<ClusterMap> retire_centre(const ClusterMap& map);
  std::optional<ClusterMap> alter_at_random(const ClusterMap& map, const Keyspace& keyspace);
  std::optional<ClusterMap> alter(const ClusterMap& map, const Keyspace& keyspace,
                                  const KeyspaceChange& change) const;
  void choose_goal(const ClusterMap& map);

  SimCluster& cluster_;
  const uint8_t copies_min_;
  Random random_;
  std::string centre_;  // It is being added or retired.
  bool adds_ = false;
  bool is_finishing_ = false;
  unsigned added_ = 0, retired_ = 0, lowered_ = 0;
  std::map<PlacementId, uint8_t> last_n_;
};

}  // namespace kv
