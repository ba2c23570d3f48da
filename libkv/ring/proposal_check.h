// The rules that a kv-gossip applies to every proposed cluster map before it leads the proposal or
// passes it on. They hold whichever program has made the map. Pure.
#pragma once

#include "libkv/model/release.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// Returns the map that is to be voted on. It remembers the keys that the proposal revokes, and has
/// what a `proposer` of the previous release leaves out. Errors: invalid (the proposer is too old,
/// or the change drops or empties a guarded keyspace, or turns transactions off).
Result<ClusterMap> vetted_proposal(const ClusterMap& held, ClusterMap proposed, Release proposer);

}  // namespace kv
