// How many hints there are and how many bytes they take, by partition: for the budget, and to know
// where a read or a new owner must look for hints at all.
//
// A walk over a snapshot counts them beside the writes, which add their changes, so the sum is
// exact, as with leaves.h. It runs at the start, and whenever another block turns out damaged,
// because nobody can deliver the hints in such a block. Until the walk is over, a partition *may*
// hold hints, and the budget counts what is known so far. Lives on the loop's thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "libkv/base/lane_tasks.h"
#include "libkv/base/task_group.h"
#include "libkv/model/ids.h"
#include "libkv/node/formats/stored_hint.h"
#include "libkv/storage/engine.h"

namespace kv {

class HintTally {
 public:
  /// Gets the status of each walk, and what it could not read.
  using Counted = std::function<void(const Status&, const UnreadableHints&)>;
  /// Starts the first count. `engine` and `tasks` must outlive the tally.
  void begin(Engine& engine, LaneTasks& tasks, Counted counted);
  /// Repeats the walk if it has failed, and not because of damage.
  void retry_count();

  /// A hint's stored size was `before` bytes and is `after` bytes now; 0: it is not there.
  void changed(const PartitionKey& partition, size_t before, size_t after);

  struct Amount {
    int64_t count = 0, bytes = 0;
  };
  /// All hints in a range of the partition were removed, unreadable ones included.
  void dropped(const PartitionKey& partition, const KeyRange& range, const Amount& amount);

  /// Takes note of a hint that does not decode: it stays where it is, and counted, but nobody can
  /// deliver it. False: that was known, or there are too many to know.
  bool note_unreadable(const PartitionKey& partition, BytesView key);

  /// The same for a block, told apart by `what`. A new one starts another count.
  bool note_damage(const std::string& what);

  /// No hint that has values expires before this time. It is 1970 until a walk has found it.
  WallTime next_expiry() const { return next_expiry_; }
  void note_expiry(WallTime time) { next_expiry_ = std::min(next_expiry_, time); }
  /// A walk begins, which notes the expiries of all hints again.
  void forget_expiries() { next_expiry_ = WallTime::max(); }

  bool is_counted() const { return counted_; }
  bool may_hold(const PartitionKey& partition) const;
  /// Whether it may hold any but unreadable ones; where counting failed, that is not to be
  /// expected.
  bool may_deliver(const PartitionKey& partition) const;
  uint64_t count() const { return static_cast<uint64_t>(count_ < 0 ? 0 : count_); }
  uint64_t unreadable() const { return unreadable_.size(); }
  /// Rises with every hint that is added or grows.
  uint64_t version() const { return version_; }
  uint64_t bytes() const { return static_cast<uint64_t>(bytes_ < 0 ? 0 : bytes_); }
  /// Those that hold any. REQUIRES: is_counted().
  std::vector<PartitionKey> partitions() const;

 private:
  Task<> count_again();

  Engine* engine_ = nullptr;
  LaneTasks* tasks_ = nullptr;
  Counted on_counted_;
  uint64_t walks_ = 0;  // Only the result of the latest walk counts.
  bool needs_retry_ = false;
  bool counted_ = false;
  bool failed_ = false;
  uint64_t version_ = 1;
  WallTime next_expiry_{};
  int64_t count_ = 0;  // Below zero while only removals have been seen.
  int64_t bytes_ = 0;
  std::map<PartitionKey, int64_t> by_partition_;
  std::map<PartitionKey, int64_t> unreadable_by_partition_;
  std::set<std::string, std::less<>> unreadable_;  // Their keys.
  std::set<std::string> damage_;
  TaskGroup counts_;
};

}  // namespace kv
