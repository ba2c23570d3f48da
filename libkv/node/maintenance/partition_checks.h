// Reads partitions through beside the writes, one at a time. That finds blocks that have rotted
// unread, and leaves that differ from the data (leaves.h). A partition is checked
//
//   in its turn      one each check_interval
//   after damage     all, one soon after the other: where one block has rotted others may have
//   when asked       those that an operator names, without a pause
//
// Lives on the loop's thread.
#pragma once

#include <set>
#include <vector>

#include "libkv/node/core/replica_core.h"

namespace kv {

class PartitionChecks {
 public:
  explicit PartitionChecks(ReplicaCore& core) : core_(core) {}

  void on_time(Instant now);
  /// Checks the partition whose turn it is. False: there is none, or a walk is running.
  bool check_next();
  /// Returns true while a check runs, or one is still to come after damage or a request.
  bool is_pending() const {
    return core_.damage_met || core_.checks_after_damage > 0 || !asked_.empty() ||
           core_.store.leaves.walks() > 0;
  }

  /// Has these partitions read from the disk, and not from a cache.
  void ask(const std::vector<PartitionKey>& partitions);
  struct Progress {
    size_t copies = 0;   ///< Of the partitions, those that this member holds.
    size_t left = 0;     ///< Asked for, and not read through yet.
    size_t damaged = 0;  ///< Found so since they were asked for. They may be mended by now.
    size_t alone = 0;    ///< Of the damaged, those that no other member has a copy of.
  };
  Progress progress(const std::vector<PartitionKey>& partitions) const;

 private:
  bool is_held(const PartitionKey& partition) const;
  void check_asked();
  void note(const PartitionKey& partition, const Result<std::vector<uint32_t>>& differing);

  ReplicaCore& core_;
  PartitionKey next_;    // Whose turn it is.
  Instant next_due_{};   // The first is due an interval after a start.
  size_t emptying_ = 0;  // Tasks that empty the caches.
  std::set<PartitionKey> asked_, damaged_;
};

}  // namespace kv
