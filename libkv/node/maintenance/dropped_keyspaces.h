// Removes the data of keyspaces that were dropped (kv-keyspace drop).
//
// The map says which those are. Nothing of them comes any more, as every write names its keyspace,
// and no later one has the same number. So each member removes its own data when it learns of it,
// by whole ranges; the trees of the partitions that had any are built anew. Hints end where they
// are delivered.
//
// Lives on the loop's thread; what there is is looked for on Lane::read.
#pragma once

#include <map>
#include <set>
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
  using Found = std::map<PartitionKey, std::vector<KeyspaceId>>;
  void begin();
  void remove(const Found& found);
  Status remove_from(const PartitionKey& partition, const std::vector<KeyspaceId>& keyspaces);

  ReplicaCore& core_;
  std::set<KeyspaceId> done_;
  bool running_ = false;
  Instant again_at_ = Instant::max();
};

}  // namespace kv
