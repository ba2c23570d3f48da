// A fallback that has become an owner merges the hints it holds for the partition into its own
// data: what they acknowledged is read from its slot from then on.
//
// The hints themselves stay until they are struck: they may name owners who still lack them, and
// what was meant for an owner of before goes to the present ones (kv-repair delivers them).
// Partitions one after another, a bounded number of hints at a time. Repeating it changes nothing,
// so that after a restart it is simply done again. Lives on the loop's thread.
#pragma once

#include <set>
#include <vector>

#include "libkv/node/core/replica_core.h"
#include "libkv/node/requests/writes.h"

namespace kv {

class HintPromotion {
 public:
  HintPromotion(ReplicaCore& core, Writes& writes) : core_(core), writes_(writes) {}

  /// The map has changed, or the hints have been counted.
  void look();
  /// Takes up again, now and then, what could not be read or written.
  void on_time(Instant now);

 private:
  struct Page;
  Task<> promote_all(std::vector<PartitionKey> partitions);
  Task<bool> promote_partition(PartitionKey partition);
  Task<bool> promote_hint(PartitionKey partition, const HintRow& row);

  ReplicaCore& core_;
  Writes& writes_;
  std::set<PartitionKey> done_;  // Since it became a slot.
  Instant look_again_{};
  TaskGroup task_;  // It has at most one task.
};

}  // namespace kv
