#include "libkv/command/status/network_groups.h"

#include <algorithm>
#include <set>

#include "libkv/command/report_path.h"

namespace kv {

namespace {

/// Returns true if the member's kv-gossip runs in this cluster, so that its view is current.
bool is_observer(const ClusterSurvey& survey, const MemberSurvey& member) {
  if (!member.cluster || !member.gossip().answered || has_old_view(member)) return false;
  return member.view().cluster == text_at(survey.ring, {"cluster"}) && !member.gossip().displaced &&
         !is_declared_dead(survey, member.member);
}

}  // namespace

std::vector<std::vector<MemberNumber>> network_groups(const ClusterSurvey& survey) {
  std::vector<std::vector<MemberNumber>> groups;
  for (const MemberSurvey& observer : survey.members) {
    if (!is_observer(survey, observer)) continue;
    std::set<MemberNumber> heard{observer.member};
    for (const SeenMember& row : observer.view().members)
      if (row.is_alive() && row.state != "dead") heard.insert(row.member);
    const auto is_heard_here = [&heard](MemberNumber member) { return heard.contains(member); };
    for (auto group = groups.begin(); group != groups.end();) {
      if (std::ranges::none_of(*group, is_heard_here)) {
        ++group;
        continue;
      }
      heard.insert(group->begin(), group->end());
      group = groups.erase(group);
    }
    groups.emplace_back(heard.begin(), heard.end());
  }
  std::sort(groups.begin(), groups.end());
  return groups;
}

}  // namespace kv
