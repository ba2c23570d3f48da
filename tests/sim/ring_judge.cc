#include "tests/sim/ring_judge.h"

#include <utility>

#include "libkv/base/contains.h"
#include "libkv/ring/slot_members.h"

namespace kv {

namespace {

std::set<MemberNumber> listed_by(const PartitionRow& row) {
  const std::vector<MemberNumber> holders = holders_of(row.slots);
  std::set<MemberNumber> listed(holders.begin(), holders.end());
  listed.insert(row.fallbacks.begin(), row.fallbacks.end());
  listed.insert(row.leaving.begin(), row.leaving.end());
  return listed;
}

}  // namespace

void RingJudge::saw_serving(MemberNumber member, Epoch epoch) {
  const Epoch before = std::exchange(serving_[member], epoch);
  // Without any map it is a new machine under an old number.
  if (epoch != 0 && epoch < before && !history_.may_lose_copies())
    history_.stale(member_name(member) + ": forgot: it serves by map " + std::to_string(epoch) +
                   " after map " + std::to_string(before));
  maps_.note_reached(member, epoch);
}

void RingJudge::saw_asked(MemberNumber member, Epoch epoch) {
  if (maps_.of(epoch) != nullptr && maps_.of(epoch)->is_dead(member))
    history_.stale(member_name(member) + ": counted: it is dead by map " + std::to_string(epoch));
}

void RingJudge::saw_map(const MapPointer& map) {
  const ClusterMap* known = map != nullptr ? maps_.of(map->epoch) : nullptr;
  if (known != nullptr && *known != *map && map->reason != kUnconfirmedAddresses &&
      known->reason != kUnconfirmedAddresses)
    history_.stale("map " + std::to_string(map->epoch) + ": forked: " + map->reason);
  const MapPointer before = maps_.newest();
  if (map == nullptr || !maps_.add(map)) return;
  for (const MemberInfo& member : map->members) {
    if (member.state == MemberState::dead) {
      dead_until_[member.number] = map->epoch;
    } else if (before != nullptr && before->is_dead(member.number)) {
      history_.stale(member_name(member.number) + ": risen: by map " + std::to_string(map->epoch));
    }
  }
  for (const Placement& placement : map->placements)
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const PartitionKey partition{placement.id, id};
      judge_quorums(partition, placement.table[id]);
      const auto is_dead = [&map](const Slot& slot) { return map->is_dead(reader_of(slot)); };
      const auto is_excused = [this](const Slot& slot) {
        return given_up_.contains(reader_of(slot));
      };
      const std::vector<Slot>& slots = placement.table[id].slots;
      if (std::ranges::all_of(slots, is_dead) && !std::ranges::all_of(slots, is_excused))
        say(partition, "abandoned");
      if (before != nullptr && before->row(partition) != nullptr)
        judge_listed(partition, *before->row(partition), placement.table[id]);
    }
}

void RingJudge::excuse_abandoned(const std::set<MemberNumber>& members) {
  given_up_.insert(members.begin(), members.end());
  for (const auto& [member, epoch] : dead_until_) given_up_.insert(member);
}

bool RingJudge::could_serve(MemberNumber member, const Plan& plan) const {
  const bool is_off = dead_until_.contains(member) && dead_until_.at(member) >= plan.from;
  return !is_off && maps_.reached(member) < plan.until;
}

/// Tries every set of slots as a write quorum.
bool RingJudge::are_apart(const Plan& write, const QuorumRule& writes, const Plan& read,
                          const QuorumRule& reads) const {
  unsigned writable = 0, readable = 0;
  for (size_t i = 0; i < write.slots.size(); ++i)
    if (std::ranges::all_of(members_of(write.slots[i]),
                            [&](MemberNumber member) { return could_serve(member, write); }))
      writable |= 1U << i;
  for (size_t i = 0; i < read.slots.size(); ++i)
    if (could_serve(reader_of(read.slots[i]), read)) readable |= 1U << i;
  const auto is_met = [](const QuorumRule& rule, unsigned slots) {
    return rule.is_met(static_cast<QuorumRule::Slots>(slots));
  };
  if (!is_met(writes, writable) || !is_met(reads, readable)) return false;
  for (unsigned quorum = writable; quorum != 0; quorum = (quorum - 1) & writable) {
    if (!is_met(writes, quorum)) continue;
    unsigned missing = readable;
    for (size_t i = 0; i < write.slots.size(); ++i)
      for (size_t j = 0; (quorum >> i & 1) != 0 && j < read.slots.size(); ++j)
        if (members_of(write.slots[i]).contains(reader_of(read.slots[j]))) missing &= ~(1U << j);
    if (is_met(reads, missing)) return true;
  }
  return false;
}

/// At one N, any R and W with a sum above it must meet.
bool RingJudge::are_apart(const Plan& write, const Plan& read) const {
  const size_t n = write.slots.size();
  for (size_t w = 1; w <= n && read.slots.size() == n; ++w)
    if (are_apart(write, QuorumRule(n, w), read, QuorumRule(n, n + 1 - w))) return true;
  return false;
}

/// Judges the keyspaces' own quorums, as the coordinators of each data centre apply them.
bool RingJudge::are_rules_apart(PlacementId placement, const Plan& write, const Plan& read) const {
  const auto is_changing = [placement](const Plan& plan) {
    return plan.map->placement(placement)->target_n != 0;
  };
  std::set<std::string> dcs;
  for (const Slot& slot : write.slots) dcs.insert(write.map->member(slot.owner)->labels.dc);
  for (const Keyspace& writer : write.map->keyspaces) {
    const Keyspace* reader = read.map->keyspace(writer.id);
    if (writer.placement != placement || reader == nullptr) continue;
    const bool is_local = writer.w_quorum && reader->r_quorum;
    const bool overlaps = !writer.w_quorum && !reader->r_quorum &&
                          size_t{writer.r} + writer.w > write.slots.size() &&
                          size_t{reader->r} + reader->w > read.slots.size();
    // At a steady N, an admin may change R and W without a promise.
    if (!is_local && !(overlaps && (is_changing(write) || is_changing(read)))) continue;
    for (const std::string& dc : dcs) {
      const auto writes = default_rule(*write.map, writer, Access::write, write.slots, dc);
      const auto reads = default_rule(*read.map, *reader, Access::read, read.slots, dc);
      if (writes && reads && are_apart(write, *writes, read, *reads)) return true;
      if (!is_local) break;
    }
  }
  return false;
}

/// Members only advance, so two earlier plans cannot come apart later.
void RingJudge::judge_quorums(const PartitionKey& partition, const PartitionRow& row) {
  std::vector<Plan>& plans = plans_[partition];
  if (!plans.empty() && plans.back().from == row.changed) return;
  if (!plans.empty()) plans.back().until = row.changed;
  const Plan next{.slots = row.slots, .from = row.changed, .map = maps_.newest()};
  std::erase_if(plans, [this](const Plan& plan) {
    return std::ranges::none_of(holders_of(plan.slots),
                                [&](MemberNumber member) { return could_serve(member, plan); });
  });
  for (const Plan& earlier : plans)
    if (are_apart(next, earlier) || are_apart(earlier, next) ||
        are_rules_apart(partition.placement, next, earlier) ||
        are_rules_apart(partition.placement, earlier, next))
      say(partition, "apart: from quorums by map " + std::to_string(earlier.from));
  plans.push_back(next);
}

void RingJudge::judge_listed(const PartitionKey& partition, const PartitionRow& before,
                             const PartitionRow& row) {
  const std::set<MemberNumber> listed = listed_by(row);
  for (const MemberNumber member : listed_by(before)) {
    const PartitionRow* held = maps_.row(maps_.reached(member), partition);
    const bool is_off = dead_until_.contains(member) && dead_until_[member] >= before.changed;
    if (held == nullptr || is_off) continue;
    if (!listed.contains(member) && contains(held->fallbacks, member))
      say(partition, "unlisted: " + member_name(member));
    // Only the replicas matter for cp records, which have no hints.
    const bool is_replica = contains(holders_of(before.slots), member);
    const RecordKind kind = is_replica ? RecordKind::linearizable : RecordKind::causal;
    if (row.floor_for(kind) > before.floor_for(kind) && held->round < row.floor_for(kind))
      say(partition, "undrained: " + member_name(member));
  }
}

void RingJudge::say(const PartitionKey& partition, const std::string& what) {
  history_.stale("map " + std::to_string(maps_.newest()->epoch) + ", partition " +
                 std::to_string(partition.placement) + "/" + std::to_string(partition.partition) +
                 ": " + what);
}

}  // namespace kv
