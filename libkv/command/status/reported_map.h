// Rebuilds the cluster map from a coordinator's `ring` report, so that advice can try the change
// that it recommends. Every client may read that report, while only admins may read the map. Pure.
#pragma once

#include <optional>

#include "libkv/model/report.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// Returns nothing if the report does not describe a valid map. The result lacks what the report
/// leaves out, such as endpoints and clients, so it must not be proposed.
std::optional<ClusterMap> map_of_report(const Report& ring);

/// The same for callers that only read it, and do not need it to be valid.
ClusterMap unchecked_map_of_report(const Report& ring);

/// Returns true if a keyspace's report shows that its N is changing.
bool is_n_changing(const Report& keyspace);

/// Returns the table of an element of the report's `placements`.
Placement table_of_report(const Report& report);

/// Returns the members with their labels, weights and states.
std::vector<MemberInfo> members_of_report(const Report& ring);

/// Returns the N and the counts that a keyspace's report asks for, without a table.
Placement placement_of_report(const Report& keyspace);

}  // namespace kv
