// Finds out whether the network has split the running members into groups. Pure.
#pragma once

#include <vector>

#include "libkv/command/status/cluster_survey.h"

namespace kv {

/// Returns the groups, each sorted. Two members are in one group if either hears the other,
/// directly or through a third. A member that does not answer and that nobody hears is in no group.
/// More than one group means that the network is split.
std::vector<std::vector<MemberNumber>> network_groups(const ClusterSurvey& survey);

}  // namespace kv
