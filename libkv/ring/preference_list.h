// The preference list of a key: who is to hold it, in which order, and who stands in.
#pragma once

#include <span>

#include "libkv/model/token.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

struct PreferenceList {
  Epoch epoch = 0;  ///< Of the map it was made with; travels with every request.
  PartitionKey partition;
  std::span<const Slot> slots;              ///< N, in order. Of the map, which must outlive it.
  std::span<const MemberNumber> fallbacks;  ///< In the map's order, whichever slot is down.
};

/// REQUIRES: the keyspace is in the map.
PreferenceList preference_list(const ClusterMap& map, const Keyspace& keyspace, BytesView key);

}  // namespace kv
