// The metrics of a cluster and its members, from a survey. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "libkv/command/status/cluster_survey.h"
#include "libkv/command/status/metrics_page.h"

namespace kv {

/// Histograms and sizes appear only if the survey has asked for them.
void add_cluster_metrics(const ClusterSurvey& survey, MetricsPage* page);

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
/// True if a kv-node has only just begun to count, so that a second survey would find more.
bool is_census_new(const ClusterSurvey& survey);

}  // namespace kv
