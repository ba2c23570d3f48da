#include "libkv/ring/quorum_rule.h"

#include <map>

#include "libkv/base/planted.h"

namespace kv {

namespace {

QuorumRule::Slots bit_of_slot(size_t slot) {
  return static_cast<QuorumRule::Slots>(1U << slot);
}

QuorumRule::Part any_of_slots(size_t needed, std::span<const Slot> slots) {
  return {static_cast<QuorumRule::Slots>((1U << slots.size()) - 1), static_cast<uint8_t>(needed)};
}

/// Adjusts a quorum if one of its slots is being dropped. `next` of the other slots form a quorum
/// after the step. A write must meet both quorums, and one of the two always implies the other.
QuorumRule::Part beside_a_drop(QuorumRule::Part part, size_t next, Access access,
                               std::span<const Slot> slots) {
  for (size_t i = 0; i < slots.size(); ++i) {
    if (!slots[i].is_dropping() || !part.has(i)) continue;
    const bool is_left_out = access == Access::read
                                 ? slots[i].stage == SlotStage::drop_unread
                                 : next >= part.needed && !KV_PLANTED(count_dropped_replicas);
    if (is_left_out)
      return {static_cast<QuorumRule::Slots>(part.slots & ~bit_of_slot(i)),
              static_cast<uint8_t>(next)};
  }
  return part;
}

/// Returns true for the slot that a raise has added, until another member is read for it.
bool is_additional(std::span<const Slot> slots, size_t index) {
  const Slot& slot = slots[index];
  for (size_t i = 0; i < slots.size(); ++i)
    if (i != index && slots[i].is_stable() && slots[i].owner == reader_of(slot) &&
        (i < index || !slot.is_stable()))
      return true;
  return false;
}

}  // namespace

QuorumRule rule_by_number(Quorum quorum, size_t needed, Access access,
                          std::span<const Slot> slots) {
  const size_t n = slots.size();
  const bool follows_n = quorum == Quorum::keyspace || quorum == Quorum::majority;
  const size_t next = follows_n ? quorum_with_one_fewer(needed, n) : std::min(needed, n - 1);
  return QuorumRule(beside_a_drop(any_of_slots(needed, slots), next, access, slots));
}

QuorumRule::Part register_quorum(std::span<const Slot> slots) {
  return beside_a_drop(any_of_slots(majority_of(slots), slots), (slots.size() - 1) / 2 + 1,
                       Access::write, slots);
}

std::optional<QuorumRule> rule_by_dc(Quorum quorum, Access access, std::span<const Slot> slots,
                                     const std::function<MemberPlace(MemberNumber)>& place_of) {
  struct Centre {
    QuorumRule::Slots read = 0;
    QuorumRule::Slots changing = 0;  ///< These are dropped, or move from or to another centre.
  };
  std::map<uint32_t, Centre> centres;
  for (size_t i = 0; i < slots.size(); ++i) {
    const Slot& slot = slots[i];
    const bool crosses =
        slot.successor != 0 && place_of(slot.owner).dc != place_of(slot.successor).dc;
    for (const MemberNumber member : members_of(slot)) {
      const MemberPlace place = place_of(member);
      if (quorum == Quorum::local && !place.is_near) continue;
      Centre& centre = centres[place.dc];
      if (member == reader_of(slot) && !is_additional(slots, i)) centre.read |= bit_of_slot(i);
      if (crosses || slot.is_dropping()) centre.changing |= bit_of_slot(i);
    }
  }
  QuorumRule rule;
  for (const auto& [dc, centre] : centres) {
    // A centre's first or last replica takes no local writes while it comes or goes, because not
    // all readers count that centre. It must have every each-quorum write, as some readers do.
    if (access == Access::write && (centre.read & ~centre.changing) == 0) {
      if (quorum == Quorum::each) rule.add({centre.changing, 1});
      continue;
    }
    const auto n = static_cast<size_t>(std::popcount(centre.read));
    if (n == 0) continue;
    const QuorumRule::Part part = beside_a_drop({centre.read, static_cast<uint8_t>(n / 2 + 1)},
                                                quorum_with_one_fewer(n / 2 + 1, n), access, slots);
    if (part.slots != 0) rule.add(part);
  }
  return rule.parts().empty() ? std::nullopt : std::optional(rule);
}

std::optional<QuorumRule> default_rule(const ClusterMap& map, const Keyspace& keyspace,
                                       Access access, std::span<const Slot> slots,
                                       const std::string& dc) {
  if (keyspace.kind == KeyspaceKind::cp) return QuorumRule(register_quorum(slots));
  const bool reads = access == Access::read;
  const std::optional<Quorum>& quorum = reads ? keyspace.r_quorum : keyspace.w_quorum;
  if (!quorum)
    return rule_by_number(Quorum::keyspace, reads ? keyspace.r : keyspace.w, access, slots);
  std::map<std::string, uint32_t> numbers;
  return rule_by_dc(*quorum, access, slots, [&](MemberNumber member) {
    const std::string& name = map.member(member)->labels.dc;
    const auto unused = static_cast<uint32_t>(numbers.size());
    return MemberPlace{numbers.try_emplace(name, unused).first->second, name == dc};
  });
}

}  // namespace kv
