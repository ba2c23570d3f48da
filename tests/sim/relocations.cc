#include "tests/sim/relocations.h"

#include <algorithm>

#include "libkv/command/admin/member_change.h"
#include "libkv/ring/raise_copies.h"
#include "libkv/ring/shortage.h"

namespace kv {

namespace {

/// Returns the number of active members in each data centre that has any.
std::map<std::string, uint8_t> active_by_dc(const ClusterMap& map) {
  std::map<std::string, uint8_t> members;
  for (const MemberInfo& member : map.active_members()) ++members[member.labels.dc];
  return members;
}

std::vector<DataCentreCount> final_counts(const ClusterMap& map, const Keyspace& keyspace) {
  return final_placement(*map.placement(keyspace.placement)).counts;
}

}  // namespace

Relocations::Relocations(SimCluster& cluster, uint8_t copies_min, uint64_t seed)
    : cluster_(cluster), copies_min_(copies_min), random_(seed) {
  choose_goal(cluster.map());
  act();
}

std::string Relocations::shape() const {
  return std::to_string(added_) + " centres added, " + std::to_string(retired_) + " retired, " +
         std::to_string(lowered_) + " steps of lowering";
}

void Relocations::act() {
  cluster_.scheduler().after(100ms + 1ms * static_cast<int>(random_.below(900)), [this] { act(); });
  const MapPointer map = cluster_.newest_map();
  if (map == nullptr) return;
  for (const Placement& placement : map->placements)
    lowered_ += std::max(0, std::exchange(last_n_[placement.id], placement.n) - placement.n);
  const MemberNumber through = map->members[random_.below(map->members.size())].number;
  if (std::optional<ClusterMap> next = next_change(*map))
    cluster_.propose(*cluster_.members()[through - 1U], std::move(*next));
}

std::optional<ClusterMap> Relocations::next_change(const ClusterMap& map) {
  for (const Keyspace& keyspace : map.keyspaces)
    if (!shortage_text(map, *map.placement(keyspace.placement)).empty())
      return alter_at_random(map, keyspace);
  if (is_finishing_) return std::nullopt;
  if (random_.chance(0.3))
    return alter_at_random(map, map.keyspaces[random_.below(map.keyspaces.size())]);
  return adds_ ? add_centre(map) : retire_centre(map);
}

void Relocations::choose_goal(const ClusterMap& map) {
  const std::map<std::string, uint8_t> active = active_by_dc(map);
  adds_ = active.size() < cluster_.centres() && (active.size() == 1 || random_.chance(0.5));
  do {
    centre_ = cluster_.members()[random_.below(cluster_.members().size())]->info().labels.dc;
  } while (active.contains(centre_) == adds_);
}

std::optional<ClusterMap> Relocations::add_centre(const ClusterMap& map) {
  for (const auto& member : cluster_.members()) {
    if (member->info().labels.dc != centre_ || map.member(member->number()) != nullptr) continue;
    Result<ClusterMap> next = cluster_.with_outsider(map, *member);
    return next ? std::optional(std::move(*next)) : std::nullopt;
  }
  const uint8_t copies = std::min<uint8_t>(3, active_by_dc(map)[centre_]);
  for (const Keyspace& keyspace : map.keyspaces) {
    std::vector<DataCentreCount> counts = final_counts(map, keyspace);
    if (counts.empty() || std::ranges::count(counts, centre_, &DataCentreCount::dc) > 0) continue;
    counts.push_back({centre_, copies});
    if (auto next = alter(map, keyspace, {.counts = counts})) return next;
  }
  ++added_;
  choose_goal(map);
  return std::nullopt;
}

std::optional<ClusterMap> Relocations::retire_centre(const ClusterMap& map) {
  MemberChange removal;
  removal.action = MemberChange::Action::remove;
  removal.of_dc = centre_;
  if (!list_members_of_dc(map, &removal)) {
    ++retired_;
    choose_goal(map);
    return std::nullopt;
  }
  std::map<std::string, uint8_t> staying = active_by_dc(map);
  if (staying.erase(centre_) == 0) return std::nullopt;
  KeyspaceChange elsewhere;
  for (const auto& [dc, members] : staying)
    elsewhere.counts.push_back({dc, std::min<uint8_t>(3, members)});
  // The nemesis may have to lose a voter.
  if (elsewhere.copies(0) < 3) {
    choose_goal(map);
    return std::nullopt;
  }
  const ClusterMap next = apply(removal, map).value();
  for (const Keyspace& keyspace : map.keyspaces)
    if (!shortage_text(next, *next.placement(keyspace.placement)).empty())
      return alter(map, keyspace, elsewhere);
  return check_no_shorter(map, next) ? std::optional(next) : std::nullopt;
}

std::optional<ClusterMap> Relocations::alter_at_random(const ClusterMap& map,
                                                       const Keyspace& keyspace) {
  KeyspaceChange change;
  if (final_counts(map, keyspace).empty() && random_.chance(0.7)) {
    change.n = 1 + random_.below(map.active_members().size());
  } else {
    for (const auto& [dc, members] : active_by_dc(map))
      if (const auto copies = static_cast<uint8_t>(random_.below(members + 1U)); copies > 0)
        change.counts.push_back({dc, copies});
  }
  return alter(map, keyspace, change);
}

std::optional<ClusterMap> Relocations::alter(const ClusterMap& map, const Keyspace& keyspace,
                                             const KeyspaceChange& change) const {
  if (change.copies(0) < copies_min_) return std::nullopt;
  Result<ClusterMap> next = with_changed_keyspace(map, keyspace.name, change);
  if (!next) return std::nullopt;
  next->reason += " to N=" + std::to_string(change.copies(0)) + " " + counts_text(change.counts);
  return std::move(*next);
}

}  // namespace kv
