#include <algorithm>

#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/known_losses.h"
#include "libkv/command/status/obstacles.h"
#include "libkv/command/status/slow_members.h"

namespace kv {

namespace {

/// Returns the command that starts the daemons of a member that are down; empty if all run.
std::string start_command(const Report& row) {
  const std::string member = shown_at(row, {"member"});
  std::string units;
  for (const char* daemon : {"kv-gossip", "kv-node", "kv-coordinator", "kv-repair"})
    if (!flag_at(row, {"daemons", daemon})) units += std::string(" ") + daemon + "@" + member;
  if (units.empty()) return "";
  const std::string otherwise =
      flag_at(row, {"elsewhere"}) ? ", or kv-member endpoint if its address has changed" : "";
  if (is_throwaway()) return "kv-cluster start " + member + otherwise;
  return on_its_host(row) + "systemctl start" + units + otherwise;
}

}  // namespace

std::string next_command(const ClusterSurvey& survey, const Report& members) {
  const std::vector<Obstacle> found = obstacles(survey);
  const auto first_that = [&found](bool Obstacle::*is_so) {
    const auto first = std::ranges::find(found, true, is_so);
    return first != found.end() ? &*first : nullptr;
  };
  if (const Obstacle* hiding = first_that(&Obstacle::hides_members)) return hiding->next;
  uint64_t owed = 0;
  for (const Report& row : members.elements()) {
    if (text_at(row, {"state"}) == "dead") continue;  // It is off for good.
    if (const std::string start = start_command(row); !start.empty()) return start;
    const std::string member = shown_at(row, {"member"});
    if (flag_at(row, {"disk_is_full"}))
      return on_its_host(row) + "df -h, as the disk of member " + member +
             " is full; then recipe \"A disk is full\" in operations.md";
    owed += number_at(row, {"hints"}) + number_at(row, {"owed"}) + number_at(row, {"refilling"});
  }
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
  if (const Obstacle* urgent = first_that(&Obstacle::unsettles)) return urgent->next;
  for (const MemberSurvey& member : survey.members)
    if (member.status && flag_at(*member.status, {"node", "verdict_is_overdue"}) &&
        number_at(*member.status, {"epoch"}) != 0 &&
        text_at(row_of(member.member), {"state"}) != "dead")
      return "kv-member vouch " + std::to_string(member.member) +
             ", if the voters cannot judge its start";
  if (!known_losses(survey).empty()) return "kv-member accept-loss";
  if (const auto apart = clocks_apart(survey); !apart.empty())
    return on_its_host(row_of(apart[0].first)) + "timedatectl, as the clock of member " +
           std::to_string(apart[0].first) + " is wrong";
  // Until then nothing settles.
  if (flag_at(survey.ring, {"moves_paused"})) return "kv-member resume";
  if (!found.empty()) return found.front().next;
  if (!slow_members(survey).empty()) return "recipe \"A member is slow\" in operations.md";
  if (owed > 0) return "kv-wait --settled";
  for (const MemberSurvey& member : survey.members)
    if (member.status && !elements_at(*member.status, {"settings_differ"}).empty())
      return "set the cluster map's values in member " + std::to_string(member.member) +
             "'s kv.toml, then " + daemon_command("restart", row_of(member.member), {});
  return "";
}

}  // namespace kv
