#include "libkv/command/status/network_groups.h"

#include <algorithm>
#include <set>

#include "libkv/command/report_path.h"

namespace kv {

namespace {

/// Returns true if the member's kv-gossip runs in this cluster, so that its view is current.
bool is_observer(const ClusterSurvey& survey, const MemberSurvey& member) {
  if (!member.cluster || !member.status || has_old_view(member)) return false;
  return text_at(*member.cluster, {"cluster"}) == text_at(survey.ring, {"cluster"}) &&
         find_at(*member.status, {"gossip", "error"}) == nullptr &&
         find_at(*member.status, {"gossip", "displaced"}) == nullptr &&
         !is_declared_dead(survey, member.member);
}

}  // namespace

std::vector<std::vector<MemberNumber>> network_groups(const ClusterSurvey& survey) {
  std::vector<std::vector<MemberNumber>> groups;
  for (const MemberSurvey& observer : survey.members) {
    if (!is_observer(survey, observer)) continue;
    std::set<MemberNumber> heard{observer.member};
    for (const Report& row : elements_at(*observer.cluster, {"members"}))
      if (text_at(row, {"liveness"}) == "alive" && text_at(row, {"state"}) != "dead")
        heard.insert(static_cast<MemberNumber>(number_at(row, {"member"})));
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
