// The partitions of a cluster map as a report, which kv-ring shows: owners, successors, stand-ins,
// and members that leave. Pure.
#pragma once

#include <string>
#include <vector>

#include "libkv/model/report.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

Report report_of_members(const std::vector<MemberNumber>& members);

/// [{placement, n, rows: [{partition, slots: [{owner, successor}], fallbacks, leaving, changed}]}];
/// a slot that does not move has no successor. One that is being dropped has `dropping` and
/// `is_read`. A placement with recorded losses has `losses: [{partition, epoch}]`.
Report report_of_placements(const std::vector<Placement>& placements);

/// [{placement, partition}]
template <typename Partitions>
Report report_of_partitions(const Partitions& partitions) {
  Report list = Report::array();
  for (const PartitionKey& key : partitions)
    list.append(Report::object().set("placement", key.placement).set("partition", key.partition));
  return list;
}

/// Returns `N of keyspace carts is 5, and falls to 3; 40 of 64 partitions are ready for the next
/// step`. REQUIRES: the placement has a target.
std::string change_of_n_text(const ClusterMap& map, const Placement& placement);

/// Returns `keyspace carts gets R=1 once the replicas are in sync, and uses R=2 until then`.
/// REQUIRES: the keyspace has pending quorums.
std::string pending_quorums_text(const Keyspace& keyspace);

}  // namespace kv
