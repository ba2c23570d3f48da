#include "libkv/repair/machines/purge_choice.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

std::optional<PurgeObstacle::Kind> obstacle_at(const PurgeFacts& facts, MemberNumber member,
                                               const PartitionKey& partition) {
  using enum PurgeObstacle::Kind;
  const auto status = facts.statuses.find(member);
  if (status == facts.statuses.end())
    return KV_PLANTED(purge_without_the_absent) ? std::nullopt : std::optional(away);
  const auto earlier = facts.earlier.find(member);
  const auto is_behind = [&partition](const auto& each) {
    return contains(each->second.behind, partition);
  };
  if (earlier == facts.earlier.end() || !is_behind(status) || !is_behind(earlier) ||
      KV_PLANTED(purge_undrained))
    return std::nullopt;
  return contains(status->second.lagging, partition) ? refilling : hints;
}

/// Selects the keyspaces for a purge that is not of all.
void select_keyspaces(const ClusterMap& map, const msg::DeadRecords& due, PurgeChoice* choice) {
  for (const KeyspaceId id : due.keyspaces) {
    const Keyspace* keyspace = map.keyspace(id);
    if (keyspace == nullptr) continue;
    const bool is_purged =
        choice->scope == PurgeScope::cp &&
        (keyspace->kind == KeyspaceKind::cp || KV_PLANTED(purge_ap_without_fallbacks));
    if (!is_purged && !contains(due.expired, id)) continue;
    choice->keyspaces.push_back(id);
    if (!is_purged) choice->expired_only.push_back(id);
  }
}

}  // namespace

const char* to_string(PurgeObstacle::Kind kind) {
  constexpr const char* kNames[] = {"away", "hints", "refilling", "voters", "full", "silent"};
  return kNames[static_cast<size_t>(kind)];
}

std::vector<MemberNumber> members_of(const PartitionRow& row) {
  std::vector<MemberNumber> members = holders_of(row.slots);
  members.insert(members.end(), row.fallbacks.begin(), row.fallbacks.end());
  members.insert(members.end(), row.leaving.begin(), row.leaving.end());
  return members;
}

std::optional<PurgeChoice> choose_purge(const PurgeFacts& facts, const msg::DeadRecords& due,
                                        std::set<PurgeObstacle>* obstacles) {
  const PartitionRow& row = *facts.map.row(due.partition);
  PurgeChoice choice;
  choice.listers = holders_of(row.slots);
  for (const MemberNumber member : members_of(row)) {
    const auto kind = obstacle_at(facts, member, due.partition);
    if (!kind) continue;
    obstacles->insert({*kind, member});
    const bool lacks_replica =
        kind != PurgeObstacle::Kind::hints && std::erase(choice.listers, member) > 0;
    choice.scope = std::min(choice.scope, lacks_replica ? PurgeScope::values : PurgeScope::cp);
  }
  if (choice.scope == PurgeScope::all) {
    if (!due.is_whole_due) choice.keyspaces = due.keyspaces;
    return choice;
  }
  const auto owners = static_cast<size_t>(std::ranges::count_if(
      row.slots, [&choice](const Slot& slot) { return contains(choice.listers, slot.owner); }));
  if (owners <= row.slots.size() / 2) return std::nullopt;
  select_keyspaces(facts.map, due, &choice);
  return choice.keyspaces.empty() ? std::nullopt : std::optional(choice);
}

PurgeShare PurgeShare::of(const View& view, MemberNumber self, size_t members_per_leader) {
  constexpr size_t kLeadersMax = 8;
  if (!view.map) return {};
  const size_t wanted =
      std::clamp<size_t>(view.map->members.size() / members_per_leader, 1, kLeadersMax);
  std::vector<MemberNumber> leaders;
  for (const MemberInfo& member : view.map->members)
    if (leaders.size() < wanted && member.state != MemberState::dead &&
        view.is_up(member.number, DaemonKind::repair))
      leaders.push_back(member.number);
  const auto own = std::ranges::find(leaders, self);
  if (own == leaders.end()) return {};
  return {static_cast<size_t>(own - leaders.begin()), leaders.size()};
}

}  // namespace kv
