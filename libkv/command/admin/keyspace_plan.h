// The plan that kv-keyspace alter shows before it changes a keyspace's replicas. Pure.
//
//   epoch, change
//   keyspaces: [{name, before, after}]   each: {n, r, w, survives_members, survives_centre}
//   slots_copied, slots_dropped          replicas of partitions
//   bytes_copied, bytes_dropped          null if the size of a keyspace is not known
//   needs_confirmation, warnings
#pragma once

#include <map>
#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/model/report.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// Returns true if keyspace `name` is to have another N or other counts in `next`. Both maps must
/// have it.
bool changes_replicas(const ClusterMap& map, const ClusterMap& next, const std::string& name);

/// The same, and also true if its N is no longer to rise by itself.
bool affects_placement(const ClusterMap& map, const ClusterMap& next, const std::string& name);

/// Returns the keyspaces that the change of keyspace `name` from `map` to `next` affects.
std::vector<std::string> affected_keyspaces(const ClusterMap& map, const ClusterMap& next,
                                            const std::string& name);

/// `bytes` has the size of one replica of each keyspace, as far as it is known.
/// Errors: invalid (there are too few hosts).
Result<Report> keyspace_plan(const ClusterMap& map, const ClusterMap& next, const std::string& name,
                             const std::map<std::string, uint64_t>& bytes);
std::string keyspace_plan_text(const Report& plan);

}  // namespace kv
