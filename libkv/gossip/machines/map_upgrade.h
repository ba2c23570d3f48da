// The changes of the cluster map that a kv-gossip proposes by itself during an upgrade. Pure.
#pragma once

#include <map>
#include <optional>

#include "libkv/ring/view.h"

namespace kv {

/// Returns the next map if a cp keyspace lacks transactions, or if ClusterMap::release is not what
/// the `members` were last heard to run. One that was never heard only keeps it from rising.
std::optional<ClusterMap> upgraded_map(const ClusterMap& held,
                                       const std::map<MemberNumber, MemberLiveness>& members);

}  // namespace kv
