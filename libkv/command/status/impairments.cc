#include "libkv/command/status/impairments.h"

#include <algorithm>
#include <map>
#include <set>

#include "libkv/command/status/slow_members.h"

namespace kv {

namespace {

/// One or two stalls may be pauses, or a cut that has healed.
constexpr uint64_t kReportedStallsMin = 3;
constexpr uint64_t kStuckLogSeconds = 5;

void add_daemon_impairments(const ClusterSurvey& survey, const MemberSurvey& member,
                            std::vector<Impairment>* found) {
  const auto add = [&](Impairment::Cause cause, const char* daemon, const std::string& text) {
    found->push_back({member.member, cause,
                      "member " + std::to_string(member.member) + "'s " + daemon + " " + text});
  };
  if (is_elsewhere(survey, member) && member.why_code == ErrorCode::connection_reset)
    add(Impairment::Cause::connections, "kv-coordinator",
        "runs, but resets new connections from here, as it does at a limit on connections: see "
        "connection_limit_reached in its log");
  for (const auto& [name, daemon] : member.report().daemons()) {
    if (!daemon->connection_limit.empty())
      add(Impairment::Cause::connections, name,
          "turns connections away at its limit of " + daemon->connection_limit);
    if (const uint64_t seconds = daemon->log_stalled_seconds.value_or(0);
        seconds >= kStuckLogSeconds)
      add(Impairment::Cause::log, name,
          "has been unable to write its log for " + std::to_string(seconds) +
              " s (lines dropped: " + std::to_string(daemon->log_lines_dropped.value_or(0)) + ")");
  }
}

struct LinkEvidence {
  std::set<MemberNumber> peers;
  uint64_t stalls = 0, losses = 0;
};

/// Both ends see a bad link, so it is attributed to the end that has more of them.
std::map<MemberNumber, LinkEvidence> link_evidence(const ClusterSurvey& survey) {
  std::map<MemberNumber, size_t> bad_links;
  for (const MemberSurvey& observer : survey.members) {
    bad_links[observer.member] += observer.coordinator().stalling.size();
    for (const CoordinatorReport::Stalls& link : observer.coordinator().stalling)
      ++bad_links[link.member];
  }
  std::map<MemberNumber, LinkEvidence> evidence;
  for (const MemberSurvey& observer : survey.members) {
    for (const CoordinatorReport::Stalls& link : observer.coordinator().stalling) {
      if (link.stalls < kReportedStallsMin) continue;
      const bool is_own = link.losses > 0 && bad_links[observer.member] > bad_links[link.member];
      LinkEvidence& of_member = evidence[is_own ? observer.member : link.member];
      of_member.peers.insert(is_own ? link.member : observer.member);
      of_member.stalls += link.stalls;
      of_member.losses += link.losses;
    }
  }
  return evidence;
}

void add_bad_links(const ClusterSurvey& survey, std::vector<Impairment>* found) {
  const auto evidence = link_evidence(survey);
  for (const auto& [member, seen] : evidence) {
    // In an overloaded cluster, several members fall silent now and then.
    if (seen.losses == 0 && evidence.size() > 1) continue;
    found->push_back({member, Impairment::Cause::link,
                      "member " + std::to_string(member) +
                          (seen.losses > 0 ? " loses packets" : " loses packets or keeps pausing") +
                          ": its connections with member " +
                          listed({seen.peers.begin(), seen.peers.end()}) + " have stalled " +
                          std::to_string(seen.stalls) + " times (" + std::to_string(seen.losses) +
                          " with TCP retransmission timeouts)"});
    if (seen.losses > 0) found->back().lossy_peers.assign(seen.peers.begin(), seen.peers.end());
  }
}

}  // namespace

std::vector<Impairment> impairments(const ClusterSurvey& survey) {
  std::vector<Impairment> found;
  for (const MemberSurvey& member : survey.members)
    if (!is_declared_dead(survey, member.member)) add_daemon_impairments(survey, member, &found);
  add_bad_links(survey, &found);
  for (SlowMember& slow : slow_members(survey))
    found.push_back({slow.member, Impairment::Cause::slow, std::move(slow.text)});
  return found;
}

std::vector<MemberNumber> lossy_without(const ClusterSurvey& survey, uint64_t stopped) {
  std::vector<MemberNumber> lossy;
  for (Impairment& each : impairments(survey)) {
    std::erase(each.lossy_peers, stopped);
    if (each.member != stopped && !each.lossy_peers.empty()) lossy.push_back(each.member);
  }
  return lossy;
}

}  // namespace kv
