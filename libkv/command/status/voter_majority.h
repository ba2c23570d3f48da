// Judges whether the voters keep their majority when a member is stopped. Without it, no restart is
// confirmed, so restarted members serve no strict or cp request. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "libkv/command/status/cluster_survey.h"

namespace kv {

struct LostMajority {
  std::string text;  ///< The consequence and the cure.
  /// False if there are too few voters to spare one. The member could then never be stopped.
  bool is_avoidable = true;
};

/// Returns nothing if the member casts no vote now, or if a majority remains without it.
std::optional<LostMajority> majority_lost_without(const ClusterSurvey& survey, uint64_t member);

}  // namespace kv
