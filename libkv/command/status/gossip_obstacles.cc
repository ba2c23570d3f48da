#include "libkv/command/status/gossip_obstacles.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/remedies.h"

namespace kv {

namespace {

constexpr const char* kLinkRecipe = "Members cannot reach each other";

/// A member, and another one that does not answer it.
using Link = std::pair<MemberNumber, MemberNumber>;

std::set<Link> broken_links(const ClusterSurvey& survey) {
  std::set<Link> links;
  for (const MemberSurvey& member : survey.members) {
    if (is_declared_dead(survey, member.member)) continue;
    for (const MemberNumber other : member.gossip().unreachable) {
      if (!is_declared_dead(survey, other) && is_heard(survey, other, "kv-gossip"))
        links.emplace(member.member, other);
    }
  }
  return links;
}

/// Adds one obstacle for each member, since a firewall between two data centres breaks many links.
void add_broken_links(const ClusterSurvey& survey, std::vector<Obstacle>* found) {
  const std::set<Link> links = broken_links(survey);
  for (auto link = links.begin(); link != links.end();) {
    const MemberNumber member = link->first;
    std::vector<MemberNumber> others;
    for (; link != links.end() && link->first == member; ++link) others.push_back(link->second);
    found->push_back(
        {"member " + std::to_string(member) + " cannot reach " +
             (others.size() == 1 ? "member " : "members ") + listed(others) +
             " directly, although gossip arrives by other ways: hints and repairs between them "
             "cannot finish; check the firewalls and routes in both directions, and restart a "
             "member whose name has a new address",
         recipe(kLinkRecipe), true});
  }
}

void add_silent_seeds(const MemberSurvey& member, std::vector<Obstacle>* found) {
  std::string seeds;
  for (const std::string& seed : member.gossip().silent_seeds)
    seeds.append(seeds.empty() ? "" : ", ").append(seed);
  if (seeds.empty()) return;
  found->push_back({"member " + std::to_string(member.member) +
                        " has no cluster map, and none of its seeds answers (" + seeds +
                        "): check the network, or set gossip.seeds in its kv.toml to the "
                        "kv-gossip of a running member, and restart its kv-gossip",
                    recipe(kLinkRecipe), false, true});
}

/// True while the member waits for the others' clocks. Its own may be about to end a dispute.
bool has_just_started(const MemberSurvey& member) {
  return member.view().cluster_time == 0U && !has_disputed_time(member);
}

void add_disputed_time(const ClusterSurvey& survey, std::vector<Obstacle>* found) {
  std::vector<MemberNumber> members;
  for (const MemberSurvey& member : survey.members)
    // A displaced member hears no clocks, and is reported for that.
    if (has_disputed_time(member) && !is_declared_dead(survey, member.member) &&
        !member.gossip().displaced)
      members.push_back(member.member);
  if (members.empty() || std::ranges::any_of(survey.members, has_just_started)) return;
  found->push_back({std::string("the time is disputed at ") +
                        (members.size() == 1 ? "member " : "members ") + listed(members) +
                        ", as no two clocks in reach agree: nothing expires there, and writes "
                        "with a ttl, writes to lww keyspaces and requests for cp values with a "
                        "ttl fail; start or reconnect another member, or correct the wrong clock",
                    recipe("The time is disputed"), false, true});
}

}  // namespace

bool has_disputed_time(const MemberSurvey& member) {
  return member.view().time_is_disputed;
}

std::vector<Obstacle> gossip_obstacles(const ClusterSurvey& survey) {
  std::vector<Obstacle> found;
  for (const MemberSurvey& member : survey.members)
    if (!is_declared_dead(survey, member.member)) add_silent_seeds(member, &found);
  add_broken_links(survey, &found);
  add_disputed_time(survey, &found);
  return found;
}

}  // namespace kv
