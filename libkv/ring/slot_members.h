// The members of one slot of a partition: its owner and, while it moves, the owner's successor.
// Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "libkv/base/assert.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// The member that reads and mints for a slot: a successor does neither before read-new.
inline MemberNumber reader_of(const Slot& slot) {
  return slot.stage == SlotStage::read_new && slot.successor != 0 ? slot.successor : slot.owner;
}

/// Members of one slot, an owner and a successor at most, as a value without allocation.
class SlotMembers {
 public:
  void push_back(MemberNumber member) {
    KV_ASSERT(count_ < members_.size());
    members_[count_++] = member;
  }
  size_t size() const { return count_; }
  bool empty() const { return count_ == 0; }
  const MemberNumber* begin() const { return members_.data(); }
  const MemberNumber* end() const { return members_.data() + count_; }
  bool contains(MemberNumber member) const { return std::find(begin(), end(), member) != end(); }
  std::vector<MemberNumber> to_vector() const { return {begin(), end()}; }

 private:
  std::array<MemberNumber, 2> members_{};
  uint8_t count_ = 0;
};

/// The members that must acknowledge a write for the slot to count.
inline SlotMembers members_of(const Slot& slot) {
  SlotMembers members;
  members.push_back(slot.owner);
  if (slot.successor != 0) members.push_back(slot.successor);
  return members;
}

/// Returns how many slots must agree on a linearizable key. While N rises a member has two slots;
/// a majority then takes one slot more if it would otherwise have fewer disks than before.
inline size_t majority_of(std::span<const Slot> slots) {
  const bool is_doubled = std::ranges::any_of(slots, [slots](const Slot& slot) {
    return std::ranges::count(slots, slot.owner, &Slot::owner) > 1;
  });
  return (slots.size() + (is_doubled ? 1 : 0)) / 2 + 1;
}

/// The owners and successors of the slots, in slot order. A member with two slots is named twice.
inline std::vector<MemberNumber> holders_of(const std::vector<Slot>& slots) {
  std::vector<MemberNumber> holders;
  for (const Slot& slot : slots)
    for (const MemberNumber member : members_of(slot)) holders.push_back(member);
  return holders;
}

}  // namespace kv
