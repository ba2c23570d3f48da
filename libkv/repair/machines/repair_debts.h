// The repairs that this member's kv-node owes to other replicas. A debt is paid when an exchange
// that began after it was listed ends equal. A fallback has no replica to compare, so it has the
// owed replica compared with every other one; its kv-node lists the debt once its hints have left.
// Pure.
#pragma once

#include <map>
#include <vector>

#include "libkv/protocol/messages/repair_messages.h"
#include "libkv/repair/machines/sync_proofs.h"

namespace kv {

class RepairDebts {
 public:
  /// Both must outlive it.
  RepairDebts(const PartitionPeers& peers, const SyncProofs& proofs)
      : peers_(peers), proofs_(proofs) {}

  /// Takes the kv-node's list, and returns the comparisons that would pay it.
  std::vector<RepairTask> on_listed(const std::vector<msg::OwedRepair>& listed, Instant now);
  /// Removes and returns the partition's debts that the proofs pay.
  std::vector<msg::OwedRepair> take_paid(const PartitionKey& partition);
  bool contains(const ReplicaName& replica) const { return debts_.contains(replica); }
  void clear() { debts_.clear(); }

 private:
  struct Debt {
    uint64_t mark = 0;
    Instant since{};  ///< When it was first listed with this mark.
  };

  const PartitionPeers& peers_;
  const SyncProofs& proofs_;
  std::map<ReplicaName, Debt> debts_;
};

}  // namespace kv
