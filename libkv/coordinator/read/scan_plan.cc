#include "libkv/coordinator/read/scan_plan.h"

#include <algorithm>
#include <array>
#include <span>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"
#include "libkv/coordinator/plan/coordinator_plan.h"
#include "libkv/ring/quorum_change.h"

namespace kv {

namespace {

bool is_live(const ScanPlan& plan, const ScanQuorum& quorum, MemberNumber member) {
  return plan.candidates.at(member).live && quorum.gone.count(member) == 0;
}

const Candidate& slot_candidate(const ScanPlan& plan, MemberNumber member) {
  const auto unread = plan.unread.find(member);
  return unread != plan.unread.end() ? unread->second : plan.candidates.at(member);
}

/// Slots of one row, and how many of them must answer.
struct RowPart {
  std::array<MemberNumber, limits::copies_max> members{};
  size_t slots = 0, needed = 0;

  void add(MemberNumber reader) { members.at(slots++) = reader; }
  std::span<const MemberNumber> readers() const { return {members.data(), slots}; }
};

/// A row is one part, but with each-quorum one for each data centre.
InlineVector<RowPart, 2> parts_of(const ScanPlan& plan, const ScanQuorum& quorum,
                                  const PartitionRow& row) {
  InlineVector<RowPart, 2> parts;
  const auto index = static_cast<size_t>(&row - plan.rows().data());
  for (const QuorumRule::Part& ruled : quorum.rules[index].parts()) {
    RowPart part;
    part.needed = ruled.needed;
    for (size_t i = 0; i < row.slots.size(); ++i)
      if (ruled.has(i)) part.add(reader_of(row.slots[i]));
    parts.push_back(part);
  }
  return parts;
}

void ask_of_part(const ScanPlan& plan, const ScanQuorum& quorum, const PartitionRow& row,
                 const RowPart& part, std::set<MemberNumber>* asked) {
  size_t counted = 0;
  size_t down = 0;
  for (const MemberNumber reader : part.readers()) {
    if (is_live(plan, quorum, reader)) {
      asked->insert(reader);
      ++counted;
    } else {
      ++down;
    }
  }
  if (down == 0) return;
  size_t standing_in = 0, slots = counted;
  for (MemberNumber fallback : row.fallbacks) {
    if (!quorum.hints_count || !is_live(plan, quorum, fallback)) continue;
    asked->insert(fallback);
    ++standing_in;
  }
  for (const bool up : {true, false}) {
    if (slots > 0 && counted + std::min(standing_in, down) >= part.needed) return;
    for (const MemberNumber reader : part.readers()) {
      const Candidate& candidate = plan.candidates.at(reader);
      if (candidate.live || candidate.up != up || quorum.gone.count(reader) != 0) continue;
      asked->insert(reader);
      ++standing_in;
      ++slots;
    }
  }
}

/// Leaves out members that are not needed, the furthest and slowest first. A partition with a slot
/// that is down keeps all its members and fallbacks.
void leave_out_spares(const ScanPlan& plan, const ScanQuorum& quorum,
                      std::set<MemberNumber>* asked) {
  std::vector<int> spare;  ///< For each part of each row: how many slots may be left out.
  std::map<MemberNumber, std::vector<size_t>> answers_for;  ///< A part for each of its slots.
  for (const PartitionRow& row : plan.rows()) {
    for (const RowPart& part : parts_of(plan, quorum, row)) {
      size_t live = 0;
      for (const MemberNumber reader : part.readers()) {
        live += is_live(plan, quorum, reader) ? 1 : 0;
        answers_for[reader].push_back(spare.size());
      }
      const bool is_whole = live == part.slots;
      if (!is_whole)
        for (const MemberNumber fallback : row.fallbacks)
          answers_for[fallback].push_back(spare.size());
      spare.push_back(is_whole && live > part.needed ? static_cast<int>(live - part.needed) : 0);
    }
  }
  std::vector<Candidate> order;
  for (const MemberNumber member : *asked) order.push_back(plan.candidates.at(member));
  sort_for_reading(&order);
  for (auto last = order.rbegin(); last != order.rend(); ++last) {
    const std::vector<size_t>& parts = answers_for[last->member];
    for (const size_t part : parts) --spare[part];
    const bool can_go =
        std::all_of(parts.begin(), parts.end(), [&spare](size_t part) { return spare[part] >= 0; });
    if (can_go) {
      asked->erase(last->member);
    } else {
      for (const size_t part : parts) ++spare[part];
    }
  }
}

bool is_lacking(const ScanPlan& plan, const ScanQuorum& quorum, const Answering& answering,
                PartitionId partition, const RowPart& part) {
  size_t slots = 0, whole = 0, fallbacks = 0, answered = 0;
  for (const MemberNumber reader : part.readers()) {
    const auto found = answering.find(reader);
    if (found == answering.end()) continue;
    ++answered;
    const bool is_whole = !found->second->contains(partition);
    whole += is_whole || KV_PLANTED(absent_by_a_refill) ? 1 : 0;
    slots += is_whole || quorum.hints_count ? 1 : 0;
  }
  if (quorum.takes_lost && whole == 0 && answered == part.slots) return false;
  for (const MemberNumber fallback : plan.placement->table[partition].fallbacks) {
    if (quorum.hints_count && answering.contains(fallback)) ++fallbacks;
  }
  // A fallback stands in for a slot that did not answer, not beside those that did. It has only
  // what was put meanwhile, and a copy that refills has only a part: somebody must have the whole.
  const size_t standing_in = std::min(fallbacks, part.slots - slots);
  return (whole == 0 && !KV_PLANTED(absent_by_fallbacks)) || slots + standing_in < part.needed;
}

/// Returns the members of a row that may hold hints, but are not readers.
std::vector<MemberNumber> other_holders(const ClusterMap& map, const PartitionRow& row) {
  std::vector<MemberNumber> members = row.fallbacks;
  members.insert(members.end(), row.leaving.begin(), row.leaving.end());
  for (const Slot& slot : row.slots)
    for (const MemberNumber member : members_of(slot)) members.push_back(member);
  std::erase_if(members, [&](MemberNumber member) {
    return map.is_dead(member) || std::ranges::count(row.slots, member, reader_of) > 0;
  });
  return members;
}

/// Returns the rule by which a put of any client is acknowledged, with a part for each data centre
/// if one of them suffices.
std::optional<QuorumRule> acknowledging_rule(const ScanPlan& plan, const QuorumSetting& w,
                                             std::span<const Slot> slots, Access access) {
  if (plan.keyspace->kind == KeyspaceKind::cp)
    return rule_by_number(Quorum::majority, slots.size() / 2 + 1, access, slots);
  if (!w.by_dc) return rule_by_number(Quorum::keyspace, w.number, access, slots);
  return rule_by_dc(Quorum::each, access, slots, [&plan](MemberNumber member) {
    return MemberPlace{slot_candidate(plan, member).dc};
  });
}

/// Returns true if these slots, and so many holders of hints, can acknowledge a put of any client.
bool can_acknowledge(const ScanPlan& plan, const QuorumSetting& w, const PartitionRow& row,
                     QuorumRule::Slots slots, size_t holders) {
  // A put may date from when its data centre had one replica more or fewer. If the number is even
  // now, only half of the replicas are then sure to have it.
  const auto is_half_unread = [slots](const QuorumRule::Part& centre) {
    return 2 * centre.count(slots) >= centre.count(centre.slots);
  };
  const auto is_met = [&](const std::optional<QuorumRule>& rule) {
    if (!rule) return true;
    if (!w.by_dc) return rule->is_met(slots, holders);
    return w.by_dc == Quorum::local ? std::ranges::any_of(rule->parts(), is_half_unread)
                                    : std::ranges::all_of(rule->parts(), is_half_unread);
  };
  if (std::ranges::all_of(row.slots, &Slot::is_stable))
    return is_met(acknowledging_rule(plan, w, row.slots, Access::write));
  // Earlier puts have met the quorum from before a drop or a move. Other members may have a later
  // map, and count only the slots that stay, as reads do here.
  std::vector<Slot> earlier = row.slots;
  for (Slot& slot : earlier)
    slot.stage = slot.successor != 0 ? SlotStage::write_both : SlotStage::stable;
  const bool drops = std::ranges::any_of(row.slots, &Slot::is_dropping);
  return is_met(acknowledging_rule(plan, w, earlier, Access::write)) ||
         is_met(acknowledging_rule(plan, w, row.slots, drops ? Access::read : Access::write));
}

}  // namespace

ScanPlan scan_plan_for(const MapPointer& map, const Keyspace& keyspace,
                       const msg::ClientScan& request, const Routing& routing, Instant now) {
  ScanPlan plan;
  plan.map = map;
  plan.patience = routing.patience();
  plan.keyspace = map->keyspace(keyspace.id);
  KV_ASSERT(plan.keyspace != nullptr);
  plan.placement = map->placement(plan.keyspace->placement);
  KV_ASSERT(plan.placement != nullptr && plan.placement->table.size() == map->partitions());
  const auto add = [&](MemberNumber member) {
    if (plan.candidates.count(member) != 0) return;
    plan.candidates.emplace(member, routing.candidate(member, now));
  };
  plan.span = partitions_of_range(keyspace, request.from, request.to, map->partition_bits)
                  .limited_to(request.span);
  for (const PartitionRow& row : plan.rows())
    for (const Slot& slot : row.slots) add(reader_of(slot));
  plan.readers = plan.candidates.size();
  for (const PartitionRow& row : plan.rows())
    for (MemberNumber fallback : row.fallbacks) add(fallback);
  for (const PartitionRow& row : plan.rows())
    for (const Slot& slot : row.slots)
      for (const MemberNumber member : members_of(slot))
        if (member != reader_of(slot)) plan.unread.emplace(member, routing.candidate(member, now));
  if (request.coverage == msg::Coverage::unchecked) return plan;
  for (const PartitionRow& row : plan.rows())
    for (const MemberNumber member : other_holders(*map, row)) add(member);
  return plan;
}

Result<std::vector<QuorumRule>> rules_of_rows(const ScanPlan& plan, uint8_t r) {
  std::vector<QuorumRule> rules;
  rules.reserve(plan.rows().size());
  for (const PartitionRow& row : plan.rows()) {
    const Result<QuorumRule> rule =
        quorum_for(*plan.keyspace, row.slots, r, 'R',
                   [&plan](MemberNumber member) { return slot_candidate(plan, member); });
    if (!rule) return fail(rule.error());
    rules.push_back(*rule);
  }
  return rules;
}

std::set<MemberNumber> members_to_ask(const ScanPlan& plan, const ScanQuorum& quorum) {
  std::set<MemberNumber> asked;
  for (const PartitionRow& row : plan.rows()) {
    for (const RowPart& part : parts_of(plan, quorum, row))
      ask_of_part(plan, quorum, row, part, &asked);
  }
  if (!quorum.with_spares) leave_out_spares(plan, quorum, &asked);
  return asked;
}

size_t partitions_lacking(const ScanPlan& plan, const ScanQuorum& quorum,
                          const Answering& answering) {
  size_t lacking = 0;
  for (PartitionId partition = plan.span.first; partition < plan.span.end; ++partition) {
    const auto parts = parts_of(plan, quorum, plan.placement->table[partition]);
    const bool lacks = std::any_of(parts.begin(), parts.end(), [&](const RowPart& part) {
      return is_lacking(plan, quorum, answering, partition, part);
    });
    lacking += lacks ? 1 : 0;
  }
  return lacking;
}

std::set<std::string> dcs_lacking(const ScanPlan& plan, const ScanQuorum& quorum,
                                  const Answering& answering) {
  std::set<std::string> dcs;
  for (PartitionId partition = plan.span.first; partition < plan.span.end; ++partition) {
    for (const RowPart& part : parts_of(plan, quorum, plan.placement->table[partition]))
      if (is_lacking(plan, quorum, answering, partition, part))
        dcs.insert(plan.map->member(part.readers()[0])->labels.dc);
  }
  return dcs;
}

ScanGaps gaps_of(const ScanPlan& plan, const Answering& replicas, const Answering& hints) {
  const Keyspace& keyspace = *plan.keyspace;
  const bool has_hints = keyspace.kind == KeyspaceKind::ap &&
                         (counts_hints(keyspace, 0, false) || keyspace.awaits_hints());
  const std::vector<QuorumSetting> quorums = write_quorums(keyspace, *plan.placement);
  ScanGaps gaps;
  for (PartitionId partition = plan.span.first; partition < plan.span.end; ++partition) {
    if (keyspace.has_loss && plan.placement->losses.contains(partition)) {
      ++gaps.partitions;
      continue;
    }
    const auto is_in = [partition](const Answering& answering, MemberNumber member) {
      const auto found = answering.find(member);
      return found != answering.end() && !found->second->contains(partition);
    };
    const PartitionRow& row = plan.placement->table[partition];
    std::set<MemberNumber> unread;
    for (const MemberNumber member : other_holders(*plan.map, row))
      if (has_hints && !is_in(hints, member)) unread.insert(member);
    const size_t holders = unread.size();
    QuorumRule::Slots slots = 0;
    for (size_t i = 0; i < row.slots.size(); ++i) {
      const MemberNumber reader = reader_of(row.slots[i]);
      if (is_in(replicas, reader) && (!has_hints || is_in(hints, reader))) continue;
      slots |= static_cast<QuorumRule::Slots>(1U << i);
      unread.insert(reader);
    }
    const auto suffices = [&](const QuorumSetting& w) {
      return can_acknowledge(plan, w, row, slots, holders);
    };
    if (unread.empty() || std::ranges::none_of(quorums, suffices)) continue;
    ++gaps.partitions;
    gaps.members.merge(unread);
  }
  return gaps;
}

bool speaks_for(const ScanPlan& plan, MemberNumber member, PartitionId partition,
                bool hints_count) {
  if (!plan.span.contains(partition)) return false;
  const PartitionRow& row = plan.placement->table[partition];
  const bool reads = std::any_of(row.slots.begin(), row.slots.end(),
                                 [member](const Slot& s) { return reader_of(s) == member; });
  if (reads || !hints_count) return reads;
  return std::find(row.fallbacks.begin(), row.fallbacks.end(), member) != row.fallbacks.end();
}

}  // namespace kv
