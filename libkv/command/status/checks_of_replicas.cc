// The checks for keys that have too few replicas, and for changes of replicas that are under way.
#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/command/status/checks.h"
#include "libkv/command/status/known_losses.h"
#include "libkv/command/status/remedies.h"
#include "libkv/command/status/reported_map.h"
#include "libkv/ring/intact_replicas.h"
#include "libkv/ring/member_checks.h"
#include "libkv/ring/raise_copies.h"
#include "libkv/ring/ring_moves.h"
#include "libkv/ring/ring_report.h"
#include "libkv/ring/shortage.h"

namespace kv {

namespace {

/// Returns the finding for a change of the placement that needs all its replicas. The advice to
/// wait is given only if nothing is in the way; each obstacle has an earlier finding with its own
/// advice.
Finding finding_for_change(const Inspection& in, const ClusterMap& map, const Placement& placement,
                           std::string evidence, bool needs_fallbacks) {
  std::set<MemberNumber> holders, fallbacks;
  for (const PartitionRow& row : placement.table) {
    holders.insert_range(holders_of(row.slots));
    if (needs_fallbacks) fallbacks.insert_range(row.fallbacks);
  }
  std::vector<MemberNumber> down, full;
  for (const MemberSurvey* member : in.living()) {
    const MemberNumber number = member->member;
    const bool may_receive = placement.final_n() >= placement.n && placement.target_n != 0 &&
                             map.member(number)->state == MemberState::active;
    if (!holders.contains(number) && !fallbacks.contains(number) && !may_receive) continue;
    if (!member->node().answered || !member->repair().answered) down.push_back(number);
    if (holders.contains(number) && has_full_disk(in.survey, number) &&
        map.member(number)->state == MemberState::active)
      full.push_back(number);
  }
  const KnownLosses losses = known_losses(in.survey);
  const bool has_loss =
      losses.stops_requests &&
      std::ranges::contains(losses.partitions(), placement.id, &PartitionKey::placement);
  Finding finding{
      .evidence = std::move(evidence), .severity = Severity::notice, .is_trouble = false};
  const auto waits_for = [&finding](const std::string& obstacle, std::string cure) {
    finding.evidence += "; it waits for " + obstacle;
    finding.cure = std::move(cure);
  };
  if (!down.empty()) {
    waits_for(members_text(down), "start all daemons there");
  } else if (!full.empty()) {
    const std::string remedy = remedy_for_full_disk(in.survey, full.front());
    waits_for("free disk space on " + members_text(full),
              "free some space there" + (remedy.empty() ? "" : ", or run " + remedy));
    finding.members = full;
    finding.severity = Severity::degraded;
    finding.is_trouble = true;
  } else if (has_loss) {
    waits_for("the refills of a known loss", "kv-member accept-loss");
  } else if (map.moves_paused && (placement.target_n != 0 || moves_left(map).slots > 0)) {
    waits_for("the paused moves", "kv-member resume");
  } else if (placement.target_n != 0 && !shortage_text(map, placement).empty()) {
    waits_for("more hosts", "kv-member add");
  } else {
    finding.cure = "kv-wait --settled waits for that";
  }
  return finding;
}

}  // namespace

/// Before 0.8.0, the map did not record whether an admin had chosen the N of a cluster that began
/// with one member.
void check_unconfirmed_n(Inspection& in) {
  const ClusterMap map = unchecked_map_of_report(in.survey.ring);
  const Keyspace* keyspace = map.keyspace("default");
  const Placement* placement = keyspace != nullptr ? map.placement(keyspace->placement) : nullptr;
  if (placement == nullptr || placement->n_origin != NOrigin::unknown || map.release < 8) return;
  const size_t hosts = count_hosts(map.active_members());
  if (placement->final_n() > 1 || hosts < 2 || !final_placement(*placement).counts.empty()) return;
  const auto n = static_cast<uint8_t>(std::min<size_t>(hosts, kDefaultN));
  in.add({.evidence = "keyspace " + keyspaces_in(map, {{placement->id, 0}}) +
                      " keeps each key on one disk, although there are " + std::to_string(hosts) +
                      " hosts",
          .next = alter_command_text("default", n, {}) + ", or, if one replica is enough, " +
                  alter_command_text("default", 1, {})});
}

/// Reports the missing replicas that no earlier finding explains.
void check_missing_replicas(Inspection& in) {
  if (KV_PLANTED(overlook_missing_replicas)) return;
  MissingReplicas missing = missing_replicas(in.survey);
  // The other replicas of these partitions wait for the cure of that finding.
  std::set<PartitionKey> explained;
  for (const auto& [member, lacking] : missing)
    if (is_declared_dead(in.survey, member) ? in.has_found(check_shortages) : in.has_blamed(member))
      explained.insert_range(lacking);
  std::vector<MemberNumber> members;
  std::set<PartitionKey> partitions;
  bool are_all_dead = true;
  for (auto& [member, lacking] : missing) {
    if (std::ranges::includes(explained, lacking)) continue;
    are_all_dead &= is_declared_dead(in.survey, member);
    members.push_back(member);
    partitions.merge(lacking);
  }
  if (members.empty()) return;
  in.add({.members = members,
          .evidence = partitions_of_keyspaces(unchecked_map_of_report(in.survey.ring), partitions) +
                      " have fewer than N intact replicas, until those of " +
                      members_text(members) +
                      (are_all_dead ? " are rebuilt from the others" : " count again"),
          .next = "kv-wait --settled",
          .is_trouble = false});
}

void check_changes_of_n(Inspection& in) {
  const std::optional<ClusterMap> map = map_of_report(in.survey.ring);
  if (!map) return;
  for (const Placement& placement : map->placements) {
    const auto keyspace = std::ranges::find(map->keyspaces, placement.id, &Keyspace::placement);
    if (placement.target_n == 0 || keyspace == map->keyspaces.end()) continue;
    Finding finding =
        finding_for_change(in, *map, placement, change_of_n_text(*map, placement), false);
    if (placement.target_n != placement.n)
      finding.cure +=
          ", or cancel the remaining steps with " +
          alter_command_text(keyspace->name, placement.n,
                             placement.target_counts.empty() ? placement.target_counts
                                                             : present_counts(*map, placement));
    in.add(std::move(finding));
  }
}

void check_pending_quorums(Inspection& in) {
  const std::optional<ClusterMap> map = map_of_report(in.survey.ring);
  if (!map) return;
  for (const Keyspace& keyspace : map->keyspaces)
    if (keyspace.pending)
      in.add(finding_for_change(in, *map, *map->placement(keyspace.placement),
                                pending_quorums_text(keyspace), keyspace.awaits_hints()));
}

}  // namespace kv
