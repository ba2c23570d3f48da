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
  void write_page(const TablePointer& table);
  void commit(const TablePointer& table);
  void on_committed(const TablePointer& table, const Status& status);
  void count_records(const Table& table);
  void give_up(Table& table, const Error& why);
  void answer(Table& table, Answer outcome);
  void close(const PartitionKey& partition);

  ReplicaCore& core_;
  std::map<PartitionKey, TablePointer> tables_;
  size_t commits_ = 0;
  std::function<void()> map_waiter_;
  // The engine may complete a commit after this object has ended.
  const std::shared_ptr<CopyTarget*> self_ = std::make_shared<CopyTarget*>(this);
};

}  // namespace kv
