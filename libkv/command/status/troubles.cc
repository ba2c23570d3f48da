#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/cluster_traffic.h"
#include "libkv/command/status/gossip_obstacles.h"
#include "libkv/command/status/impairments.h"
#include "libkv/command/status/known_losses.h"
#include "libkv/command/status/network_groups.h"
#include "libkv/command/status/obstacles.h"
#include "libkv/command/status/remedies.h"
#include "libkv/command/status/space.h"

namespace kv {

namespace {

std::string counted(uint64_t count, const char* what) {
  return std::to_string(count) + " " + what + (count == 1 ? "" : "s");
}

void look_at(const std::string& whose, const NodeReport& node, std::vector<std::string>* found) {
  // Once it has refilled, the damage of its start is history.
  const bool is_repaired = node.copies_damaged && node.refilling == 0U;
  const std::string& refusing = node.refusing;
  const uint64_t damaged = node.damaged_at_open.value_or(0);
  const uint64_t unreadable = node.trees_unreadable.value_or(0);
  const uint64_t hints = node.hints_unreadable.value_or(0);
  if (!refusing.empty()) found->push_back(whose + " takes no writes: " + refusing);
  if (refusing.empty() && node.disk_is_full)
    found->push_back(whose + " takes deletes only: its disk is full");
  if (damaged > 0 && !is_repaired)
    found->push_back(whose + " found damage when it started, in " + counted(damaged, "place") +
                     ": see storage_corrupt in its log");
  if (unreadable > 0)
    found->push_back(whose + " has " + counted(unreadable, "partition") + " with damaged blocks");
  if (hints > 0) found->push_back(whose + " has " + counted(hints, "undecodable hint"));
}

constexpr int64_t kClocksApartMax = 1'000'000;  // Microseconds.

/// `3 s`, `25 h`
std::string length_text(int64_t microseconds) {
  const int64_t seconds = microseconds / 1'000'000;
  if (seconds < 120) return std::to_string(seconds) + " s";
  if (seconds < 7200) return std::to_string(seconds / 60) + " min";
  return std::to_string(seconds / 3600) + " h";
}

void look_at_settings(const ClusterSurvey& survey, const MemberSurvey& member,
                      std::vector<std::string>* found) {
  const std::string whose = "member " + std::to_string(member.member);
  for (const std::string& text : member.report().settings_differ)
    found->push_back((whose + ": ").append(text).append(", which counts"));
  if (!member.report().settings_differ.empty()) return;
  // The others have heard that something differs. Its coordinator cannot be asked where the map
  // says, or was started before kv.toml was changed.
  bool differ = false;
  for_each_view(survey, member.member, [&](MemberNumber, const SeenMember& row) {
    differ = differ || row.settings_differ;
  });
  if (differ)
    found->push_back(whose +
                     "'s kv.toml has other endpoints, labels or weight than the cluster map, "
                     "which counts: its kv-gossip logs which (settings_differ)");
}

void look_for_map(const MemberSurvey& member, std::vector<std::string>* found) {
  if (!has_nobody_to_ask(member)) return;
  found->push_back("member " + std::to_string(member.member) +
                   " has no cluster map, and nobody to ask: its kv.toml lacks gossip.seeds, the "
                   "endpoints of other members' kv-gossip");
}

/// True if three members that are not dead take part in the cluster's time.
bool is_outvoted(const ClusterSurvey& survey) {
  size_t clocks = 0;
  for (const MemberSurvey& member : survey.members) {
    if (!member.gossip().answered || is_declared_dead(survey, member.member)) continue;
    ++clocks;
  }
  return clocks >= 3;
}

/// The kv-repair that leads purges says whom it waits for.
void look_at_purges(const ClusterSurvey& survey, const MemberSurvey& member,
                    std::vector<std::string>* found) {
  for (const MemberNumber number : member.repair().purges_wait_for) {
    // The list is of the last attempt, and the member may have returned since.
    if (!surveyed(survey, number).node().start_judged.value_or(false))
      found->push_back("deleted and expired keys are not purged: member " + std::to_string(number) +
                       " is away");
  }
}

/// A refill ends once the copy is equal to every other one: a write may stand on any of them alone.
void look_at_refills(const ClusterSurvey& survey, const MemberSurvey& member,
                     const std::set<Copy>& refilling, std::vector<std::string>* found) {
  const auto first = refilling.lower_bound({member.member, 0, 0});
  if (first == refilling.end() || std::get<0>(*first) != member.member) return;
  std::set<MemberNumber> sources;
  for (const Report& placement : elements_at(survey.ring, {"placements"}))
    for (const Report& row : elements_at(placement, {"rows"}))
      if (refilling.contains(
              {member.member, number_at(placement, {"placement"}), number_at(row, {"partition"})}))
        for (const Report& slot : elements_at(row, {"slots"}))
          sources.insert(static_cast<MemberNumber>(number_at(slot, {"owner"})));
  for (const Report& row : elements_at(survey.ring, {"members"})) {
    const auto other = static_cast<MemberNumber>(number_at(row, {"member"}));
    if (other != member.member && sources.contains(other) && text_at(row, {"state"}) != "dead" &&
        !is_heard(survey, other, "kv-node"))
      found->push_back("member " + std::to_string(member.member) +
                       " cannot finish its refill while member " + std::to_string(other) +
                       " is away: start it, or, if it is lost, " + remedy_for_loss(survey, other));
  }
}

void look_at_ways(const ClusterSurvey& survey, const MemberSurvey& member,
                  std::vector<std::string>* found) {
  for (const MemberNumber other : member.coordinator().silent) {
    // By an old view also one that is off still runs.
    if (has_old_view(member) && !is_heard(survey, other, "kv-node")) continue;
    found->push_back("member " + std::to_string(member.member) + " gets no answer from member " +
                     std::to_string(other) +
                     "'s kv-node, which runs: is the way between them cut?");
  }
}

/// Reports daemons that are displaced, and endpoints that lead to other members.
void look_at_identities(const ClusterSurvey& survey, std::vector<std::string>* found) {
  std::set<std::string> texts;
  if (const std::string why = text_at(survey.ring, {"displaced"}); !why.empty())
    texts.insert(why + ". This report is of the members at the map's addresses");
  for (const MemberSurvey& member : survey.members) {
    for (const auto& [name, daemon] : member.report().daemons()) {
      if (const std::string why = daemon->displaced.value_or(""); !why.empty()) texts.insert(why);
      for (const DaemonReport::Misrouting& mistake : daemon->misrouted)
        texts.insert("the address of member " + std::to_string(mistake.meant) +
                     " leads to member " + std::to_string(mistake.answered) +
                     ": correct the host name, or run kv-member endpoint");
    }
  }
  found->insert(found->end(), texts.begin(), texts.end());
}

void look_at_verdict(const ClusterSurvey& survey, const MemberSurvey& member,
                     std::vector<std::string>* found) {
  if (is_ignored(survey, member.member)) return;
  if (!member.node().verdict_is_overdue || member.report().epoch == 0U || member.node().displaced)
    return;
  const std::string number = std::to_string(member.member);
  found->push_back("member " + number +
                   " counts for no strict or cp request, as no majority of the voters has judged "
                   "its start: start them, or, if they are lost, kv-member vouch " +
                   number);
}

void look_at_voters(const ClusterSurvey& survey, std::vector<std::string>* found) {
  const auto& voters = elements_at(survey.ring, {"voters"});
  std::vector<MemberNumber> away;
  for (const Report& voter : voters) {
    const auto number = static_cast<MemberNumber>(voter.as_unsigned().value_or(0));
    bool is_alive = false;
    for_each_view(survey, number, [&](MemberNumber, const SeenMember& row) {
      is_alive = is_alive || row.is_alive();
    });
    if (!is_alive) away.push_back(number);
  }
  if (!away.empty() && 2 * away.size() >= voters.size())
    found->push_back("the voters have no majority without member " + listed(away) +
                     ": members and keyspaces cannot change; start them, or, if they are lost, use "
                     "kv-recover, and expect to lose the writes that only they had stored");
}

/// True if a row lists the member as leaving: it stays there until its hints are delivered.
bool leaves_a_row(const Report& ring, MemberNumber member) {
  for (const Report& placement : elements_at(ring, {"placements"}))
    for (const Report& row : elements_at(placement, {"rows"}))
      for (const Report& leaving : elements_at(row, {"leaving"}))
        if (leaving.as_unsigned() == member) return true;
  return false;
}

}  // namespace

std::vector<std::string> refills_awaited(const ClusterSurvey& survey) {
  std::vector<std::string> found;
  const std::set<Copy> refilling = refilling_copies(survey, false);
  for (const MemberSurvey& member : survey.members)
    look_at_refills(survey, member, refilling, &found);
  return found;
}

std::vector<std::string> repairs_awaited(const ClusterSurvey& survey) {
  std::vector<std::string> found;
  for (const MemberSurvey& member : survey.members) {
    if (member.repair().answered) continue;
    const uint64_t filling = member.node().filling.value_or(0);
    const uint64_t hints = member.node().hints.value_or(0);
    if (filling == 0 && (hints == 0 || !leaves_a_row(survey.ring, member.member))) continue;
    found.push_back("moves wait for member " + std::to_string(member.member) +
                    "'s kv-repair, which does not answer: it has " +
                    (filling > 0 ? counted(filling, "partition") + " to fill"
                                 : counted(hints, "hint") + " to deliver"));
  }
  return found;
}

bool has_nobody_to_ask(const MemberSurvey& member) {
  return member.gossip().epoch == 0U && member.gossip().seeds == 0U;
}

std::vector<std::pair<MemberNumber, int64_t>> clocks_apart(const ClusterSurvey& survey) {
  std::vector<int64_t> clocks;
  for (const MemberSurvey& member : survey.members)
    if (const ReportedNumber time = member.view().wall_time)
      clocks.push_back(static_cast<int64_t>(*time));
  if (clocks.size() < 2) return {};
  std::sort(clocks.begin(), clocks.end());
  const int64_t middle = clocks[(clocks.size() - 1) / 2];
  // The members were asked within `took`, which explains so much.
  const int64_t explained = kClocksApartMax + survey.took / std::chrono::microseconds(1);
  std::vector<std::pair<MemberNumber, int64_t>> found;
  for (const MemberSurvey& member : survey.members) {
    const ReportedNumber time = member.view().wall_time;
    if (!time) continue;
    const int64_t apart = static_cast<int64_t>(*time) - middle;
    if (std::abs(apart) > explained) found.emplace_back(member.member, apart);
  }
  return found;
}

std::vector<std::string> troubles(const ClusterSurvey& survey) {
  std::vector<std::string> found;
  for (Obstacle& obstacle : obstacles(survey)) found.push_back(std::move(obstacle.text));
  for (Impairment& each : impairments(survey)) found.push_back(std::move(each.text));
  look_at_identities(survey, &found);
  for (const std::string& loss : describe(known_losses(survey), survey))
    found.push_back(loss +
                    ": strict and cp requests fail there; put back any data directory that "
                    "is missing, or, if the disks are dead, run kv-member accept-loss");
  if (flag_at(survey.ring, {"moves_paused"}))
    found.emplace_back("moves of partitions are paused: kv-member resume");
  for (std::string& text : repairs_awaited(survey)) found.push_back(std::move(text));
  for (const auto& [member, apart] : clocks_apart(survey))
    found.push_back("member " + std::to_string(member) + "'s clock is " +
                    length_text(std::abs(apart)) + (apart < 0 ? " behind" : " ahead of") +
                    (std::ranges::any_of(survey.members, has_disputed_time) ? " the others'"
                     : is_outvoted(survey)
                         ? " the others', and is outvoted: set it before a second one goes wrong"
                         : " the others': values with a ttl expire at the wrong time"));
  const std::set<Copy> refilling = refilling_copies(survey, false);
  // A split network explains why a start is not judged and why answers are missing.
  const bool is_split = network_groups(survey).size() > 1;
  for (const MemberSurvey& member : survey.members) {
    look_at("member " + std::to_string(member.member) + "'s kv-node", member.node(), &found);
    look_for_map(member, &found);
    if (!is_split && !is_declared_dead(survey, member.member))
      look_at_verdict(survey, member, &found);
    look_at_settings(survey, member, &found);
    look_at_purges(survey, member, &found);
    look_at_refills(survey, member, refilling, &found);
    if (!is_split) look_at_ways(survey, member, &found);
  }
  look_at_voters(survey, &found);
  for (const auto& [keyspace, use] : size_limit_uses(survey))
    if (!use.full.empty())
      found.push_back("keyspace " + keyspace + " has reached its size limit at member " +
                      listed(use.full) + ", so writes that add data are refused");
  if (auto overload = overload_text(survey)) found.push_back(std::move(*overload));
  return found;
}

}  // namespace kv
