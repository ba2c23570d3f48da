// The metrics of a cluster and its members, from a survey. Pure.
#pragma once

#include "libkv/command/status/cluster_survey.h"
#include "libkv/command/status/metrics_page.h"

namespace kv {

/// Histograms and sizes appear only if the survey has asked for them.
void add_cluster_metrics(const ClusterSurvey& survey, MetricsPage* page);

}  // namespace kv
