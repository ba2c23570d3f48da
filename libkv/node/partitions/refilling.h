// Partitions in which this member lost durable data and is not yet level with the other slots: it
// takes merges there, but neither mints nor counts for strict reads.
//
// Where there may be linearizable keys, a copy that is level stays out of their rounds until its
// row has changed, and it has been found level once more by then: before, somebody may count on
// what was lost with the data, and have it agreed on.
//
// Durable rows. Damage that is not bound to partitions (a wiped disk, a lost log) is kept as one
// row "everything", until the current map says which partitions that is; hints that were lost
// likewise, until the map says to whom they are to be owed as repairs. Marks count in memory at
// once; they end only when their removal was applied.
//
// Lives on the loop's thread; load() reads the rows.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "libkv/model/ids.h"
#include "libkv/node/partitions/start_rows.h"
#include "libkv/storage/engine.h"

namespace kv {

class Refilling {
 public:
  /// Errors: corrupt (a row), io.
  static Result<Refilling> load(Engine& engine, UnreadableRows* unreadable);

  void mark(const PartitionKey& partition, WriteBatch* batch);
  /// Adds the row of a marked partition again, because the write of its first batch may have
  /// failed.
  void rewrite_mark(const PartitionKey& partition, WriteBatch* batch) const;
  /// As mark(), for a copy that has lost only these ranges.
  void mark_ranges(const PartitionKey& partition, std::vector<KeyRange> lost, WriteBatch* batch);
  /// Returns the ranges in which the copy may lack records. After a restart that is all of it.
  std::vector<KeyRange> lost_ranges(const PartitionKey& partition) const;
  /// Everything that the current map makes this member hold.
  void mark_all(WriteBatch* batch);
  /// Lists these partitions as refilling, in memory only. REQUIRES: all_is_pending().
  void list_for_now(const std::vector<PartitionKey>& partitions);
  /// The map is known: turns "everything" into these partitions. Nothing to do unless pending,
  /// which it is until all_was_named().
  void name_all(const std::vector<PartitionKey>& partitions, WriteBatch* batch);
  void all_was_named() { all_ = false; }
  bool all_is_pending() const { return all_; }

  void mark_hints_lost(WriteBatch* batch);
  bool hints_lost_is_pending() const { return hints_lost_; }
  /// Their repairs are owed by the same batch. Pending until hints_were_owed().
  void hints_are_owed(WriteBatch* batch) const;
  void hints_were_owed() { hints_lost_ = false; }

  bool contains(const PartitionKey& partition) const {
    return all_ || partitions_.count(partition) != 0;
  }
  bool has_caught_up(const PartitionKey& partition) const { return caught_up_.contains(partition); }
  /// The copy has all that the others have, and waits only for an admin to accept the loss in
  /// another keyspace. The note is in memory only.
  void note_caught_up(const PartitionKey& partition) {
    if (!all_ && partitions_.contains(partition)) caught_up_.insert(partition);
  }
  /// True if it takes part in no round for linearizable keys.
  bool is_silent(const PartitionKey& partition) const {
    return contains(partition) || returning_.count(partition) != 0;
  }

  /// Adds the row's removal to `batch`; false if it is not marked.
  bool end(const PartitionKey& partition, WriteBatch* batch) const;
  /// Forgets a mark whose removal was applied.
  void forget(const PartitionKey& partition) {
    partitions_.erase(partition);
    returning_.erase(partition);
    accepted_.erase(partition);
    caught_up_.erase(partition);
    only_lost_.erase(partition);
  }

  /// Notes that an admin has accepted the loss in this copy: its refill may end without a whole
  /// source. The note is in memory only, and ends with the mark or with a new loss.
  void accept_loss(const PartitionKey& partition) {
    if (is_silent(partition)) accepted_.insert(partition);
  }
  /// Notes whether another copy was whole when the admin accepted the loss.
  void note_whole_elsewhere(const PartitionKey& partition, bool is_whole_elsewhere) {
    whole_elsewhere_.erase(partition);
    if (is_whole_elsewhere) whole_elsewhere_.insert(partition);
  }
  /// Returns true if the copy is to count even if it has missed a purge. Beside a whole copy that
  /// would only bring deleted keys back.
  bool is_adopted(const PartitionKey& partition) const {
    return accepted_.contains(partition) && !whole_elsewhere_.contains(partition);
  }
  const std::set<PartitionKey>& accepted() const { return accepted_; }

  /// In place of end() and forget() where there are linearizable keys. `changed`: its row's epoch.
  bool end_but_for_rounds(const PartitionKey& partition, Epoch changed, WriteBatch* batch) const;
  void await_change(const PartitionKey& partition, Epoch changed) {
    partitions_.erase(partition);
    returning_[partition] = changed;
  }
  /// The row has changed.
  void compare_again(const PartitionKey& partition, WriteBatch* batch) const;
  bool is_compared_again(const PartitionKey& partition) const {
    const auto found = returning_.find(partition);
    return found != returning_.end() && found->second == 0;
  }

  std::vector<PartitionKey> list() const {
    return std::vector<PartitionKey>(partitions_.begin(), partitions_.end());
  }
  /// Copies that are level, and wait for a change of their rows, with the rows' epochs; 0: it has
  /// come, and they are to be compared again.
  const std::map<PartitionKey, Epoch>& returning() const { return returning_; }

 private:
  bool all_ = false;
  bool hints_lost_ = false;
  std::set<PartitionKey> partitions_;
  std::map<PartitionKey, Epoch> returning_;
  std::set<PartitionKey> accepted_, whole_elsewhere_, caught_up_;
  std::map<PartitionKey, std::vector<KeyRange>> only_lost_;
};

}  // namespace kv
