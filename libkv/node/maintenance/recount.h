// Counts the records that a restart has left out of the tally (partitions/record_tally.h), by
// reading one partition after another.
//
// Keyspaces with a size limit come first, and at once. So do the cp keyspaces after a start,
// because the same pass finds their intents. The others begin half a minute after the start, and
// work for a fifth of the time, unless the disk is full or an admin has asked for space. No record
// is read twice.
//
// Lives on the loop's thread; reads on Lane::read.
#pragma once

#include <optional>

#include "libkv/node/core/replica_core.h"
#include "libkv/node/maintenance/intent_search.h"

namespace kv {

class Recount {
 public:
  Recount(ReplicaCore& core, IntentSearch& intents) : core_(core), intents_(intents) {}

  /// Call it every 100 ms or so. REQUIRES: there is a map.
  void on_time();
  /// From now on it neither waits nor rests.
  void hurry() { hurries_ = true; }
  /// Returns true if the tally lacks some partition of this member.
  bool is_pending() const { return is_pending_; }
  /// Call it after each new map.
  void look();

 private:
  struct Part {
    PartitionKey partition;
    std::optional<KeyspaceId> keyspace;
    bool is_urgent = false;
    bool finds_intents = false;
  };
  struct Walked;
  std::optional<Part> next_limited() const;
  std::optional<Part> next_of(const PartitionKey& partition) const;
  void count(const Part& part);
  void end_walk(const Part& part, const Walked& walked, const Status& status);

  ReplicaCore& core_;
  IntentSearch& intents_;
  std::vector<PartitionKey> held_;
  bool is_pending_ = true, is_walking_ = false, hurries_ = false;
  bool is_turn_of_intents_ = false;
  Duration retry_pause_{};
  Duration worked_{};  // Since the last rest.
  Instant rests_until_{}, retries_at_{};
};

}  // namespace kv
