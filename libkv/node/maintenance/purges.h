// A kv-node's part in a purge (repair/machines/purger.h): it tells how much is dead, lists dead
// records, and drops those that all copies have agreed on. Long clocks are trimmed, and expired
// values stripped, in the same way.
//
// Records that were read before a purge are refused after it. A copy itself may be older, too:
// where a disk was set back, or a partition comes back to a member that still had its old copy.
// Such a copy may show records that were purged since, so it is *outdated*: it serves nothing, and
// is dropped and filled anew once kv-repair has seen a whole copy elsewhere. If there is none, it
// is the best that is left, and an admin can adopt it.
//
// Lives on the loop's thread; walks run on Lane::read.
#pragma once

#include <optional>

#include "libkv/node/core/replica_core.h"
#include "libkv/node/maintenance/purge_schedule.h"

namespace kv {

class Purges {
 public:
  explicit Purges(ReplicaCore& core) : core_(core) {}

  void on(Asker asker, const msg::PurgeStatus& request, Instant deadline);
  void on(Asker asker, const msg::DeadKeys& request, Instant deadline);
  void on(Asker asker, const msg::Purge& request, Instant deadline);
  void on(Asker asker, const msg::DropCopy& request, Instant deadline);

  /// The map has changed from `before`, or (null) it is known now whether this disk is behind.
  /// REQUIRES: there is a map.
  void keep_up(const MapPointer& before);
  /// Takes up what has to wait until a partition has refilled. Call it every 100 ms or so.
  void on_time();
  /// Returns true if some partition is pending (purge_schedule.h).
  bool is_pending() const;
  WallTime old_enough() const { return schedule_.old_enough(); }

 private:
  bool may_drop_at_once(const PartitionKey& partition) const;
  bool is_new_here(const PartitionKey& partition, const MapPointer& before) const;
  std::vector<PartitionKey> drop_stale(const std::vector<PartitionKey>& stale);
  void catch_up(const std::vector<PartitionKey>& partitions);
  Task<Answer> purge_in_turn(Epoch epoch, PartitionKey partition, msg::KeyDigest key);
  Answer purge_one(const PartitionKey& partition, const msg::KeyDigest& key,
                   const std::string& engine_key, const Result<Lookup>& found,
                   std::optional<uint64_t>* uncovered);

  ReplicaCore& core_;
  PurgeSchedule schedule_{core_};
  Instant settle_at_{};
  bool waits_ = false;             // For partitions to refill.
  bool has_failed_write_ = false;  // A drop or the row of a round has failed, and is retried.
};

}  // namespace kv
