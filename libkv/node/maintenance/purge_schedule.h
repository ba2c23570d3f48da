// Decides where a purge is worth a walk over the records, from the kv-node's tally.
//
//   a keyspace in a partition   if an eighth of its records or of its bytes is dead; a smaller part
//                               if the disk is full, or the keyspace nears its size limit; or once
//                               the dead records that scans have passed add up to an eighth
//   a whole partition           if an eighth of its records is dead, if it has dead records from
//                               before a restart, or a long clock; and once a day
//
// Nothing here decides what is purged. Lives on the loop's thread.
#pragma once

#include <map>
#include <optional>
#include <utility>

#include "libkv/node/core/replica_core.h"

namespace kv {

class PurgeSchedule {
 public:
  explicit PurgeSchedule(ReplicaCore& core) : core_(core) {}

  /// A purge leaves records alone that died after this time, because the other replicas may not
  /// have them yet. Safety does not depend on it: purge rounds and the memory of put ids provide
  /// that.
  WallTime old_enough() const;

  /// Returns what is due in the partition, if anything.
  std::optional<msg::DeadRecords> due(const PartitionKey& partition);
  /// Returns true if due() will return something without further deletes or expiries. That does not
  /// include a daily sweep that is still to come.
  bool is_pending(const PartitionKey& partition) const;
  /// Returns true if purges must not rest beside clients.
  bool is_urgent() const;

  /// A listing begins, of the records that died until `then`.
  void on_listing(const msg::DeadKeys& request, WallTime then);
  /// The listing has reached the partition's end.
  void on_listed(const msg::DeadKeys& request);

 private:
  using Place = std::pair<PartitionKey, KeyspaceId>;
  struct Moment {
    WallTime dead_by;
    Instant now;
  };
  std::optional<msg::DeadRecords> due_at(const PartitionKey& partition, const Moment& at) const;
  bool is_short_of_space(const Keyspace& keyspace) const;
  bool is_rest_due(const Place& place, const RecordAmount& dead, Instant now) const;
  bool is_trim_due(const PartitionKey& partition, WallTime then) const;
  WallTime soon() const;
  Duration purge_age() const { return core_.settings.purge_age / core_.settings.timer_speedup; }

  ReplicaCore& core_;
  std::map<PartitionKey, Instant> sweep_at_;
  std::map<PartitionKey, WallTime> listed_until_;  // Older records were in the last whole list.
  std::map<PartitionKey, WallTime> first_part_until_;
  std::map<Place, Instant> rest_at_;  // When the records that a purge has left are due.
};

}  // namespace kv
