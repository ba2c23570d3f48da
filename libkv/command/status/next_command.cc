#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/cluster_traffic.h"
#include "libkv/command/status/impairments.h"
#include "libkv/command/status/known_losses.h"
#include "libkv/command/status/obstacles.h"
#include "libkv/command/status/remedies.h"
#include "libkv/command/status/space.h"
#include "libkv/ring/member_settings.h"

namespace kv {

namespace {

MemberNumber number_of(const Report& row) {
  return static_cast<MemberNumber>(number_at(row, {"member"}));
}

/// Returns the command that starts the daemons of a member that are down; empty if all run.
std::string start_command(const Report& row) {
  const std::string member = shown_at(row, {"member"});
  std::string units;
  for (const char* daemon : {"kv-gossip", "kv-node", "kv-coordinator", "kv-repair"})
    if (!flag_at(row, {"daemons", daemon})) units += std::string(" ") + daemon + "@" + member;
  if (units.empty()) return "";
  std::string otherwise =
      flag_at(row, {"elsewhere"}) ? ", or kv-member endpoint if its address has changed" : "";
  // A daemon that has run out of descriptors accepts no connection.
  if (!otherwise.empty() && text_at(row, {"why"}).ends_with("no answer in time"))
    otherwise += ", or, if it runs, " + recipe("A member has too many connections");
  if (is_throwaway() || uses_kv_serve()) return daemon_command("start", row, {}) + otherwise;
  return on_its_host(row) + "systemctl start" + units + otherwise;
}

/// Returns true if the member does not answer, and nobody hears it.
bool is_away(const Report& row) {
  return !flag_at(row, {"answers"}) && number_at(row, {"seen", "alive"}) == 0;
}

/// A host that refuses the connection is within reach. One that is silent may be cut off.
bool may_be_cut_off(const Report& row) {
  const std::string why = text_at(row, {"why"});
  return !why.ends_with("Connection refused") && !why.ends_with("No such file or directory");
}

/// `away` has the rows of the members that are away. The advice is for the first of them.
std::string advice_for_absence(const ClusterSurvey& survey,
                               const std::vector<const Report*>& away) {
  const Report& first = *away.front();
  const auto bring_back = [](const Report& row) {
    const std::string if_cut_off = ", or, if it runs, " + recipe("The network is split");
    return start_command(row) + (may_be_cut_off(row) ? if_cut_off : "") + ", or, if it is lost, ";
  };
  std::string advice = bring_back(first);
  const auto& voters = elements_at(survey.ring, {"voters"});
  const auto votes = [&voters](const Report* row) {
    return contains(voters, Report(number_of(*row)));
  };
  const auto absent = static_cast<size_t>(std::ranges::count_if(away, votes));
  if (2 * (absent + barred_voters(survey).size()) < voters.size())
    return advice + remedy_for_loss(survey, number_of(first));
  // No member can be declared dead until the voters have a majority.
  for (const Report* row : away)
    if (row != &first && votes(row)) advice += bring_back(*row);
  return advice + recipe("The voters have lost their majority");
}

std::string advice_for_full_disk(const ClusterSurvey& survey, const Report& row) {
  const std::string remedy = remedy_for_full_disk(survey, number_of(row));
  const std::string member = shown_at(row, {"member"});
  const std::string check =
      surveyed(survey, number_of(row)).node().disk_is_full
          ? "df -h, as the disk of member " + member + " is full"
          : "df -h, df -i and quota, as the writes of member " + member + " find no disk space";
  return on_its_host(row) + check + "; then " + recipe("A disk is full") +
         (remedy.empty() ? "" : ", or, if no space can be freed, " + remedy);
}

std::string advice_for(const Impairment& impairment) {
  return recipe(kImpairmentCauses[static_cast<size_t>(impairment.cause)].recipe);
}

/// kv-serve rewrites its settings at each start, and its default host follows the address.
std::string advice_for_settings(const MemberSurvey& member, const Report& row) {
  const std::string number = std::to_string(member.member);
  std::string restore = "set the cluster map's values in member " + number +
                        (uses_kv_serve() ? "'s options" : "'s kv.toml") + ", then " +
                        daemon_command("restart", row, {});
  const std::string labels = changed_labels(member.report().settings_differ);
  if (labels.empty()) return restore;
  const std::string relabel = "kv-member label " + number + " " + labels;
  return uses_kv_serve() ? relabel + ", or, if it has not moved, " + restore
                         : restore + ", or, if it has moved, " + relabel;
}

bool has_failed_vote_store(const MemberSurvey& member) {
  return member.gossip().store_failed;
}

bool majority_of_voters_runs(const ClusterSurvey& survey) {
  const auto running = std::ranges::count_if(survey.members, [](const MemberSurvey& member) {
    return member.gossip().voter.value_or(false);
  });
  return 2 * static_cast<size_t>(running) > elements_at(survey.ring, {"voters"}).size();
}

/// Returns true if a kv-node has failed to drop damaged blocks, so that accepting their loss would
/// not help.
bool cannot_drop_lost_blocks(const ClusterSurvey& survey, const KnownLosses& losses) {
  for (const MemberSurvey& member : survey.members)
    for (const PartitionKey& key : member.node().copies_not_mended)
      if (losses.blocks.contains(key)) return true;
  return false;
}

/// Returns true if all hints and owed repairs may be the result of a short pause: they are recent,
/// and no kv-node has just started.
bool is_backlog_routine(const ClusterSurvey& survey) {
  static constexpr uint64_t kRoutineSeconds = 15;
  return std::ranges::all_of(survey.members, [](const MemberSurvey& member) {
    const NodeReport& node = member.node();
    return !member.status || (node.backlog_seconds.value_or(0) < kRoutineSeconds &&
                              node.uptime_seconds >= kRoutineSeconds);
  });
}

}  // namespace

std::string next_command(const ClusterSurvey& survey, const Report& members) {
  const std::vector<Obstacle> found = obstacles(survey);
  const auto first_that = [&found](bool Obstacle::*is_so) {
    const auto first = std::ranges::find(found, true, is_so);
    return first != found.end() ? &*first : nullptr;
  };
  const std::vector<Impairment> impaired = impairments(survey);
  // Such a member must not be taken for one that is stopped. But if another one is, starting that
  // is the quicker cure.
  const auto is_stopped = [](const Report& row) {
    return is_away(row) && !may_be_cut_off(row) && text_at(row, {"state"}) != "dead";
  };
  for (const Impairment& each : impaired) {
    if (!is_elsewhere(survey, surveyed(survey, each.member))) continue;
    const auto stopped = std::ranges::find_if(members.elements(), is_stopped);
    if (stopped == members.elements().end()) return advice_for(each);
    return start_command(*stopped) + ", or, if it is lost, " + advice_for(each);
  }
  if (const Obstacle* hiding = first_that(&Obstacle::hides_members)) return hiding->next;
  const Obstacle* urgent = first_that(&Obstacle::unsettles);
  bool has_backlog = false, is_refilling = false;
  std::vector<const Report*> away, full;
  for (const Report& row : members.elements()) {
    if (text_at(row, {"state"}) == "dead") continue;  // It is off for good.
    if (is_away(row)) {
      away.push_back(&row);
    } else if (const std::string start = start_command(row); !start.empty()) {
      return start;
    }
    if (has_full_disk(survey, number_of(row))) full.push_back(&row);
    const NodeReport& node = surveyed(survey, number_of(row)).node();
    has_backlog = has_backlog || node.hints > 0U || node.owed > 0U;
    is_refilling = is_refilling || node.refilling > 0U;
  }
  // To declare a member dead, the voters must be able to store their votes.
  if (!away.empty())
    return urgent != nullptr && std::ranges::any_of(survey.members, has_failed_vote_store)
               ? urgent->next
               : advice_for_absence(survey, away);
  for (const Report* row : full)
    if (text_at(*row, {"state"}) != "leaving") return advice_for_full_disk(survey, *row);
  const auto row_of = [&members](MemberNumber member) -> const Report& {
    const auto& rows = members.elements();
    return *std::find_if(rows.begin(), rows.end(), [member](const Report& row) {
      return number_at(row, {"member"}) == member;
    });
  };
  for (const MemberSurvey& member : survey.members) {
    if (!has_nobody_to_ask(member)) continue;
    return "set gossip.seeds in member " + std::to_string(member.member) + "'s kv.toml, then " +
           daemon_command("restart", row_of(member.member), {"kv-gossip"});
  }
  // Without the voters, nothing else can be changed.
  if (urgent != nullptr) return urgent->next;
  const bool voters_run = majority_of_voters_runs(survey);
  for (const MemberSurvey& member : survey.members)
    if (member.node().verdict_is_overdue && member.report().epoch != 0U &&
        text_at(row_of(member.member), {"state"}) != "dead")
      return voters_run ? "kv-wait --settled"
                        : "kv-member vouch " + std::to_string(member.member) +
                              ", if the voters cannot judge its start";
  // Even a member that leaves must finish its refill, and accept-loss would wait for that.
  for (const Report* row : full)
    if (surveyed(survey, number_of(*row)).node().refilling > 0U)
      return advice_for_full_disk(survey, *row);
  if (const KnownLosses losses = known_losses(survey); !losses.empty())
    return cannot_drop_lost_blocks(survey, losses) ? recipe("Data is corrupt")
                                                   : "kv-member accept-loss";
  if (const auto apart = clocks_apart(survey); !apart.empty())
    return on_its_host(row_of(apart[0].first)) + "timedatectl, as the clock of member " +
           std::to_string(apart[0].first) + " is wrong";
  // Until then nothing settles.
  if (flag_at(survey.ring, {"moves_paused"})) return "kv-member resume";
  if (!found.empty()) return found.front().next;
  // A member that leaves may need no free space, so its disk must not hide the advice above.
  if (!full.empty()) return advice_for_full_disk(survey, *full.front());
  for (const auto& [keyspace, use] : size_limit_uses(survey))
    if (!use.full.empty())
      return "kv-keyspace show " + keyspace + ", and " +
             recipe("A keyspace reaches its size limit");
  if (overload_text(survey))
    return "kv-top --clients, kv-top --keys, and " + recipe("The cluster is overloaded");
  if (!impaired.empty()) return advice_for(impaired.front());
  if (is_refilling || (has_backlog && !is_backlog_routine(survey))) return "kv-wait --settled";
  for (const MemberSurvey& member : survey.members)
    if (!member.report().settings_differ.empty())
      return advice_for_settings(member, row_of(member.member));
  return "";
}

}  // namespace kv
