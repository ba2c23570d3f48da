// The slots of a key that a request waits for. Coordinators plan by this rule, and kv-status judges
// by it. Pure.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <map>
#include <optional>
#include <span>

#include "libkv/base/inline_vector.h"
#include "libkv/base/limits.h"
#include "libkv/ring/slot_members.h"

namespace kv {

/// A rule needs a number of a key's slots, or of those in each data centre that counts.
class QuorumRule {
 public:
  using Slots = uint8_t;  ///< A bit for each.
  static_assert(limits::copies_max <= 8);
  struct Part {
    Slots slots = 0;
    uint8_t needed = 0;
    bool has(size_t slot) const { return (slots >> slot & 1) != 0; }
    size_t count(Slots done) const {
      return static_cast<size_t>(std::popcount<Slots>(slots & done));
    }
  };
  QuorumRule() = default;
  QuorumRule(size_t n, size_t needed) {
    add({static_cast<Slots>((1U << n) - 1), static_cast<uint8_t>(needed)});
  }
  void add(Part part) { parts_.push_back(part); }

  std::span<const Part> parts() const { return {parts_.begin(), parts_.end()}; }
  size_t needed() const {
    size_t needed = 0;
    for (const Part& part : parts_) needed += part.needed;
    return needed;
  }
  /// Returns the slots that count.
  Slots slots() const {
    Slots slots = 0;
    for (const Part& part : parts_) slots |= part.slots;
    return slots;
  }
  /// Returns how many of the slots that are done count.
  size_t reached(Slots done) const {
    size_t reached = 0;
    for (const Part& part : parts_)
      reached +=
          parts_.size() == 1 ? part.count(done) : std::min<size_t>(part.count(done), part.needed);
    return reached;
  }
  /// `more` further answers count wherever some are lacking.
  bool is_met(Slots done, size_t more = 0) const {
    size_t lacking = 0;
    for (const Part& part : parts_)
      lacking += part.needed - std::min<size_t>(part.count(done), part.needed);
    return lacking <= more;
  }

 private:
  InlineVector<Part, 2> parts_;
};

/// Where a member is, as a coordinator sees it.
struct MemberPlace {
  uint32_t dc = 0;  ///< It is equal for the members of one data centre.
  bool is_near = false;
};

/// Returns the rule for Quorum::local or Quorum::each, or nothing if no slot counts. `place_of` is
/// called for the slots' readers.
template <typename PlaceOf>
std::optional<QuorumRule> rule_by_dc(Quorum quorum, std::span<const Slot> slots, PlaceOf place_of) {
  std::map<uint32_t, QuorumRule::Part> by_dc;
  for (size_t i = 0; i < slots.size(); ++i) {
    const MemberPlace reader = place_of(reader_of(slots[i]));
    if (quorum != Quorum::local || reader.is_near)
      by_dc[reader.dc].slots |= static_cast<QuorumRule::Slots>(1U << i);
  }
  if (by_dc.empty()) return std::nullopt;
  QuorumRule rule;
  for (auto& [dc, part] : by_dc) {
    part.needed = static_cast<uint8_t>(std::popcount(part.slots) / 2 + 1);
    rule.add(part);
  }
  return rule;
}

}  // namespace kv
