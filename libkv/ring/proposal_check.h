// Protects the cluster map from programs of older versions. A kv-gossip runs these checks on every
// proposal before it leads it or passes it on. Pure.
#pragma once

#include <string>
#include <vector>

#include "libkv/model/capabilities.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// Returns what an older program meant to propose. Such a program skips the fields that it does
/// not know when it reads `held`, so its proposal lacks them; they are restored here. If it has
/// raised N in one step, the result raises N by one copy at a time.
/// Errors: invalid (the result is no valid map).
Result<ClusterMap> with_skipped_fields(const ClusterMap& held, ClusterMap proposed);

/// Returns the proposal of a program before 0.4.0 with the keyspaces' flags of `held`: read-only,
/// protected and transactions.
ClusterMap with_skipped_guards(const ClusterMap& held, ClusterMap proposed);

/// Returns the proposal of a program before 0.5.0 with the size limits and the ap floors of `held`.
ClusterMap with_skipped_limits(const ClusterMap& held, ClusterMap proposed);

/// Returns the proposal with large transactions in just those keyspaces that have them in `held`.
ClusterMap with_held_transaction_sizes(const ClusterMap& held, ClusterMap proposed);

/// Returns the proposal with the revoked keys of `held`, less those that it readmits. If
/// `remembers`, the keys that it lists or removes are added. So a command of any version keeps the
/// list up to date.
ClusterMap with_revoked_keys(const ClusterMap& held, ClusterMap proposed, bool remembers);

/// Errors: invalid (`next` drops or empties a protected keyspace, or empties a read-only one).
Status check_keyspace_guards(const ClusterMap& held, const ClusterMap& next);

struct Requirement {
  Capabilities bit = 0;
  std::string change;  ///< `raising N`
};

/// Lists the parts of a change that a member without the bit would misread. Declaring a member
/// dead, removing it and replacing it need nothing: they are the way to get rid of an old member.
std::vector<Requirement> requirements_of(const ClusterMap& held, const ClusterMap& next);

/// Returns the bits that a new member needs to read this map.
Capabilities capabilities_in_use(const ClusterMap& map);

}  // namespace kv
