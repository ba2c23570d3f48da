// Removes the files of tables that nobody reads any more. A file system that discards freed blocks
// holds up syncs of the log while it does. So large tables are removed one at a time, with pauses,
// unless their room is needed (as RocksDB's DeleteScheduler does). Lives on the loop's thread.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "libkv/base/lane_tasks.h"
#include "libkv/storage/levels/table_cache.h"

namespace kv {

class TableRemover {
 public:
  TableRemover(Clock& clock, LaneTasks& tasks, std::shared_ptr<TableCache> cache,
               std::shared_ptr<ObsoleteTables> obsolete)
      : clock_(clock), tasks_(tasks), cache_(std::move(cache)), obsolete_(std::move(obsolete)) {}

  TablePtr new_table(const TableInfo& info) const {
    return std::make_shared<TableFile>(
        info, std::make_shared<TableLife>(info.number, obsolete_, info.file_bytes));
  }
  /// The manifest no longer names these tables.
  void retire(const std::vector<TablePtr>& tables) {
    for (const TablePtr& table : tables) table->life()->drop();
    tables_to_remove_ += tables.size();
  }
  void remove_due(bool needs_room);
  Instant next_wake() const { return removal_at_.value_or(Instant::max()); }
  bool is_pending() const { return tables_to_remove_ > 0; }

 private:
  Clock& clock_;
  LaneTasks& tasks_;
  const std::shared_ptr<TableCache> cache_;
  const std::shared_ptr<ObsoleteTables> obsolete_;
  std::optional<Instant> removal_at_;
  size_t tables_to_remove_ = 0;  // Retired tables whose files still exist, in use or not.
};

}  // namespace kv
