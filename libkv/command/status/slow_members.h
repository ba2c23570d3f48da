// Finds the members whose kv-node answers much more slowly than the others. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "libkv/command/status/cluster_survey.h"

namespace kv {

/// Returns the mean time in which the member's kv-node has lately answered the coordinators, in
/// microseconds; 0 if none has asked it.
uint64_t answer_microseconds(const ClusterSurvey& survey, MemberNumber member);

struct SlowMember {
  MemberNumber member = 0;
  std::string text;
};
/// A member is slow if it takes at least 20 ms, and ten times as long as the typical other member
/// of its data centre, as the same coordinators measure it. Neither distance nor an even overload
/// is thus slowness. The times are the lasting ones of model/recent_times.h, so a single pause is
/// none either.
std::vector<SlowMember> slow_members(const ClusterSurvey& survey);

}  // namespace kv
