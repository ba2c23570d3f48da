#include "tests/sim/merge_judge.h"

namespace kv {

namespace {

/// The members of the owner's slot; all slots, if it has none any more.
std::vector<MemberNumber> heirs_of(MemberNumber owner, const PartitionRow& row) {
  std::vector<Slot> slots;
  for (const Slot& slot : row.slots)
    if (members_of(slot).contains(owner)) slots.push_back(slot);
  return holders_of(slots.empty() ? row.slots : slots);
}

}  // namespace

void MergeJudge::saw_arrive(SimHost asker, MemberNumber member, Epoch held,
                            const msg::Merge& merge) {
  const PartitionRow* row = maps_.row(held, merge.keyspace, merge.key.view());
  const bool is_outdated =
      row != nullptr &&
      (merge.epoch < row->changed ||
       merge.round < (merge.hint_for.empty() ? row->floor_for(merge.record.kind) : row->round));
  const Sent sent{asker, merge.key.view(), digest_of(merge.record).low};
  Arrived& arrived = arrived_[{asker, member, merge.id}];
  // A merge may arrive twice, and the answer may belong to its first arrival.
  const bool was_in_time = arrived.sent == sent && !arrived.is_outdated;
  arrived = {sent, merge.epoch, is_outdated && !was_in_time};
}

void MergeJudge::saw_merged(SimHost asker, MemberNumber member, const msg::Merged& merged) {
  const auto found = arrived_.find({asker, member, merged.id});
  if (found == arrived_.end()) return;
  const auto& [sent, planned, is_outdated] = found->second;
  // A disk that was set back brings hints that were delivered before a purge.
  if (merged.answer == Answer::stale_round && history_.may_lose_copies())
    taken_[sent].insert(member);
  if (merged.answer != Answer::ok) return;
  taken_[sent].insert(member);
  if (is_outdated || merged.epoch < planned)
    history_.stale(std::get<std::string>(sent) + (is_outdated ? ": outdated: " : ": ahead: ") +
                   member_name(member) + " took a merge of map " + std::to_string(planned) +
                   " by map " + std::to_string(merged.epoch));
}

void MergeJudge::saw_strikes(SimHost fallback, const msg::HintStrikes& strikes) {
  for (const msg::HintStrike& strike : strikes.strikes) {
    const std::string key(strike.key.view());
    const PartitionRow* row = maps_.row(strikes.epoch, strike.keyspace, key);
    if (row == nullptr) continue;
    const std::set<MemberNumber>& taken = taken_[{fallback, key, strike.digest.low}];
    for (const MemberNumber heir : heirs_of(strike.owner, *row))
      if (!taken.contains(heir) && !maps_.of(strikes.epoch)->is_dead(heir))
        history_.stale(key + ": dropped: a hint for " + member_name(strike.owner) +
                       " is struck, and " + member_name(heir) + " has not taken it");
  }
}

}  // namespace kv
