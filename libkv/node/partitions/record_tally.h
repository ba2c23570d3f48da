// Counts the records and bytes of each keyspace in each partition, and how many of them are dead:
// deleted, or expired. Purges, size limits and the engine's reclaiming all go by these numbers.
//
// Every write updates them. They are kept in memory only, so after a restart a partition counts
// only the records made since, until a walk has counted the others (maintenance/recount.h).
// Values that will expire are counted by their time, in steps that grow with their life:
//
//   now ──┤ dead ├─ 1 s ─┼─ 1 s ─┼── … ──┼──── a sixteenth of its life ────┼──▶
//
// Lives on the loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "libkv/base/time.h"
#include "libkv/model/ids.h"
#include "libkv/model/record.h"

namespace kv {

struct RecordAmount {
  int64_t records = 0;
  int64_t bytes = 0;          ///< Of their keys and values in the engine, before compression.
  int64_t value_bytes = 0;    ///< The part of `bytes` that clients' values take.
  int64_t deleted_bytes = 0;  ///< The part of `bytes` in records that have only tombstones.

  void add(const RecordAmount& other, int sign = 1) {
    records += sign * other.records;
    bytes += sign * other.bytes;
    value_bytes += sign * other.value_bytes;
    deleted_bytes += sign * other.deleted_bytes;
  }
  friend bool operator==(const RecordAmount&, const RecordAmount&) = default;
};

/// The contribution of one stored record to a tally. The default is a key without a record.
struct TalliedRecord {
  TalliedRecord() = default;
  /// `stored_bytes` is the size of its key and value in the engine. Any thread may call this.
  TalliedRecord(const Record& record, size_t stored_bytes);

  RecordAmount amount;
  WallTime made{};
  WallTime death = WallTime::max();  ///< The end of the step in which it dies.
};

/// The records of one keyspace in one partition. A plain value.
class KeyspaceTally {
 public:
  void add(const TalliedRecord& record, int sign = 1);
  void add(const KeyspaceTally& other);
  /// Merges the steps up to `then`, which bounds their number.
  void settle(WallTime then);

  const RecordAmount& all() const { return all_; }
  /// Returns what is dead at `then`, or at the time of the last settle() if that is later.
  RecordAmount dead_by(WallTime then) const;
  /// Returns how often scans have passed a dead record since the last listing for a purge.
  uint64_t dead_passed() const { return dead_passed_; }
  void set_dead_passed(uint64_t count) { dead_passed_ = count; }

 private:
  void add_dying(WallTime death, const RecordAmount& amount, int sign);

  RecordAmount all_, dead_;
  uint64_t dead_passed_ = 0;
  WallTime settled_{};
  std::map<WallTime, RecordAmount> dying_;
};

class RecordTally {
 public:
  using Keyspaces = std::map<KeyspaceId, KeyspaceTally>;
  using KeyspaceFilter = std::function<bool(KeyspaceId)>;

  /// `restarted` is the time of this start, or nothing if the directory began empty.
  explicit RecordTally(std::optional<WallTime> restarted) : restarted_(restarted) {}

  /// Notes that a record has replaced another.
  void changed(const PartitionKey& partition, KeyspaceId keyspace, const TalliedRecord& before,
               const TalliedRecord& after);
  /// Notes that all records of the partition were dropped.
  void dropped(const PartitionKey& partition);
  /// The same for the keyspaces that `is_dropped` selects.
  void dropped(const PartitionKey& partition, const KeyspaceFilter& is_dropped);
  /// Notes that the partition has changed in an unknown way, and needs a recount.
  void invalidate(const PartitionKey& partition);
  /// Counts those calls. Nothing else makes a counted partition uncounted.
  uint64_t invalidations() const { return invalidations_; }
  void settle(WallTime then);

  /// Call this when a walk over the partition, or over one of its keyspaces, takes its snapshot.
  /// Only one runs at a time.
  void begin_count(const PartitionKey& partition, std::optional<KeyspaceId> keyspace);
  /// Replaces the counts with those of the walk, plus the writes since it began. Does nothing if
  /// records were dropped meanwhile.
  void end_count(const Keyspaces& walked);
  /// Notes that each of its keyspaces has been counted on its own.
  void note_counted(const PartitionKey& partition);
  void cancel_count(const PartitionKey& partition);
  bool is_counted(const PartitionKey& partition) const;
  bool is_counted(const PartitionKey& partition, KeyspaceId keyspace) const;

  /// The reference is valid until the next change.
  const Keyspaces& of(const PartitionKey& partition) const;
  /// Returns the keyspace's bytes in all partitions. It is too low while some are not counted.
  uint64_t bytes_of(KeyspaceId keyspace) const;
  /// Returns the part of bytes_of() that counts against the keyspace's size limit. A delete makes
  /// room at once, although its purge may have to wait. Tombstones count only once they outweigh
  /// the other records, so that they cannot fill the disk either.
  uint64_t limited_bytes_of(KeyspaceId keyspace) const;
  uint64_t bytes() const;
  /// Returns by how many bytes the records have grown since the start, counted or not.
  int64_t growth() const { return growth_; }

  /// Returns null if no record of the keyspace was counted there. It is valid until the next
  /// change.
  KeyspaceTally* find(const PartitionKey& partition, KeyspaceId keyspace) {
    Keyspaces& keyspaces = at(partition).keyspaces;
    const auto found = keyspaces.find(keyspace);
    return found != keyspaces.end() ? &found->second : nullptr;
  }

  /// Notes that a record with a long clock was written.
  void note_long_clock(const PartitionKey& partition, WallTime now) {
    at(partition).long_clock_at = now;
  }
  /// Returns when the last one was written, or 1970.
  WallTime long_clock_at(const PartitionKey& partition) const;

 private:
  struct Partition {
    Keyspaces keyspaces;
    bool has_old_records = false;           ///< Records from before the restart are counted.
    std::vector<KeyspaceId> counted_alone;  ///< The same for single keyspaces.
    bool is_invalid = false;
    WallTime long_clock_at{};
  };
  struct Count {
    PartitionKey partition;
    std::optional<KeyspaceId> keyspace;
    Keyspaces written;
  };
  Partition& at(const PartitionKey& partition);
  const Partition* find(const PartitionKey& partition) const;
  int64_t erase(Partition* partition, const KeyspaceFilter& is_erased);

  const std::optional<WallTime> restarted_;
  std::map<PlacementId, std::vector<Partition>> partitions_;
  std::map<KeyspaceId, RecordAmount> totals_;
  std::optional<Count> count_;
  int64_t growth_ = 0;
  uint64_t invalidations_ = 0;
};

}  // namespace kv
