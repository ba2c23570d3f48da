#include "libkv/coordinator/plan/quorum.h"

#include <algorithm>
#include <bit>

#include "libkv/base/planted.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

Result<uint8_t> replicas_needed(const QuorumAsked& asked) {
  const std::string letter(1, asked.letter);
  size_t needed = asked.requested == 0 ? asked.of_keyspace : asked.requested;
  if (asked.requested == static_cast<uint8_t>(msg::Quorum::all)) needed = asked.n;
  if (asked.requested == static_cast<uint8_t>(msg::Quorum::majority)) needed = asked.n / 2 + 1;
  if (needed == 0) needed = 1;
  if (needed > asked.n) {
    return fail(ErrorKind::invalid, letter + "=" + std::to_string(needed) + " is more than the " +
                                        std::to_string(asked.n) + " replicas of a key");
  }
  return static_cast<uint8_t>(needed);
}

std::string to_string(const QuorumFacts& facts) {
  return std::to_string(facts.reached) + " of " + std::to_string(facts.needed) + " replicas " +
         facts.did + " (" + facts.letter + "=" + std::to_string(facts.needed) + ", epoch " +
         std::to_string(facts.epoch) + ")";
}

std::string no_majority_in(const std::string& dc) {
  return "no majority in " + (dc.empty() ? "the data centre without a name" : "data centre " + dc);
}

Answer shortfall(size_t slots, size_t corrupt, size_t needed) {
  return slots < needed + corrupt ? Answer::corrupt : Answer::unavailable;
}

size_t fallbacks_counted(size_t needed, size_t open, size_t offered) {
  if (KV_PLANTED(count_fallbacks_at_once)) return offered;
  return std::min(offered, needed - std::min(needed, open));
}

bool WriteQuorum::SlotState::is_lost() const {
  return parts[0].is_lost() || parts[1].is_lost();
}

bool WriteQuorum::SlotState::is_stored() const {
  return std::all_of(parts.begin(), parts.end(),
                     [](const Part& p) { return p.acknowledged || p.member == 0; }) ||
         (KV_PLANTED(write_the_owner_alone) && parts[0].acknowledged);
}

bool WriteQuorum::SlotState::whole() const {
  return is_stored() && !parts[0].provisional && !parts[1].provisional;
}

bool WriteQuorum::SlotState::ruled_out() const {
  return std::any_of(parts.begin(), parts.end(),
                     [](const Part& p) { return p.ruled_out && !p.acknowledged; });
}

WriteQuorum::WriteQuorum(std::span<const Slot> slots, const QuorumRule& rule, bool hints_count)
    : rule_(rule), hints_count_(hints_count) {
  for (const Slot& slot : slots) {
    SlotState state;
    state.parts[0].member = slot.owner;
    state.parts[1].member = slot.successor;
    state.reader_index = reader_of(slot) == slot.owner ? 0 : 1;
    slots_.push_back(state);
  }
}

template <typename Change>
void WriteQuorum::change(MemberNumber member, Change&& change) {
  for (SlotState& slot : slots_) {
    for (Part& part : slot.parts) {
      if (part.member == member) change(part);
    }
  }
}

void WriteQuorum::acknowledge(MemberNumber member, bool is_provisional) {
  change(member, [is_provisional](Part& part) {
    part.acknowledged = true;
    part.provisional = is_provisional;
  });
}

void WriteQuorum::acknowledge_hint(size_t slot) {
  slots_[slot].hinted = true;
}

void WriteQuorum::rule_out(MemberNumber member) {
  change(member, [](Part& part) { part.ruled_out = true; });
}

void WriteQuorum::admit(MemberNumber member) {
  change(member, [](Part& part) { part.ruled_out = false; });
}

void WriteQuorum::give_up(MemberNumber member) {
  change(member, [](Part& part) { part.given_up = true; });
}

void WriteQuorum::mark_read_only(MemberNumber member) {
  for (SlotState& slot : slots_) {
    for (Part& part : slot.parts) {
      if (part.member != member) continue;
      const bool is_read = &part == &slot.reader() && !KV_PLANTED(count_hints_for_full_disks);
      (is_read ? part.read_only : part.given_up) = true;
    }
  }
}

size_t WriteQuorum::slots() const {
  return static_cast<size_t>(std::count_if(slots_.begin(), slots_.end(),
                                           [](const SlotState& slot) { return slot.whole(); }));
}

size_t WriteQuorum::hints() const {
  return static_cast<size_t>(std::popcount(counted())) - slots();
}

template <typename Judge>
QuorumRule::Slots WriteQuorum::slots_where(Judge&& judge) const {
  unsigned slots = 0;
  for (size_t i = 0; i < slots_.size(); ++i) slots |= judge(slots_[i]) ? 1u << i : 0;
  return static_cast<QuorumRule::Slots>(slots);
}

/// Returns the whole slots, and as many lost ones with a copy as the others cannot make up for.
QuorumRule::Slots WriteQuorum::counted() const {
  unsigned counted = slots_where([](const SlotState& slot) { return slot.whole(); });
  const unsigned offered = slots_where([this](const SlotState& slot) {
    return !slot.whole() && has_copy(slot) &&
           (slot.is_lost() || KV_PLANTED(count_fallbacks_at_once));
  });
  if (offered == 0) return static_cast<QuorumRule::Slots>(counted);
  const unsigned open = slots_where(
      [](const SlotState& slot) { return !slot.is_lost() && !slot.reader().refuses(); });
  const unsigned read = slots_where([](const SlotState& slot) { return !slot.reader().is_lost(); });
  const unsigned at_reader =
      slots_where([](const SlotState& slot) { return slot.reader().is_whole(); });
  const auto count = [](unsigned slots) { return static_cast<size_t>(std::popcount(slots)); };
  for (const QuorumRule::Part& part : rule_.parts()) {
    const bool is_safe =
        count(read & part.slots) < part.needed || count(at_reader & part.slots) >= part.needed;
    const unsigned replaceable = is_safe ? ~read : 0;
    unsigned left = offered & part.slots;
    if (!KV_PLANTED(count_fallbacks_at_once)) left &= at_reader | replaceable;
    for (size_t n = fallbacks_counted(part.needed, count(open & part.slots), count(left)); n > 0;
         --n) {
      counted |= 1u << std::countr_zero(left);
      left &= left - 1;
    }
  }
  return static_cast<QuorumRule::Slots>(counted);
}

size_t WriteQuorum::acknowledged() const {
  return rule_.reached(counted());
}

bool WriteQuorum::may_be_met(size_t hints_possible) const {
  const auto trusted = slots_where(
      [](const SlotState& slot) { return slot.reader().is_whole() || slot.reader().refuses(); });
  const auto may_store = slots_where(
      [](const SlotState& slot) { return !slot.reader().is_lost() && !slot.reader().refuses(); });
  const bool may_replace = !rule_.is_met(trusted) || rule_.is_met(may_store);
  const auto takes_hint = [may_replace](const SlotState& slot) {
    return !slot.reader().refuses() && (may_replace || !slot.reader().is_lost());
  };
  const auto open = slots_where([&](const SlotState& slot) {
    return slot.whole() || (!slot.is_stored() && !slot.ruled_out()) ||
           (has_copy(slot) && takes_hint(slot));
  });
  const auto unhinted = static_cast<QuorumRule::Slots>(slots_where(takes_hint) & ~open);
  const auto more = std::min(hints_possible, static_cast<size_t>(std::popcount(unhinted)));
  return rule_.is_met(open, hints_count_ ? more : 0);
}

bool WriteQuorum::met() const {
  size_t wrongly = KV_PLANTED(ack_at_w_minus_one) && rule_.needed() > 1 ? 1 : 0;
  if (KV_PLANTED(count_slot_and_hint_twice) && hints_count_)
    for (const SlotState& slot : slots_) wrongly += slot.hinted && slot.whole() ? 1 : 0;
  return rule_.is_met(counted(), wrongly);
}

bool WriteQuorum::is_acknowledged(MemberNumber member) const {
  for (const SlotState& slot : slots_) {
    for (const Part& part : slot.parts) {
      if (part.member == member) return part.acknowledged;
    }
  }
  return false;
}

}  // namespace kv
