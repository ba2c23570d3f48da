#include <algorithm>
#include <cstdlib>

#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/known_losses.h"

namespace kv {

namespace {

/// True if `kv-cluster env` has set up this shell: its cluster is a throwaway one.
bool is_throwaway() {
  return std::getenv("KV_CLUSTER_DIR") != nullptr;
}

std::string on_its_host(const Report& row) {
  const std::string host = text_at(row, {"host"});
  return host.empty() ? "" : "on " + host + ": ";
}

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

/// Returns true if a member is dead, and too few others are left for as many copies.
bool lacks_members(const Report& ring, const Report& members) {
  uint64_t active = 0, dead = 0, copies = 0;
  for (const Report& row : members.elements()) {
    active += text_at(row, {"state"}) == "active" ? 1 : 0;
    dead += text_at(row, {"state"}) == "dead" ? 1 : 0;
  }
  for (const Report& placement : elements_at(ring, {"placements"}))
    copies = std::max(copies, number_at(placement, {"n"}));
  return dead > 0 && active < copies;
}

}  // namespace

std::string next_command(const ClusterSurvey& survey, const Report& members) {
  uint64_t owed = 0;
  for (const Report& row : members.elements()) {
    if (text_at(row, {"state"}) == "dead") continue;  // It is off for good.
    if (const std::string start = start_command(row); !start.empty()) return start;
    const std::string member = shown_at(row, {"member"});
    if (flag_at(row, {"disk_is_full"}))
      return on_its_host(row) + "df -h, as the disk of member " + member + " is full";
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
    const std::string number = std::to_string(member.member);
    return "set gossip.seeds in member " + number + "'s kv.toml, then " +
           (is_throwaway()
                ? "kv-cluster restart " + number + " kv-gossip"
                : on_its_host(row_of(member.member)) + "systemctl restart kv-gossip@" + number);
  }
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
  if (lacks_members(survey.ring, members))
    return is_throwaway() ? "kv-cluster add" : "kv-member add, as copies have no member to go to";
  return owed > 0 ? "kv-wait --settled" : "";
}

}  // namespace kv
