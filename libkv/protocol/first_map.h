// The first map of a cluster, from what its members say of themselves: what kv-init proposes, and
// the simulator.
//
// Pure.
#pragma once

#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/protocol/messages/gossip_messages.h"
#include "libkv/ring/map_change.h"

namespace kv {

struct FirstMapOptions {
  ClusterId cluster;        ///< Drawn by the caller.
  uint32_t partitions = 0;  ///< A power of 2; 0: 256.
  std::vector<WantedKeyspace> keyspaces = {WantedKeyspace{}};
};

struct FirstMap {
  ClusterMap map;                     ///< Of epoch 1.
  std::vector<std::string> warnings;  ///< Of compute_table().
};

/// `members`: what the kv-gossip of each answered, in any order. Keyspaces of one N share a table.
/// Voters: choose_voters().
/// Errors: invalid (nobody; a number given twice; a member that is in a cluster already; a number
/// of partitions that is no power of 2; a keyspace that cannot be; whatever compute_table() and
/// check() find).
Result<FirstMap> first_map(const std::vector<msg::Introduced>& members,
                           const FirstMapOptions& options);

}  // namespace kv
