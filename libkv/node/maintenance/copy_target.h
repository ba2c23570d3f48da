// Writes the pages of a table copy (repair/machines/table_copy.h) into tables, and adds those to
// the engine.
//
//   page ─▶ append (Lane::background) ─▶ the table is full ─▶ sync it ─▶ commit ─▶ update the
//   leaves
//
// The tables lie beneath all other records (storage/table_ingest.h), so they hide no
// client's write. The exchange that follows the copy merges the keys that both had. Only a replica
// that fills or refills takes tables; it counts for no quorum, so watchers need not hear of them.
//
// Lives on the loop's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "libkv/node/core/replica_core.h"

namespace kv {

class CopyTarget {
 public:
  explicit CopyTarget(ReplicaCore& core) : core_(core) {}

  void on(Asker asker, const msg::CopyWrite& request, Instant deadline);
  /// Retries commits, and finishes the tables whose pages have stopped coming.
  void on_time(Instant now);

  /// True while a table is being committed. The map by which it was checked must stay until then.
  bool pins_map() const { return commits_ > 0; }
  /// Calls `then`, in place of an earlier one, once pins_map() is false. No commit begins before
  /// that.
  void when_map_is_free(std::function<void()> then) { map_waiter_ = std::move(then); }

 private:
  struct Table;
  using TablePointer = std::shared_ptr<Table>;

  Answer admit(const msg::CopyWrite& request) const;
  Result<TablePointer> open_table(const PartitionKey& partition);
  Task<> write_table(PartitionKey partition, TablePointer table);
  Task<Answer> write_page(TablePointer table);
  Task<Answer> commit(Table& table);
  void count_records(const Table& table);
  Answer give_up(const Table& table, const Error& why);
  void answer(Table& table, Answer outcome);

  ReplicaCore& core_;
  std::map<PartitionKey, TablePointer> tables_;
  size_t commits_ = 0;
  std::function<void()> map_waiter_;
  TaskGroup writers_;  // It has one task for each table.
};

}  // namespace kv
