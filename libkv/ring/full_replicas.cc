#include "libkv/ring/full_replicas.h"

#include <algorithm>
#include <tuple>

#include "libkv/base/contains.h"
#include "libkv/ring/lower_copies.h"
#include "libkv/ring/raise_copies.h"
#include "libkv/ring/shortage.h"
#include "libkv/ring/slot_members.h"

namespace kv {

std::vector<size_t> full_slots_in_the_way(const ClusterMap& map, const Placement& placement,
                                          const PartitionRow& row, const FullMembers& full) {
  const bool is_stable = std::ranges::all_of(row.slots, &Slot::is_stable);
  if (std::ranges::any_of(row.slots, &Slot::is_dropping) || (is_stable && !placement.is_falling()))
    return {};
  const size_t dropped =
      is_stable ? choose_dropped(map, placement, row, {}, full) : row.slots.size();
  std::vector<size_t> indexes;
  for (size_t i = 0; i < row.slots.size(); ++i) {
    const Slot& slot = row.slots[i];
    // A member's two slots must not move at the same time: quorums by data centre count the stable
    // one.
    if (i != dropped && slot.is_stable() && full.contains(slot.owner) &&
        (is_stable || !has_two_slots(row, slot.owner)))
      indexes.push_back(i);
  }
  return indexes;
}

MemberNumber relief_for(const ClusterMap& map, const PartitionRow& row, const Slot& slot,
                        const PartitionRow& wanted, const std::set<MemberNumber>& candidates) {
  const std::vector<MemberNumber> holders = holders_of(row.slots);
  const auto fits = [&](const MemberInfo& member) {
    return member.state == MemberState::active && member.weight > 0 &&
           candidates.contains(member.number) && !contains(holders, member.number) &&
           std::ranges::none_of(holders, [&](MemberNumber holder) {
             return (holder != slot.owner || has_two_slots(row, holder)) &&
                    share_host(map.member(holder)->labels, member.labels);
           });
  };
  // The fallbacks differ from row to row, which spreads the replicas that no plan places.
  const auto rank = [&](const MemberInfo& member) {
    return std::tuple(fits(member), member.labels.dc == map.member(slot.owner)->labels.dc,
                      contains(holders_of(wanted.slots), member.number),
                      row.fallbacks.end() - std::ranges::find(row.fallbacks, member.number));
  };
  const MemberInfo& best = *std::ranges::max_element(map.members, {}, rank);
  return fits(best) ? best.number : 0;
}

bool lacks_relief(const ClusterMap& map, MemberNumber member, const FullMembers& full) {
  std::set<MemberNumber> others;
  for (const MemberInfo& other : map.members)
    if (!full.contains(other.number)) others.insert(other.number);
  for (const Placement& placement : map.placements)
    for (const PartitionRow& row : placement.table)
      for (const size_t i : full_slots_in_the_way(map, placement, row, full))
        if (row.slots[i].owner == member && relief_for(map, row, row.slots[i], {}, others) == 0)
          return true;
  return false;
}

std::set<MemberNumber> full_members_needed(const ClusterMap& map, const Placement& placement,
                                           const FullMembers& full) {
  if (full.empty()) return {};
  const Placement target = final_placement(placement);
  const auto wanted = compute_table_with_the_dead(map, target, map.active_members());
  std::set<MemberNumber> needed;
  for (PartitionId id = 0; wanted && id < placement.table.size(); ++id) {
    PartitionRow row = placement.table[id];
    const auto leaves_its_dc = [&](const Slot& slot) {
      return !target.counts.empty() && exceeds_count(map, row, slot, target.counts);
    };
    if (!placement.is_falling() && std::ranges::none_of(row.slots, leaves_its_dc)) continue;
    while (row.slots.size() > target.n) {
      const size_t dropped = choose_dropped(map, placement, row, wanted->table[id], full);
      row.slots.erase(row.slots.begin() + static_cast<ptrdiff_t>(dropped));
    }
    for (const Slot& slot : row.slots)
      if (full.contains(slot.owner) && contains(holders_of(wanted->table[id].slots), slot.owner))
        needed.insert(slot.owner);
  }
  return needed;
}

}  // namespace kv
