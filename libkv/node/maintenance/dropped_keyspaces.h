// Removes the records and hints of keyspaces that were dropped or emptied (kv-keyspace).
//
// Nothing writes to such a keyspace any more, and no later one has the same id. So each member
// removes its own share when it learns of the drop, by whole ranges, and looks again after each
// start. The trees of the partitions that had records are built anew. The hints can never be
// delivered, and would hold up owed repairs, purges and the removal of members.
//
// Lives on the loop's thread, and searches on Lane::read.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "libkv/node/core/replica_core.h"

namespace kv {

class DroppedKeyspaces {
 public:
  explicit DroppedKeyspaces(ReplicaCore& core) : core_(core) {}

  /// The map has changed.
  void look();
  /// Takes up again what failed.
  void on_time(Instant now);
  bool is_pending() const { return running_ || again_at_ != Instant::max(); }

 private:
  using Records = std::map<PartitionKey, std::vector<KeyRange>>;
  using Hints = std::map<std::pair<PartitionKey, KeyspaceId>, HintTally::Amount>;
  void find_hints();
  Status remove_hints(const Hints& found);
  void find_records(std::vector<PartitionKey> partitions);
  Status remove_records(const Records& found);
  Status remove_from(const PartitionKey& partition, std::vector<KeyRange> ranges);
  void finish(const Status& status);

  ReplicaCore& core_;
  std::vector<KeyspaceId> dropped_;  // The map's list that the next two refer to.
  bool hints_are_removed_ = false;
  std::set<PartitionKey> cleared_;
  bool running_ = false;
  Instant again_at_ = Instant::max();
};

}  // namespace kv
