// Runs one to three kv-redis gateways with their clients on the keyspace `cp`. The seed draws the
// gateways' settings. Gateways pause, die and lose members, and clients leave without their
// replies.
//
// Single-threaded. The cluster must outlive it, and must have formed.
#pragma once

#include <memory>
#include <string>

#include "tests/sim/sim_cluster.h"

namespace kv {

class RedisScenario {
 public:
  struct Options {
    uint64_t seed = 1;
    double cache_share = 0;  ///< The chance that the database is a cache.
    bool has_faults = true;
  };

  /// The clients and faults begin at once.
  RedisScenario(SimCluster& cluster, const Options& options);
  ~RedisScenario();

  /// Ends the faults, and waits for the clients' last replies.
  void finish();
  /// Reads all keys, checks the histories, and then empties the keyspace with FLUSHDB.
  /// REQUIRES: the cluster has settled.
  void check();
  /// Describes the settings in one line.
  std::string shape() const;

 private:
  class Impl;  // It keeps the gateway's headers out of the rest of the simulator.
  const std::unique_ptr<Impl> impl_;
};

}  // namespace kv
