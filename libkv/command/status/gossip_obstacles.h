// Finds the obstacles that arise when members cannot hear each other: a broken link, seeds that do
// not answer, and a disputed time. Pure.
#pragma once

#include <vector>

#include "libkv/command/status/obstacles.h"

namespace kv {

std::vector<Obstacle> gossip_obstacles(const ClusterSurvey& survey);

/// True if the member's coordinator refuses requests that need the time (protocol/cluster_time.h).
bool has_disputed_time(const MemberSurvey& member);

}  // namespace kv
