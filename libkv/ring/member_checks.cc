#include "libkv/ring/member_checks.h"

#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/ring/intact_replicas.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

IntactReplicas intact_without(const ClusterMap& map, const PartitionKey& key, MemberNumber member) {
  return {map, key, [member](MemberNumber each) { return each != member; }};
}

}  // namespace

std::set<PartitionKey> last_copies_at(const ClusterMap& map, MemberNumber member) {
  std::set<PartitionKey> partitions;
  for (const Placement& placement : map.placements) {
    if (!is_used(map, placement)) continue;
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const PartitionKey key{placement.id, id};
      const IntactReplicas with(map.row(key)->slots,
                                [member](MemberNumber each) { return each == member; });
      if (with.count() > 0 && intact_without(map, key, member).count() == 0) partitions.insert(key);
    }
  }
  return partitions;
}

std::string keyspaces_in(const ClusterMap& map, const std::set<PartitionKey>& partitions) {
  std::string names;
  for (const Keyspace& keyspace : map.keyspaces) {
    const auto first = partitions.lower_bound({keyspace.placement, 0});
    if (first != partitions.end() && first->placement == keyspace.placement)
      names += (names.empty() ? "" : ", ") + keyspace.name;
  }
  return names;
}

std::string partitions_of_keyspaces(const ClusterMap& map, const std::set<PartitionKey>& keys) {
  std::set<PartitionId> partitions;
  for (const PartitionKey& key : keys) partitions.insert(key.partition);
  return std::to_string(partitions.size()) + " partitions of keyspace " + keyspaces_in(map, keys);
}

Status check_given_up(const ClusterMap& map, MemberNumber member, std::set<PartitionKey> at_stake,
                      const std::set<PartitionKey>& given_up) {
  if (std::ranges::includes(given_up, at_stake)) return {};
  at_stake.insert(given_up.begin(), given_up.end());
  const std::string number = std::to_string(member);
  return fail(ErrorKind::invalid,
              "member " + number + " may have the last copy of some keys in " +
                  partitions_of_keyspaces(map, at_stake) +
                  ": start it again, wait with kv-wait --settled, and run kv-member remove " +
                  number + "; or give those keys up with --last-copies");
}

std::set<PartitionKey> puts_at_risk(const ClusterMap& map, MemberNumber member) {
  std::set<PartitionKey> partitions;
  for (const Keyspace& keyspace : map.keyspaces) {
    const Placement& placement = *map.placement(keyspace.placement);
    for (PartitionId id = 0; id < placement.table.size() && keyspace.w > 1; ++id) {
      const std::vector<Slot>& slots = placement.table[id].slots;
      const bool has_dead = std::ranges::any_of(
          slots, [&](const Slot& slot) { return map.is_dead(reader_of(slot)); });
      if (has_dead && std::ranges::count(slots, member, reader_of) > 0 &&
          is_write_quorum_lost(map, keyspace, intact_without(map, {placement.id, id}, member)))
        partitions.insert({placement.id, id});
    }
  }
  return partitions;
}

Result<ClusterMap> with_death_and_losses(const ClusterMap& map, MemberNumber member) {
  KV_ASSIGN(ClusterMap next, with_state(map, member, MemberState::dead));
  if (map.release < 8 || map.is_dead(member)) return next;
  std::set<PartitionKey> partitions;
  std::set<KeyspaceId> keyspaces;
  for (const PartitionKey& key : puts_at_risk(map, member))
    for (const Keyspace* keyspace :
         keyspaces_with_loss(map, key.placement, intact_without(map, key, member))) {
      partitions.insert(key);
      keyspaces.insert(keyspace->id);
    }
  record_losses(partitions, keyspaces, &next);
  return next;
}

Status check_as_planned(const ClusterMap& map, MemberNumber member, const DeadPlan& plan) {
  if (KV_PLANTED(check_before_the_question)) return {};
  KV_TRY(check_given_up(map, member, last_copies_at(map, member), plan.given_up));
  std::set<PartitionKey> more = puts_at_risk(map, member);
  std::erase_if(more, [&plan](const PartitionKey& key) { return plan.at_risk.contains(key); });
  if (!more.empty())
    return fail(
        ErrorKind::invalid,
        "another member is dead, too, and puts in " + keyspaces_in(map, more) +
            " may be stored only on dead members: run the command again to see the new plan");
  return check_voters_remain(map, member);
}

Status check_voters_remain(const ClusterMap& map, MemberNumber member) {
  // Such a change could be agreed only by the member's return, and would then give it up.
  const auto left = std::ranges::count_if(
      map.voters, [&](MemberNumber voter) { return voter != member && !map.is_dead(voter); });
  if (2 * static_cast<size_t>(left) > map.voters.size()) return {};
  return fail(ErrorKind::invalid, "without member " + std::to_string(member) +
                                      " no majority of the voters is left: start it again");
}

}  // namespace kv
