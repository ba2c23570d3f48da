// The slots of a key that a request waits for. Coordinators plan by this rule, and kv-status judges
// by it. Pure.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>

#include "libkv/base/inline_vector.h"
#include "libkv/base/limits.h"
#include "libkv/ring/slot_members.h"

namespace kv {

/// A rule needs a number of a key's slots, or of those in each data centre that counts.
class QuorumRule {
 public:
  using Slots = uint16_t;  ///< A bit for each.
  static_assert(limits::copies_max <= 16);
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
  explicit QuorumRule(Part part) { add(part); }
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

enum class Access : uint8_t { read, write };

/// Returns the R or W that follows `needed` when one of `n` replicas is dropped. A majority stays
/// a majority. Two quorums that overlap before the step also overlap after it.
constexpr size_t quorum_with_one_fewer(size_t needed, size_t n) {
  return std::min(needed == n / 2 + 1 ? (n - 1) / 2 + 1 : needed, n - 1);
}

/// Returns the rule for `needed` of all slots. `quorum` is what the request has named: a number
/// keeps its value when a slot is dropped, if enough slots stay.
QuorumRule rule_by_number(Quorum quorum, size_t needed, Access access, std::span<const Slot> slots);

/// Returns the slots that decide on a linearizable key.
QuorumRule::Part register_quorum(std::span<const Slot> slots);

/// Where a member is, as a coordinator sees it.
struct MemberPlace {
  uint32_t dc = 0;  ///< It is equal for the members of one data centre.
  bool is_near = false;
};

/// Returns the rule for Quorum::local or Quorum::each, or nothing if no slot counts. `place_of` is
/// called for the slots' owners and successors.
std::optional<QuorumRule> rule_by_dc(Quorum quorum, Access access, std::span<const Slot> slots,
                                     const std::function<MemberPlace(MemberNumber)>& place_of);

/// Returns the rule that a coordinator in data centre `dc` applies if a request names no quorum, or
/// nothing if it refuses such requests.
std::optional<QuorumRule> default_rule(const ClusterMap& map, const Keyspace& keyspace,
                                       Access access, std::span<const Slot> slots,
                                       const std::string& dc);

}  // namespace kv
