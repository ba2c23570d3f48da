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

#include <map>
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
  bool is_pending() const { return is_running() || again_at_ != Instant::max(); }
  bool is_running() const { return !news_.is_awaited(); }

 private:
  using Records = std::map<PartitionKey, std::vector<KeyRange>>;
  struct HintCounter;
  struct KeyPage;
  Task<> run();
  Task<> wait_to_retry(const Error& why);
  Task<> halt_if_stopping();
  Task<Status> remove_hints();
  Task<Status> remove_records(std::vector<PartitionKey> partitions);
  int64_t budget_for_keys(const Records& found) const;
  Task<> remove_keys(Records* left);
  Task<bool> remove_key(const std::string& key, int64_t* budget_bytes);
  Task<> wait_for_log_and_room();
  Status drop_ranges(Records found);
  Status remove_from(const PartitionKey& partition, std::vector<KeyRange> ranges);

  ReplicaCore& core_;
  Instant again_at_ = Instant::max();
  Wakeup<> news_;  // A map has come, or a retry is due.
  Task<> task_ = run();
};

}  // namespace kv
