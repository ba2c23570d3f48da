// Removes the records and hints of keyspaces that were dropped or emptied (kv-keyspace).
//
// Nothing writes to such a keyspace any more, and no later one has the same id. So each member
// removes its own share when it learns of the drop, and looks again after each start. The hints can
// never be delivered, and would hold up owed repairs, purges and the removal of members.
//
// A keyspace has a range in every partition, between those of the others. Dropping the ranges makes
// the engine rewrite the tables around them, and the Merkle trees must be built again from all
// data. That pays only if the keyspace has an eighth of the member's bytes. A smaller one is
// removed key by key, which leaves the other keyspaces alone. On a full disk, only a very small one
// is, because a removal for each key would use up the space that is kept for deletes.
//
// Lives on the loop's thread, and searches on Lane::read.
#pragma once

#include <functional>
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
  bool is_running() const { return running_; }

 private:
  using Records = std::map<PartitionKey, std::vector<KeyRange>>;
  using Hints = std::map<std::pair<PartitionKey, KeyspaceId>, HintTally::Amount>;
  void find_hints();
  Status remove_hints(const Hints& found);
  void find_records(std::vector<PartitionKey> partitions);
  struct Removal;
  using RemovalPointer = std::shared_ptr<Removal>;
  void begin_removal(Records found, std::function<void(const Status&)> done);
  void list_page(const RemovalPointer& removal);
  void remove_page(const RemovalPointer& removal, const std::vector<std::string>& keys);
  Status remove_key(Removal* removal, const std::string& key, const Result<Lookup>& found);
  void end_step(const RemovalPointer& removal);
  Status drop_ranges(Records found);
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
