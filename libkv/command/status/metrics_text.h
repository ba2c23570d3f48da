// The status of all members as metrics for Prometheus (text format 0.0.4). Pure.
//
//   kv_node_mints{member="1"} 1234
#pragma once

#include <string>

#include "libkv/command/status/cluster_survey.h"

namespace kv {

/// Every number and every yes or no of each member's status; the name is the way to it. `kv_up`
/// says of each member whether it has answered.
std::string metrics_text(const ClusterSurvey& survey);

}  // namespace kv
