// Extracts two reports from a survey: the obstacles to purges, and the use of size limits. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "libkv/command/status/cluster_survey.h"

namespace kv {

/// Returns a phrase that can follow "waits for", such as `member 3, which does not answer`.
std::string purge_obstacle_text(const std::string& kind, MemberNumber member);
/// Returns such a phrase for each reason why dead records stay on the disks.
std::vector<std::string> purge_waits(const ClusterSurvey& survey);

struct LimitUse {
  double ratio = 0;                ///< Of its share, at the member where that is highest.
  std::vector<MemberNumber> full;  ///< The members that have used up their share.
};
/// Has an entry for each keyspace with a size limit, by name.
std::map<std::string, LimitUse> size_limit_uses(const ClusterSurvey& survey);

}  // namespace kv
