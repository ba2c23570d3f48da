#include "libkv/command/status/space.h"

#include <algorithm>
#include <set>

#include "libkv/command/status/impairments.h"

namespace kv {

std::string purge_obstacle_text(const std::string& kind, MemberNumber member) {
  const std::string name = "member " + std::to_string(member);
  if (kind == "voters") return "a majority of the voters, to change the cluster map";
  if (kind == "hints") return name + " to deliver its hints";
  if (kind == "refilling") return name + " to refill or repair its replicas";
  if (kind == "full") return name + ", whose disk is full";
  if (kind == "silent") return name + ", which runs but does not answer reliably";
  return name + ", which is down, has just started, or has a wrong clock";
}

std::vector<std::string> purge_waits(const ClusterSurvey& survey) {
  std::set<std::string> waits;
  bool has_dead = false, has_repair = false;
  std::set<MemberNumber> lossy;
  for (const Impairment& each : impairments(survey))
    if (each.cause == Impairment::Cause::link) lossy.insert(each.member);
  for (const MemberSurvey& member : survey.members) {
    if (is_declared_dead(survey, member.member)) continue;
    has_dead |= member.node().dead_bytes.value_or(0) > 0;
    has_repair |= member.repair().answered;
    for (const RepairReport::PurgeObstacle& each : member.repair().purge_obstacles) {
      // To a leader behind a bad link, it is the others that seem silent.
      const bool is_own = each.kind == "silent" && lossy.contains(member.member);
      waits.insert(purge_obstacle_text(each.kind, is_own ? member.member : each.member));
    }
  }
  if (has_dead && !has_repair) waits.insert("a kv-repair to run");
  return {waits.begin(), waits.end()};
}

std::map<std::string, LimitUse> size_limit_uses(const ClusterSurvey& survey) {
  std::map<std::string, LimitUse> uses;
  for (const MemberSurvey& member : survey.members) {
    for (const NodeReport::SizeLimit& limit : member.node().size_limits) {
      if (limit.share == 0) continue;
      LimitUse& use = uses[limit.keyspace];
      use.ratio =
          std::max(use.ratio, static_cast<double>(limit.bytes) / static_cast<double>(limit.share));
      if (limit.bytes >= limit.share) use.full.push_back(member.member);
    }
  }
  return uses;
}

}  // namespace kv
