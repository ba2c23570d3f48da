#include "libkv/ring/intact_replicas.h"

#include <algorithm>
#include <map>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/ring/quorum_change.h"

namespace kv {

namespace {

/// Returns the size of the largest group of lost replicas that is a majority in one data centre.
size_t lost_local_majority(const ClusterMap& map, const IntactReplicas& intact) {
  struct Centre {
    size_t slots = 0, lost = 0;
  };
  std::map<std::string, Centre> centres;
  for (size_t i = 0; i < intact.slots().size(); ++i) {
    Centre& centre = centres[map.member(reader_of(intact.slots()[i]))->labels.dc];
    ++centre.slots;
    if ((intact.counted() >> i & 1) == 0) ++centre.lost;
  }
  size_t largest = 0;
  for (const auto& [dc, centre] : centres)
    if (centre.lost > centre.slots / 2) largest = std::max(largest, centre.lost);
  return largest;
}

bool is_quorum_lost(const ClusterMap& map, const Keyspace& keyspace, const IntactReplicas& intact,
                    bool needs_majority) {
  const size_t majority = majority_of(intact.slots());
  if (keyspace.kind == KeyspaceKind::cp) return intact.lost() >= majority;
  return std::ranges::any_of(
      write_quorums(keyspace, *map.placement(keyspace.placement)), [&](const QuorumSetting& w) {
        if (w.by_dc == Quorum::local && !KV_PLANTED(lose_local_quorums_silently))
          return lost_local_majority(map, intact) >= (needs_majority ? 2U : 1U);
        return intact.lost() >= std::max<size_t>(w.number, needs_majority ? majority : 0);
      });
}

}  // namespace

IntactReplicas::IntactReplicas(std::span<const Slot> slots, const HasData& has_data)
    : slots_(slots) {
  InlineVector<MemberNumber, 4> owners;  // These have been counted for a slot.
  for (size_t i = 0; i < slots.size(); ++i) {
    const Slot& slot = slots[i];
    const bool at_owner = has_data(slot.owner);
    const bool at_successor = slot.stage == SlotStage::read_new && has_data(slot.successor);
    holders_.push_back(at_owner ? slot.owner : at_successor ? slot.successor : MemberNumber{0});
    if (!at_successor && (!at_owner || contains(owners, slot.owner))) continue;
    if (!at_successor) owners.push_back(slot.owner);
    counted_ |= static_cast<QuorumRule::Slots>(1U << i);
  }
}

IntactReplicas::IntactReplicas(const ClusterMap& map, const PartitionKey& key,
                               const HasData& has_data)
    : IntactReplicas(map.row(key)->slots, [&](MemberNumber member) {
        return !map.is_dead(member) && has_data(member);
      }) {}

std::set<MemberNumber> living_holders(const ClusterMap& map, const PartitionRow& row) {
  std::set<MemberNumber> holders;
  for (const Slot& slot : row.slots)
    for (const MemberNumber member : {slot.owner, reader_of(slot)})
      if (!map.is_dead(member)) holders.insert(member);
  return holders;
}

size_t replicas_due(const Placement& placement, const PartitionRow& row) {
  const IntactReplicas all(row.slots, [](MemberNumber) { return true; });
  return std::min<size_t>(all.count(), placement.final_n());
}

bool is_write_quorum_lost(const ClusterMap& map, const Keyspace& keyspace,
                          const IntactReplicas& intact) {
  return is_quorum_lost(map, keyspace, intact, false);
}

std::vector<const Keyspace*> keyspaces_with_loss(const ClusterMap& map, PlacementId placement,
                                                 const IntactReplicas& intact) {
  std::vector<const Keyspace*> harmed;
  for (const Keyspace& keyspace : map.keyspaces)
    if (keyspace.placement == placement &&
        is_quorum_lost(map, keyspace, intact, !stops_at_loss(keyspace)))
      harmed.push_back(&keyspace);
  return harmed;
}

}  // namespace kv
