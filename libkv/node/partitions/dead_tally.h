// About how many records of each partition are dead: deletes, and values whose time is over. It
// says where a purge is worth a walk, and decides nothing.
//
// Only records made since `began` are counted; a walk now and then finds the others. Values that
// will expire are counted by when, in steps that are coarse where a value lives long:
//
//   now ──┤ dead ├─ 1 s ─┼─ 1 s ─┼── … ──┼──── a sixteenth of its life ────┼──▶
//
// Lives on the loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "libkv/base/time.h"
#include "libkv/model/ids.h"
#include "libkv/model/record.h"

namespace kv {

class DeadTally {
 public:
  explicit DeadTally(WallTime began) : began_(began) {}

  /// A record has taken another's place; either may be empty.
  void changed(const PartitionKey& partition, const Record& before, const Record& after);
  /// Returns when the record counts as dead, if ever. Any thread may call it.
  std::optional<WallTime> death_of(const Record& record) const;
  void add(const PartitionKey& partition, WallTime death, int64_t count);
  uint64_t dead(const PartitionKey& partition, WallTime now);
  /// How many will be dead at `then`, which may lie ahead. It changes nothing.
  uint64_t dead_by(const PartitionKey& partition, WallTime then) const;
  /// Counts by placement; a placement without dead records is missing.
  std::map<PlacementId, uint64_t> dead(WallTime now);
  /// A record with a long clock was written.
  void note_long_clock(const PartitionKey& partition, WallTime now) {
    partitions_[partition].long_clock_at = now;
  }
  /// When the last one was; 1970 if none was.
  WallTime long_clock_at(const PartitionKey& partition) const {
    const auto found = partitions_.find(partition);
    return found == partitions_.end() ? WallTime{} : found->second.long_clock_at;
  }
  void forget(const PartitionKey& partition) { partitions_.erase(partition); }

 private:
  struct Partition {
    int64_t dead = 0;  ///< Until `settled`. Below zero where uncounted ones have gone.
    WallTime settled{};
    WallTime long_clock_at{};
    std::map<WallTime, int64_t> dying;  ///< By when.
  };

  const WallTime began_;
  std::map<PartitionKey, Partition> partitions_;
};

}  // namespace kv
