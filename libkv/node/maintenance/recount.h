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
  bool is_pending() const { return uncounted_.has_value(); }
  /// Call it after each new map.
  void look();

 private:
  struct Part {
    PartitionKey partition;
    std::optional<KeyspaceId> keyspace;
    bool is_urgent = false;
    bool finds_intents = false;
  };
  struct Counter;
  std::optional<Part> next_limited() const;
  std::optional<Part> next_of(const PartitionKey& partition) const;
  void find_uncounted();
  std::optional<Part> next_part(bool is_turn_of_intents, Instant rests_until) const;
  Task<> run();
  Task<Status> count(Part part);

  ReplicaCore& core_;
  IntentSearch& intents_;
  std::vector<PartitionKey> held_;
  std::optional<Part> uncounted_ = Part();  // The first one. Without a map, nothing is counted.
  uint64_t seen_invalidations_ = 0;
  bool hurries_ = false;
  Wakeup<> tick_;
  Task<> task_ = run();
};

}  // namespace kv
