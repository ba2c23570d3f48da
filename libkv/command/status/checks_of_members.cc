// The checks for members that are down, are behind, or differ from the others.
#include <algorithm>
#include <cstdlib>
#include <format>
#include <map>
#include <ranges>
#include <set>

#include "libkv/base/contains.h"
#include "libkv/cli/setting_text.h"
#include "libkv/command/status/checks.h"
#include "libkv/command/status/remedies.h"
#include "libkv/command/status/reported_map.h"

namespace kv {

namespace {

/// Returns the members whose refill waits for `source`. A refill ends once the copy is equal to
/// every other one, because a write may be on any of them alone.
std::vector<MemberNumber> refills_that_need(const ClusterSurvey& survey, MemberNumber source) {
  const std::set<Copy> refilling = refilling_copies(survey, false);
  if (refilling.empty() || is_heard(survey, source, "kv-node")) return {};
  std::set<MemberNumber> members;
  for (const Report& reported : elements_at(survey.ring, {"placements"})) {
    const Placement placement = table_of_report(reported);
    for (const auto& [member, id, partition] : refilling)
      if (id == placement.id && member != source && partition < placement.table.size() &&
          std::ranges::count(placement.table[partition].slots, source, &Slot::owner) > 0)
        members.insert(static_cast<MemberNumber>(member));
  }
  return {members.begin(), members.end()};
}

/// The leader's list is that of its last attempt, and the member may have returned since.
bool holds_up_purges(const ClusterSurvey& survey, MemberNumber member) {
  return surveyed(survey, member).node().start_judged != true &&
         std::ranges::any_of(survey.members, [member](const MemberSurvey& leader) {
           return contains(leader.repair().purges_wait_for, member);
         });
}

/// Moves need a kv-repair to fill copies, and to deliver the hints of a fallback that leaves a row.
bool holds_up_moves(const ClusterSurvey& survey, const MemberSurvey& member) {
  if (member.repair().answered) return false;
  if (member.node().filling > 0U) return true;
  if (member.node().hints.value_or(0) == 0) return false;
  for (const Report& placement : elements_at(survey.ring, {"placements"}))
    for (const PartitionRow& row : table_of_report(placement).table)
      if (contains(row.leaving, member.member)) return true;
  return false;
}

/// Each step of a change of N needs all members that hold the keyspace.
bool holds_up_change_of_n(const ClusterSurvey& survey, const MemberSurvey& member) {
  if (member.node().answered && member.repair().answered) return false;
  for (const Report& keyspace : elements_at(survey.ring, {"keyspaces"})) {
    if (!is_n_changing(keyspace)) continue;
    for (const Report& placement : elements_at(survey.ring, {"placements"}))
      if (number_at(placement, {"placement"}) == number_at(keyspace, {"placement"}))
        for (const PartitionRow& row : table_of_report(placement).table)
          if (std::ranges::count(row.slots, member.member, &Slot::owner) > 0) return true;
  }
  return false;
}

/// Adds what waits for the finding's members to its evidence. That makes it a trouble.
Finding with_held_up_work(const ClusterSurvey& survey, Finding finding) {
  std::set<MemberNumber> refilling;
  bool purges = false, moves = false, change_of_n = false;
  for (const MemberNumber member : finding.members) {
    for (const MemberNumber other : refills_that_need(survey, member)) refilling.insert(other);
    purges = purges || holds_up_purges(survey, member);
    moves = moves || holds_up_moves(survey, surveyed(survey, member));
    change_of_n = change_of_n || holds_up_change_of_n(survey, surveyed(survey, member));
  }
  finding.is_trouble = false;
  const auto add_if = [&finding](bool holds, const std::string& effect) {
    if (holds)
      finding.evidence.append(std::exchange(finding.is_trouble, true) ? ", and " : ", so ")
          .append(effect);
  };
  add_if(!refilling.empty(),
         members_text({refilling.begin(), refilling.end()}) + " cannot finish refilling");
  add_if(moves, "moves wait for it");
  add_if(change_of_n, "the change of N waits");
  add_if(purges, "deleted and expired keys are not purged");
  return finding;
}

/// The advice is to start all members that are away. Only then does it give one of them up.
std::string advice_for_absence(const ClusterSurvey& survey, const std::vector<MemberNumber>& away) {
  constexpr size_t kCommandsMax = 5;
  std::string advice;
  bool may_run = false;
  for (const MemberNumber number : away | std::views::take(kCommandsMax)) {
    const MemberSurvey& member = surveyed(survey, number);
    advice.append(advice.empty() ? "" : "; ").append(start_command(survey, member));
    // A host that refuses the connection is within reach. One that is silent may be cut off.
    may_run |= member.why_code != ErrorCode::connection_refused;
  }
  if (away.size() > kCommandsMax)
    advice += "; and the same for " + members_text({away.begin() + kCommandsMax, away.end()});
  const bool is_one = away.size() == 1;
  if (may_run)
    advice.append(is_one ? ", or, if it runs, " : ", or, if they run, ")
        .append(recipe("The network is split"));
  advice += is_one ? ", or, if it is lost, " : ", or, if they are lost, ";
  const std::vector<MemberNumber> voters = voters_of(survey);
  const auto absent =
      static_cast<size_t>(std::ranges::count_if(voters, [&survey](MemberNumber voter) {
        return !is_declared_dead(survey, voter) && is_away(survey, surveyed(survey, voter));
      }));
  // No member can be declared dead until the voters have a majority.
  return advice + (2 * (absent + barred_voters(survey).size()) < voters.size()
                       ? remedy_for_loss(survey, away.front())
                       : recipe("The voters have lost their majority"));
}

/// Returns a command that replaces the member's labels that kv.toml cannot hold, if it has any.
std::string command_for_invalid_labels(const ClusterSurvey& survey, const MemberSurvey& member) {
  for (const std::string name : {"dc", "rack", "host"}) {
    const std::string value = text_at(mapped_row(survey, member.member), {name});
    if (!value.empty() && !is_label_text(value))
      return std::format(
          "kv-member label {} {}", member.member,
          member.report().changed_labels.empty() ? name + "=NAME" : member.report().changed_labels);
  }
  return "";
}

/// Returns `3 s`, or `25 h`.
std::string length_text(int64_t microseconds) {
  const int64_t seconds = microseconds / 1'000'000;
  if (seconds < 120) return std::to_string(seconds) + " s";
  if (seconds < 7200) return std::to_string(seconds / 60) + " min";
  return std::to_string(seconds / 3600) + " h";
}

bool has_disputed_time(const MemberSurvey& member) {
  return member.view().time_is_disputed;
}

}  // namespace

void check_stopped_daemons(Inspection& in) {
  for (const MemberSurvey* member : in.living()) {
    const std::vector<const char*> stopped = stopped_daemons(in.survey, *member);
    if (stopped.empty() || is_away(in.survey, *member) ||
        (!member->status && in.has_named(member->member)))
      continue;
    std::string evidence = "there is no answer from " + members_text({member->member}) + "'s ";
    for (const char* daemon : stopped)
      evidence.append(daemon == stopped.front() ? "" : ", ").append(daemon);
    in.add(with_held_up_work(in.survey,
                             {{member->member}, evidence, "", start_command(in.survey, *member)}));
  }
}

void check_stopped_members(Inspection& in) {
  std::vector<MemberNumber> away;
  for (const MemberSurvey* member : in.living())
    if (is_away(in.survey, *member) && !in.has_named(member->member))
      away.push_back(member->member);
  if (away.empty()) return;
  in.add(with_held_up_work(
      in.survey, {away, members_text(away) + (away.size() == 1 ? " is away" : " are away"), "",
                  advice_for_absence(in.survey, away)}));
}

/// Reports the work that waits for members that have no finding as stopped ones.
void check_held_up_work(Inspection& in) {
  for (const MemberSurvey* member : in.living()) {
    if (in.has_named(member->member, check_stopped_daemons) ||
        in.has_named(member->member, check_stopped_members))
      continue;
    Finding finding = with_held_up_work(
        in.survey,
        {{member->member},
         members_text({member->member}) +
             (in.has_named(member->member) ? " cannot be used" : " does not serve yet")});
    if (finding.is_trouble) in.add(std::move(finding));
  }
}

void check_running_dead(Inspection& in) {
  for (const MemberSurvey& member : in.survey.members)
    if (member.status && is_declared_dead(in.survey, member.member))
      in.add({{member.member},
              members_text({member.member}) + " was declared dead, and runs",
              "it serves nothing, so stop it",
              daemon_command("stop", in.survey, member.member)});
}

void check_clones(Inspection& in) {
  const auto has_clone = [](const auto& daemon) { return daemon.second->has_clone; };
  for (const MemberSurvey* member : in.living())
    if (std::ranges::any_of(member->report().daemons(), has_clone))
      in.add(
          {{member->member},
           "two processes run as " + members_text({member->member}),
           "stop the one that is not at its address in the cluster map, which serves nothing and "
           "logs \"displaced\"",
           in.own_recipe()});
}

void check_old_releases(Inspection& in) {
  Release needed = kOldestServedRelease;
  for (const MemberSurvey* member : in.living())
    needed = std::max(needed, member->view().release_needed);
  for (const MemberSurvey* member : in.living()) {
    if (!is_too_old(in.survey, *member)) continue;
    const std::string fault = members_text({member->member}) + " runs " + too_old_text(needed);
    if (is_ignored(in.survey, member->member)) {
      in.add({{member->member},
              fault + ", so the others ignore it",
              "upgrade it, and restart its daemons",
              daemon_command("restart", in.survey, member->member)});
    } else {
      in.add({{member->member},
              fault,
              "upgrade the cluster to " + release_text(kOldestServedRelease) +
                  ".0 first, or stop all members",
              "see upgrading.md"});
    }
  }
}

void check_mixed_releases(Inspection& in) {
  std::map<std::string, std::vector<MemberNumber>> by_release;
  for (const MemberSurvey* member : in.living())
    if (const std::string release = release_seen(in.survey, *member); !release.empty())
      by_release[release].push_back(member->member);
  const auto is_downgrading = [](const MemberSurvey* each) { return each->view().is_downgrading; };
  if (std::ranges::any_of(in.living(), is_downgrading))
    return in.add(
        {{},
         "a downgrade has begun, so some features of " + release_text(kOwnRelease) + " are off",
         "finish it, or run kv-member downgrade cancel",
         "",
         Severity::notice,
         false});
  if (by_release.size() < 2) return;
  const auto& [oldest, members] = *by_release.begin();
  in.add({members,
          "release " + oldest + " runs on member " + listed(members) + ", and " +
              by_release.rbegin()->first + " on the others",
          "", "", Severity::notice, false});
}

void check_differing_settings(Inspection& in) {
  std::map<std::string, std::map<std::string, std::set<MemberNumber>>> by_name;
  for (const MemberSurvey* member : in.living())
    for (const auto& [daemon, report] : member->report().daemons())
      for (const auto& [name, value] : report->shared_settings)
        by_name[name][value].insert(member->member);
  for (const auto& [name, by_value] : by_name) {
    if (by_value.size() < 2) continue;
    const auto common =
        std::ranges::max_element(by_value, {}, [](const auto& each) { return each.second.size(); });
    Finding finding{{},
                    name + " differs",
                    "give all members the same, and restart those that you change",
                    in.own_recipe()};
    const char* separator = ": it is ";
    for (const auto& [value, members] : by_value) {
      finding.evidence.append(std::exchange(separator, ", and ")).append(value).append(" on ");
      finding.evidence += members_text({members.begin(), members.end()});
      if (value != common->first)
        finding.members.insert(finding.members.end(), members.begin(), members.end());
    }
    in.add(std::move(finding));
  }
}

/// kv-serve rewrites its settings at each start, and its default host follows the address.
void check_changed_labels(Inspection& in) {
  for (const MemberSurvey* member : in.living()) {
    const std::string name = members_text({member->member});
    std::string differences;
    for (const std::string& text : member->report().settings_differ)
      differences.append(differences.empty() ? ": " : "; ").append(text);
    if (differences.empty()) {
      // Its coordinator cannot be asked where the map says, or is older than the change.
      bool is_heard_of = false;
      for_each_view(in.survey, member->member, [&](MemberNumber, const SeenMember& row) {
        is_heard_of = is_heard_of || row.settings_differ;
      });
      if (is_heard_of)
        in.add({{member->member},
                name + "'s kv.toml has other endpoints, labels or weight than the cluster map, "
                       "which counts",
                "its kv-gossip logs which (settings_differ)"});
      continue;
    }
    std::string next = "set the cluster map's values in " + name +
                       (uses_kv_serve() ? "'s options" : "'s kv.toml") + ", then " +
                       daemon_command("restart", in.survey, member->member);
    if (const std::string& labels = member->report().changed_labels; !labels.empty()) {
      std::string relabel = "kv-member label " + std::to_string(member->member);
      relabel.append(" ").append(labels);
      if (uses_kv_serve()) std::swap(next, relabel);
      next.append(uses_kv_serve() ? ", or, if it has not moved, " : ", or, if it has moved, ");
      next += relabel;
    }
    if (std::string relabel = command_for_invalid_labels(in.survey, *member); !relabel.empty())
      next = std::move(relabel);
    in.add({{member->member}, name + differences + ", which counts", "", next});
  }
}

void check_disputed_time(Inspection& in) {
  std::vector<MemberNumber> members;
  for (const MemberSurvey* member : in.living()) {
    // The clock of a member that has just started may be about to end the dispute.
    if (member->view().cluster_time == 0U && !has_disputed_time(*member)) return;
    // A displaced member hears no clocks, and is reported for that.
    if (has_disputed_time(*member) && !member->gossip().displaced)
      members.push_back(member->member);
  }
  if (members.empty()) return;
  in.add(
      {members,
       "the time is disputed at " + members_text(members) +
           ", as no two clocks in reach agree: nothing expires there, and writes with a ttl, "
           "writes to lww keyspaces, requests for cp values with a ttl, and reads of values that "
           "may have expired fail",
       "start or reconnect another member, or correct the wrong clock", in.own_recipe()});
}

void check_wrong_clocks(Inspection& in) {
  std::vector<int64_t> clocks;
  for (const MemberSurvey& member : in.survey.members)
    if (const ReportedNumber time = member.view().wall_time)
      clocks.push_back(static_cast<int64_t>(*time));
  if (clocks.size() < 2) return;
  std::ranges::sort(clocks);
  const int64_t middle = clocks[(clocks.size() - 1) / 2];
  const bool is_outvoted = std::ranges::count_if(in.living(), [](const MemberSurvey* member) {
                             return member->gossip().answered;
                           }) >= 3;
  const char* effect = std::ranges::any_of(in.survey.members, has_disputed_time) ? ""
                       : is_outvoted ? ", and is outvoted: set it before a second one goes wrong"
                                     : ": values with a ttl expire at the wrong time";
  for (const MemberSurvey& member : in.survey.members) {
    const ReportedNumber time = member.view().wall_time;
    const int64_t apart = time ? static_cast<int64_t>(*time) - middle : 0;
    // The members were asked within `took`, which explains so much.
    if (std::abs(apart) <= microseconds_of(1s + in.survey.took)) continue;
    const std::string name = members_text({member.member});
    in.add({{member.member},
            name + "'s clock is " + length_text(std::abs(apart)) +
                (apart < 0 ? " behind" : " ahead of") + " the others'" + effect,
            "",
            on_its_host(in.survey, member.member) + "timedatectl, as the clock of " + name +
                " is wrong"});
  }
}

void check_paused_moves(Inspection& in) {
  if (flag_at(in.survey.ring, {"moves_paused"}))
    in.add({{}, "moves of partitions are paused", "kv-member resume", "kv-member resume"});
}

/// Hints and owed repairs may be the result of a short pause if they are recent, and no kv-node has
/// just started. While a member is down, they are its symptom.
void check_backlog(Inspection& in) {
  static constexpr uint64_t kRoutineSeconds = 15;
  const bool is_routine = std::ranges::all_of(in.survey.members, [](const MemberSurvey& member) {
    const NodeReport& node = member.node();
    return !member.status || (node.backlog_seconds.value_or(0) < kRoutineSeconds &&
                              node.uptime_seconds >= kRoutineSeconds);
  });
  std::vector<MemberNumber> members;
  for (const MemberSurvey* member : in.living()) {
    const NodeReport& node = member->node();
    if (node.refilling > 0U || (!is_routine && (node.hints > 0U || node.owed > 0U)))
      members.push_back(member->member);
  }
  if (members.empty() || in.has_found(check_stopped_members) || in.has_found(check_stopped_daemons))
    return;
  in.add({members, "hints, repairs or refills are left on " + members_text(members), "",
          "kv-wait --settled", Severity::degraded, false});
}

}  // namespace kv
