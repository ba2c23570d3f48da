// What damage comes to: which partitions refill, and to whom lost hints are owed. Lives on the
// loop's thread.
#pragma once

#include <vector>

#include "libkv/node/core/replica_core.h"

namespace kv {

class Damage {
 public:
  explicit Damage(ReplicaCore& core) : core_(core) {}

  /// The disk came back empty in a cluster that had data here.
  Status mark_all_refilling();
  /// What recovery found damaged, and rows of a start: what they said is not known, so that
  /// everything refills. It is written now, or, on a full disk, before the next write. Errors: the
  /// engine's.
  Status mark(const std::vector<CorruptRange>& ranges, const UnreadableRows& rows);
  /// What is pending until there is a map: which partitions are meant by "everything", and to whom
  /// lost hints are owed. "Everything" stays pending until the map is known to be current.
  void settle_pending();
  /// The start was confirmed by voters whose maps are no newer than `epoch`.
  void note_verdict(Epoch epoch);

 private:
  bool has_current_map() const;
  bool mark_partitions(const KeyRange& range, WriteBatch* batch);
  void owe_lost_hints(WriteBatch* batch);

  ReplicaCore& core_;
  Epoch verdict_epoch_ = 0;
  bool settling_failed_ = false;  // Told once.
};

}  // namespace kv
