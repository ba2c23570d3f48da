#include "libkv/command/status/remedies.h"

#include <algorithm>
#include <cstdlib>
#include <format>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/known_losses.h"
#include "libkv/command/status/reported_map.h"
#include "libkv/ring/full_replicas.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/member_checks.h"
#include "libkv/ring/raise_copies.h"
#include "libkv/ring/shortage.h"

namespace kv {

namespace {

/// Returns true if `kv-cluster env` has set up this shell.
bool is_throwaway() {
  return std::getenv("KV_CLUSTER_DIR") != nullptr;
}

bool has_lost_vote(const ClusterSurvey& survey, const GossipReport& gossip) {
  // With an older map it may not have heard yet that it is a voter. Without any map, it has lost
  // its directory.
  return gossip.voter == false && !gossip.store_failed && !gossip.displaced &&
         (gossip.epoch == 0U || gossip.epoch == number_at(survey.ring, {"epoch"}));
}

/// A member that has been silent for less may only be rebooting.
constexpr uint64_t kRebootSeconds = 300;

bool may_be_rebooting(const ClusterSurvey& survey, MemberNumber member) {
  uint64_t seconds = 0;
  for_each_view(survey, member, [&seconds](MemberNumber, const SeenMember& row) {
    seconds = std::max(seconds, row.silent_seconds);
  });
  return seconds < kRebootSeconds;
}

size_t count_missing_hosts(const ClusterMap& map) {
  size_t hosts = 0;
  for (const Placement& placement : map.placements) {
    if (!is_used(map, placement)) continue;
    for (const Shortage& shortage : shortages(final_placement(placement), map.active_members()))
      hosts += shortage.hosts;
  }
  return hosts;
}

std::string find_spare_member(const ClusterSurvey& survey, const ClusterMap& map) {
  const size_t missing = count_missing_hosts(map);
  // A member that stands by comes first, because nobody has asked for it to go.
  for (const MemberState state : {MemberState::standby, MemberState::leaving, MemberState::active})
    for (const MemberInfo& member : map.members) {
      const bool is_active = state == MemberState::active;
      if (member.state != state || (is_active && member.weight > 0) ||
          has_full_disk(survey, member.number))
        continue;
      const Result<ClusterMap> next = is_active
                                          ? with_weight(map, member.number, 1)
                                          : with_state(map, member.number, MemberState::active);
      if (!next || count_missing_hosts(*next) >= missing || !check_no_shorter(map, *next)) continue;
      const std::string number = std::to_string(member.number);
      if (is_active) return "kv-member weight " + number + "=1";
      return (state == MemberState::leaving ? "kv-member undo " : "kv-member active ") + number;
    }
  return "";
}

/// Returns true if the active members of `map` report free space for the data of `member`.
bool can_take_data_of(const ClusterSurvey& survey, const ClusterMap& map, MemberNumber member) {
  uint64_t free = 0;
  for (const MemberInfo& other : map.active_members())
    free += surveyed(survey, other.number).node().disk_free_bytes.value_or(0);
  const ReportedNumber needed = surveyed(survey, member).node().disk_bytes;
  return needed && free >= *needed;
}

}  // namespace

std::string recipe(const char* name) {
  return std::string("recipe \"") + name + "\" in troubleshooting.md";
}

bool uses_kv_serve() {
  const char* settings = std::getenv("KV_CONFIG");
  return settings != nullptr && std::string_view(settings).ends_with("kv-serve.toml");
}

std::string on_its_host(const ClusterSurvey& survey, MemberNumber member) {
  const std::string host = text_at(mapped_row(survey, member), {"host"});
  return host.empty() ? "" : "on " + host + ": ";
}

std::string daemon_command(const char* verb, const ClusterSurvey& survey, MemberNumber member,
                           const std::vector<const char*>& daemons) {
  const std::string number = std::to_string(member);
  if (is_throwaway())
    return std::string("kv-cluster ") + verb + " " + number +
           (daemons.size() == 1 ? std::string(" ") + daemons[0] : "");
  if (uses_kv_serve())
    return on_its_host(survey, member) + verb + " the kv-serve or container of member " + number;
  std::string command = on_its_host(survey, member) + "systemctl " + verb;
  for (const char* daemon : daemons) command.append(" ").append(daemon).append("@").append(number);
  return daemons.empty() ? command + " 'kv-*@" + number + "'" : command;
}

std::string start_command(const ClusterSurvey& survey, const MemberSurvey& member) {
  std::string command =
      daemon_command("start", survey, member.member,
                     is_throwaway() ? std::vector<const char*>() : stopped_daemons(survey, member));
  if (!is_elsewhere(survey, member)) return command;
  command += ", or kv-member endpoint if its address has changed";
  // A daemon that has run out of descriptors accepts no connection.
  if (member.why_code == ErrorCode::timed_out)
    command += ", or, if it runs, " + recipe("A member has too many connections");
  return command;
}

bool has_full_disk(const ClusterSurvey& survey, MemberNumber member) {
  const NodeReport& node = surveyed(survey, member).node();
  // A log that has failed needs a restart, which is a finding of its own.
  return node.disk_is_full || (node.storage_lacks_space && !node.log_failed);
}

FullMembers full_members(const ClusterSurvey& survey) {
  FullMembers full;
  for (const MemberSurvey& member : survey.members)
    if (has_full_disk(survey, member.member) && !is_declared_dead(survey, member.member))
      full.insert(member.member);
  return full;
}

std::vector<MemberNumber> barred_voters(const ClusterSurvey& survey) {
  std::vector<MemberNumber> barred;
  for (const MemberNumber number : voters_of(survey)) {
    if (is_declared_dead(survey, number) ||
        has_lost_vote(survey, surveyed(survey, number).gossip()))
      barred.push_back(number);
  }
  return barred;
}

std::set<PartitionKey> partitions_at_stake(const ClusterSurvey& survey, const ClusterMap& map,
                                           MemberNumber member) {
  std::set<PartitionKey> keys = last_copies_at(map, member);
  for (const auto& [other, placement, partition] : refilling_copies(survey, true)) {
    const PartitionKey key{static_cast<PlacementId>(placement),
                           static_cast<PartitionId>(partition)};
    const PartitionRow* row = map.row(key);
    if (other != member && !map.is_dead(static_cast<MemberNumber>(other)) && row != nullptr &&
        std::ranges::count(row->slots, member, &Slot::owner) > 0)
      keys.insert(key);
  }
  return keys;
}

std::string remedy_for_loss(const ClusterSurvey& survey, MemberNumber member) {
  const std::string dead = "kv-member dead " + std::to_string(member);
  if (KV_PLANTED(advise_without_trying)) return dead;
  const auto& voters = elements_at(survey.ring, {"voters"});
  const size_t lost = barred_voters(survey).size() + (contains(voters, Report(member)) ? 1 : 0);
  if (2 * lost >= voters.size()) return recipe("The voters have lost their majority");
  if (may_be_rebooting(survey, member)) return recipe("A member is down");
  const std::optional<ClusterMap> map = map_of_report(survey.ring);
  return map && !partitions_at_stake(survey, *map, member).empty() ? dead + " --last-copies" : dead;
}

std::string remedy_for_full_disk(const ClusterSurvey& survey, MemberNumber member) {
  const std::optional<ClusterMap> map = map_of_report(survey.ring);
  const MemberInfo* info = map ? map->member(member) : nullptr;
  if (info == nullptr || info->state == MemberState::dead) return "";
  // Each remedy below changes the cluster map.
  const size_t barred = barred_voters(survey).size();
  if (barred > 0 && 2 * barred >= elements_at(survey.ring, {"voters"}).size())
    return recipe("The voters have lost their majority");
  // The data must not move to another full disk.
  ClusterMap next = *map;
  for (MemberInfo& other : next.members)
    if (other.state != MemberState::dead && has_full_disk(survey, other.number))
      other.state = MemberState::leaving;
  if (info->state == MemberState::leaving) {
    // It cannot hand over replicas before it has stored the verdict on its start, or has repaired
    // their damage. A consent to its loss takes effect only after its refill. All this needs space.
    const KnownLosses losses = known_losses(survey);
    const auto is_own = [member](const Copy& copy) { return std::get<0>(copy) == member; };
    const NodeReport& node = surveyed(survey, member).node();
    if (node.start_judged == false || node.trees_unreadable > 0U ||
        (losses.stops_requests && std::ranges::any_of(losses.lacking, is_own)))
      return std::format("stop member {} for good, and follow {}", member,
                         recipe("Replace a dead machine"));
    if (count_missing_hosts(*map) > 0 || !lacks_relief(*map, member, full_members(survey)))
      return "";
  } else if (KV_PLANTED(advise_without_trying) ||
             (count_missing_hosts(next) == 0 && check_no_shorter(*map, next) &&
              can_take_data_of(survey, next, member))) {
    return "kv-member remove " + std::to_string(member);
  }
  const std::string spare = find_spare_member(survey, next);
  if (!spare.empty()) return spare;
  for (const Placement& placement : next.placements)
    for (const Shortage& shortage : shortages(final_placement(placement), next.active_members()))
      if (is_used(next, placement) && !shortage.dc.empty())
        return remedy_by_new_member() + ", with a host in data centre " + shortage.dc;
  return remedy_by_new_member();
}

std::string remedy_by_spare_member(const ClusterSurvey& survey) {
  const std::optional<ClusterMap> map = map_of_report(survey.ring);
  return map ? find_spare_member(survey, *map) : "";
}

std::string remedy_by_new_member() {
  return is_throwaway() ? "kv-cluster add" : "kv-member add";
}

std::string remedy_by_fewer_replicas(const ClusterSurvey& survey, const std::string& keyspace) {
  const std::optional<ClusterMap> map = map_of_report(survey.ring);
  if (!map || map->keyspace(keyspace) == nullptr) return "";
  Placement wanted = final_placement(*map->placement(map->keyspace(keyspace)->placement));
  const bool is_by_dc = !wanted.counts.empty();
  for (const Shortage& shortage : shortages(wanted, map->active_members())) {
    wanted.n = static_cast<uint8_t>(wanted.n - shortage.hosts);
    for (DataCentreCount& count : wanted.counts)
      if (count.dc == shortage.dc)
        count.copies = static_cast<uint8_t>(count.copies - shortage.hosts);
  }
  std::erase_if(wanted.counts, [](const DataCentreCount& count) { return count.copies == 0; });
  // A change that was under way may have left replicas elsewhere, which need not be given up.
  Placement living = *map->placement(wanted.id);
  living.counts.clear();
  for (PartitionRow& row : living.table)
    std::erase_if(row.slots, [&map](const Slot& slot) {
      return map->member(slot.owner)->state != MemberState::active;
    });
  std::ranges::stable_sort(living.table, std::greater(),
                           [](const PartitionRow& row) { return row.slots.size(); });
  if (is_by_dc && !living.grows && living.table.front().slots.size() > wanted.n) {
    wanted.counts = present_counts(*map, living);
    wanted.n = static_cast<uint8_t>(living.table.front().slots.size());
  }
  const auto next = with_changed_keyspace(*map, keyspace, {.n = wanted.n, .counts = wanted.counts});
  const bool is_refused =
      !next ||
      !full_members_needed(*next, *next->placement(wanted.id), full_members(survey)).empty();
  if (is_refused && !KV_PLANTED(advise_without_trying)) return "";
  return alter_command_text(keyspace, wanted.n, wanted.counts);
}

std::string alter_command_text(const std::string& keyspace, uint8_t n,
                               const std::vector<DataCentreCount>& counts) {
  return "kv-keyspace alter " + keyspace +
         (counts.empty() ? " --n " + std::to_string(n) : " --placement " + counts_text(counts));
}

}  // namespace kv
