// What the console shows of a cluster, as /console/status gives it. console/types.js describes
// the fields. It serves the console alone, and may change with any release. Pure.
#pragma once

#include "libkv/command/status/cluster_survey.h"

namespace kv::http {

/// Without `reads_keys`, the result names no key.
/// REQUIRES: the survey was made with histograms and sizes.
Report console_status(const ClusterSurvey& survey, Instant taken, bool reads_keys);

}  // namespace kv::http
