#include "libkv/repair/machines/repair_debts.h"

#include <iterator>
#include <utility>

namespace kv {

std::vector<RepairTask> RepairDebts::on_listed(const std::vector<msg::OwedRepair>& listed,
                                               Instant now) {
  std::vector<RepairTask> tasks;
  const std::map<ReplicaName, Debt> before = std::exchange(debts_, {});
  for (const auto& [partition, owed_to, mark] : listed) {
    const auto known = before.find({partition, owed_to});
    const Instant since =
        known != before.end() && known->second.mark == mark ? known->second.since : now;
    debts_[{partition, owed_to}] = {mark, since};
    if (peers_.filled_slot(partition) != nullptr) continue;  // It can help once it is filled.
    if (peers_.is_slot(partition)) {
      tasks.push_back({partition, peers_.self(), owed_to});
      continue;
    }
    for (const MemberNumber member : peers_.other_slots(partition)) {
      const RepairTask task{partition, member, owed_to};
      if (member != owed_to && !proofs_.is_equal_since(task, since)) tasks.push_back(task);
    }
  }
  return tasks;
}

std::vector<msg::OwedRepair> RepairDebts::take_paid(const PartitionKey& partition) {
  const bool own = peers_.is_slot(partition);
  std::vector<msg::OwedRepair> paid;
  for (auto it = debts_.lower_bound({partition, 0});
       it != debts_.end() && it->first.first == partition;) {
    const MemberNumber owed_to = it->first.second;
    const Instant since = it->second.since;
    bool equal = true;
    if (own) {
      equal = proofs_.is_equal_since({partition, peers_.self(), owed_to}, since);
    } else {
      for (const MemberNumber member : peers_.other_slots(partition))
        equal = equal &&
                (member == owed_to || proofs_.is_equal_since({partition, member, owed_to}, since));
    }
    if (equal) paid.push_back({partition, owed_to, it->second.mark});
    it = equal ? debts_.erase(it) : std::next(it);
  }
  return paid;
}

}  // namespace kv
