// Renewals and snapshots of a range need a cp keyspace, and members that all understand them. Pure.
#pragma once

#include <optional>
#include <string>

#include "libkv/ring/cluster_map.h"

namespace kv {

/// Returns why the keyspace cannot serve this feature of cp keyspaces, or nothing if it can.
/// `features` is a plural, such as "renewals".
inline std::optional<std::string> why_not_served(const char* features, const ClusterMap& map,
                                                 const Keyspace& keyspace) {
  if (keyspace.kind != KeyspaceKind::cp)
    return "keyspace " + keyspace.name + " has no " + features +
           ", because its writes have no order: use one made with kv-keyspace create NAME --kind "
           "cp";
  if (map.release < 8)
    return std::string(features) + " need release 0.8 on all members: finish the upgrade first";
  return std::nullopt;
}

}  // namespace kv
