// What kv-repairs compare: roots, leaves, and the keys with their digests of leaves that differ.
// Lives on the loop's thread; keys are listed by a walk over the partition on Lane::read.
//
// Every answer comes once the log has all that it speaks of: a repair that is owed to this member
// is struck where its copy is found equal, and a crash here must not take back what it was struck
// for.
#pragma once

#include "libkv/base/planted.h"
#include "libkv/node/core/replica_core.h"

namespace kv {

class TreeAnswers {
 public:
  explicit TreeAnswers(ReplicaCore& core) : core_(core) {}

  /// Partitions that this member does not hold, that were planned with an older map, or whose tree
  /// is not built yet are left out.
  void on(Asker asker, const msg::TreeRoots& request, Instant deadline);
  /// busy: the tree is being built; corrupt: the partition cannot be read through.
  void on(Asker asker, const msg::TreeLeaves& request, Instant deadline);
  void on(Asker asker, const msg::LeafKeys& request, Instant deadline);
  /// Only a kv-repair of 0.7.0 asks this. After the refusal, it compares the keys instead.
  void on(Asker asker, const msg::StreamPage& request, Instant deadline);

 private:
  Answer place(Epoch planned, const PartitionKey& partition) const;
  /// True until the copy counts for every request again, so also while it waits to take part in
  /// rounds, and while the start has no verdict. Until then no other copy may rely on it.
  bool is_refilling(const PartitionKey& partition) const {
    if (KV_PLANTED(trust_returning_copies))
      return core_.partitions.in_doubt || core_.partitions.refilling.contains(partition);
    return core_.partitions.is_silent(partition);
  }
  template <typename Request>
  void refuse(Asker asker, const Request& request, Answer why);
  template <typename Request, typename Told>
  void answer_when_durable(Asker asker, const Request& request, Told told);

  ReplicaCore& core_;
};

}  // namespace kv
