// Strips the values of hints that have expired (model/value_strip.h). The tombstone that is left is
// small, and its owner takes it even with a full disk.
//
// The hint tally knows when the next hint expires. A walk over all hints then strips those that are
// dead, page by page, and notes when the next one is due. Lives on the loop's thread.
#pragma once

#include <optional>
#include <string>

#include "libkv/node/core/replica_core.h"

namespace kv {

class HintExpiry {
 public:
  explicit HintExpiry(ReplicaCore& core) : core_(core) {}

  /// Hints that had expired at `dead_by` are due. Call it every 100 ms or so.
  void on_time(WallTime dead_by);
  /// Ends the rest between two walks. Returns false if no hint is due, or if a walk has just ended.
  bool hurry();

 private:
  struct Page;
  bool is_due() const;
  Task<> strip_all();
  Task<> strip_in_turn(const std::string& key);
  bool strip(const std::string& key, const Result<Lookup>& found);

  ReplicaCore& core_;
  WallTime dead_by_{};
  std::optional<Instant> ended_;  // Of the last walk.
  Instant rest_until_{};
  TaskGroup walk_;  // It has at most one task.
};

}  // namespace kv
