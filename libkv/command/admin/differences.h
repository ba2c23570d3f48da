// Compares a keyspace, client or member of the cluster map with the one that a command with
// --if-absent would add. Each function returns an `invalid` error that names the differences. Pure.
#pragma once

#include <optional>
#include <string>

#include "libkv/base/result.h"
#include "libkv/ring/map_change.h"

namespace kv {

/// N, R, W and the placement count only if they are given, since their defaults depend on the
/// cluster's size. REQUIRES: the map has a keyspace of this name.
Status check_same_keyspace(const ClusterMap& map, const WantedKeyspace& wanted);

/// The keys are compared only if `wanted` has one.
Status check_same_client(const ClientAccess& present, const ClientAccess& wanted);

struct WantedMember {
  std::string gossip;
  std::optional<uint64_t> weight = {};
  bool is_standby = false;
};
/// A weight and the state "standby" count only if they are given, since an admin may change them.
Status check_same_member(const MemberInfo& present, const WantedMember& wanted);

}  // namespace kv
