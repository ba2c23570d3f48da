// Owed repairs, and partitions that lack something here, as kv-repairs and coordinators see them:
// incurred, listed, paid. Lives on the loop's thread.
#pragma once

#include "libkv/node/core/replica_core.h"

namespace kv {

class OwedAnswers {
 public:
  explicit OwedAnswers(ReplicaCore& core) : core_(core) {}

  /// Members that are no slots of a partition are passed over, as is this one.
  void on(Asker asker, const msg::Owe& request, Instant deadline);
  void on(Asker asker, const msg::OwedList& request, Instant deadline);
  /// stale_epoch: a partition's slots have changed since it was found level; it is refilling still.
  void on(Asker asker, const msg::OwedPaid& request, Instant deadline);
  void on(Asker asker, const msg::MoveStatus& request, Instant deadline);

  /// Nothing is owed to a member whose slot has moved on, nor by one that has left the partition:
  /// the slots are compared after each change.
  void forgive_who_left();
  /// Copies that had lost something are compared once more where their rows have changed since they
  /// became level: then they take part in rounds for linearizable keys again.
  void return_to_rounds();

 private:
  void note_synced_when_durable(const msg::OwedPaid& request);
  bool has_registers(const PartitionKey& partition) const;
  bool returns_by_steps(const PartitionKey& partition) const;
  template <typename Request>
  bool apply_or_refuse(Asker asker, const Request& request, const WriteBatch& batch);
  template <typename Request>
  void answer_when_durable(Asker asker, const Request& request, Answer answer);

  ReplicaCore& core_;
};

}  // namespace kv
