// Drops the copies of partitions that have moved to another member.
//
// The map says which those are, so that nothing need be kept: after a start, and when this member
// has lost a slot, a walk finds what own data there is beside its slots. A copy goes as one
// operation each. Lives on the loop's thread; the walk runs on Lane::read.
#pragma once

#include <set>
#include <vector>

#include "libkv/node/core/replica_core.h"

namespace kv {

class MovedCopies {
 public:
  explicit MovedCopies(ReplicaCore& core) : core_(core) {}

  /// The map has changed.
  void look();
  /// Takes up again what failed.
  void on_time(Instant now);
  bool is_pending() const { return due_ || is_running(); }
  bool is_running() const { return search_.size() > 0; }

 private:
  void begin();
  Task<> find_and_drop();
  void drop(const std::vector<PartitionKey>& found);
  Status drop_copy(const PartitionKey& partition);
  void end_empty_ones();
  Status end_refilling(const PartitionKey& partition);

  ReplicaCore& core_;
  std::set<PartitionKey> held_;  // By the last map.
  bool due_ = true;              // There may be copies that no search has seen, or that are left.
  Instant again_at_{};
  TaskGroup search_;  // It has at most one task.
};

}  // namespace kv
