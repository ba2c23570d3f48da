// Counts the live keys of each keyspace, and their bytes, for metrics.
//
// The tally counts stored records, and knows only roughly when they expire, so this reads the data.
// It runs only while somebody asks for its results, and at a bounded rate. It reads a keyspace
// partition by partition, and stops after the partition in which it has seen enough records. A
// small keyspace is thus counted exactly, and a large one by a sample of partitions that changes
// with each round.
//
// Lives on the loop's thread; reads on Lane::read.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "libkv/node/core/replica_core.h"

namespace kv {

struct KeyspaceCount {
  uint64_t partitions = 0;  ///< That were read.
  uint64_t keys = 0;        ///< In these, without deleted and expired ones.
  uint64_t bytes = 0;       ///< Of these keys and their values.
  uint64_t expiring = 0;    ///< Those of the keys that have an expiry.

  void add(const KeyspaceCount& other) {
    partitions += other.partitions;
    keys += other.keys;
    bytes += other.bytes;
    expiring += other.expiring;
  }
};

class KeyspaceCensus {
 public:
  explicit KeyspaceCensus(ReplicaCore& core) : core_(core) {}

  /// Returns the latest counts, and keeps the census running for some minutes. The first call
  /// returns none.
  const std::map<KeyspaceId, KeyspaceCount>& counts();
  bool is_running() const { return task_.size() > 0; }
  void on_tick();

 private:
  struct Slice;
  bool is_countable(const PartitionKey& partition) const;
  bool may_read();
  Task<> run();
  Task<> count_keyspace(KeyspaceId keyspace, std::vector<PartitionKey> partitions);

  ReplicaCore& core_;
  std::map<KeyspaceId, KeyspaceCount> counts_;
  size_t rounds_ = 0;
  int64_t credit_ = 0;
  Instant credited_at_{}, wanted_until_{};
  Wakeup<> tick_;
  TaskGroup task_;
};

}  // namespace kv
