// Takes out damage that is met while a kv-node runs. A block that fails its checksum makes its own
// keys unreadable, and keeps its partition from having a Merkle tree. The member's kv-repair asks
// for it to be mended once the other copies have all that can still be read here
// (repair/machines/damaged_copies.h). If no other copy has those keys, an admin must ask.
//
//   walk over the partition ─▶ the keys that broken blocks may hold ─▶ drop them ─▶ refill
//
// Other blocks may hold versions of the same keys. They are dropped, too: nobody can tell any more
// whether they are newer than what was lost. So a block that reaches into a second partition waits
// until the other copies of that one are known to be whole as well.
//
// Lives on the loop's thread; walks run on Lane::read.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "libkv/node/core/replica_core.h"

namespace kv {

class Mending {
 public:
  explicit Mending(ReplicaCore& core) : core_(core) {}

  /// busy: another partition is being mended, or this one waits for a second one. corrupt: the
  /// damage reaches into hints or into rows that only a start reads, or its end is not known.
  void on(Asker asker, const msg::Mend& request, Instant deadline);

  /// Drops the damaged blocks of these copies although no other copy can replace them.
  void accept_loss(const std::vector<PartitionKey>& partitions);
  /// Forgets damage that is gone, and mends the next copy whose loss was accepted.
  void on_time();
  /// The copies whose damage cannot be dropped. Only an empty directory helps then.
  const std::set<PartitionKey>& not_mended() const { return not_mended_; }

 private:
  Task<> mend_and_answer(Asker asker, msg::Mend request);
  Task<> mend_unasked(PartitionKey partition);
  Task<Answer> mend(PartitionKey partition);
  Status drop(const PartitionKey& wanted, const std::vector<KeyRange>& damaged);
  /// True if kv-repair has asked for the partition of late: its other copies are whole.
  bool may_drop(const PartitionKey& partition);
  bool may_drop_all(const std::vector<PartitionKey>& partitions);

  ReplicaCore& core_;
  bool is_walking_ = false;  // Only one of the tasks may walk and drop at a time.
  std::set<PartitionKey> accepted_, not_mended_;
  std::map<PartitionKey, Instant> asked_at_;
  /// The partitions that a partition's broken blocks reach into, itself among them.
  std::map<PartitionKey, std::vector<PartitionKey>> waits_for_;
  TaskGroup tasks_;
};

}  // namespace kv
