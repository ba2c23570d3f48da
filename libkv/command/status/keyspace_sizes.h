// The number of keys and bytes in each keyspace, from the counts that kv-nodes make while somebody
// asks for them (node/maintenance/keyspace_census.h).
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "libkv/command/status/cluster_survey.h"

namespace kv {

struct KeyspaceSize {
  uint64_t keys = 0, bytes = 0;
  uint64_t expiring = 0;  ///< The keys that have an expiry.
  /// Some replicas were not counted, because the keyspace is large or a member is down. Their
  /// partitions then weigh less than the others.
  bool is_estimate = false;
};
/// Extrapolates from the partitions that members have counted. A keyspace that none has counted yet
/// is missing.
std::map<std::string, KeyspaceSize> keyspace_sizes(const ClusterSurvey& survey);

/// Sets `keys`, `bytes` and `is_estimate` in the report of a keyspace, if it has been counted.
void add_size(const std::map<std::string, KeyspaceSize>& sizes, Report* keyspace);

/// As survey() with sizes. If kv-nodes have only just begun to count, it asks again after short
/// pauses, which add up to 300 ms at most.
Result<ClusterSurvey> survey_with_sizes(Client& client, Clock& clock, SurveyOptions options);

}  // namespace kv
