// A table as versions share it: where it stands, how long its file is needed, and whether it stays
// open.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/storage/table/table_format.h"

namespace kv {

/// Numbers of tables whose files nobody needs any more, put there by whichever thread let go last.
class ObsoleteTables {
 public:
  void add(uint64_t number, uint64_t bytes) {
    const std::lock_guard lock(mutex_);
    tables_.emplace_back(number, bytes);
    bytes_ += bytes;
  }
  uint64_t bytes() const {
    const std::lock_guard lock(mutex_);
    return bytes_;
  }
  /// Takes the oldest ones until they have `enough` bytes. Returns their numbers and their size.
  std::pair<std::vector<uint64_t>, uint64_t> take(uint64_t enough) {
    const std::lock_guard lock(mutex_);
    std::pair<std::vector<uint64_t>, uint64_t> taken;
    for (; !tables_.empty() && taken.second < enough; tables_.pop_front()) {
      taken.first.push_back(tables_.front().first);
      taken.second += tables_.front().second;
    }
    bytes_ -= taken.second;
    return taken;
  }

 private:
  mutable std::mutex mutex_;
  std::deque<std::pair<uint64_t, uint64_t>> tables_;
  uint64_t bytes_ = 0;
};

/// How long a table's file is needed: by all the TableFiles of its number (a table that moves to
/// another level gets a new one). When the last goes and the manifest no longer names the table,
/// its number goes to `obsolete`.
class TableLife {
 public:
  TableLife(uint64_t number, std::shared_ptr<ObsoleteTables> obsolete, uint64_t bytes)
      : number_(number), bytes_(bytes), obsolete_(std::move(obsolete)) {}
  ~TableLife() {
    if (dropped_) obsolete_->add(number_, bytes_);
  }
  TableLife(const TableLife&) = delete;
  TableLife& operator=(const TableLife&) = delete;

  /// The manifest no longer names it. REQUIRES: the loop's thread.
  void drop() {
    dropped_ = true;
    if (KV_PLANTED(remove_tables_in_use)) obsolete_->add(number_, bytes_);
  }

 private:
  const uint64_t number_, bytes_;
  std::shared_ptr<ObsoleteTables> obsolete_;
  bool dropped_ = false;
};

class SstableReader;

/// A table at its level, as versions share it. Immutable, but that it may be found open.
class TableFile {
 public:
  TableFile(TableInfo info, std::shared_ptr<TableLife> life)
      : info_(std::move(info)), life_(std::move(life)) {}
  /// The same file at another level.
  TableFile(TableInfo info, const TableFile& moved) : info_(std::move(info)), life_(moved.life_) {
    if (const SstableReader* reader = moved.pinned()) pin(reader, moved.holder_);
  }
  const TableInfo& info() const { return info_; }
  const std::shared_ptr<TableLife>& life() const { return life_; }

  /// The open table, if it stays open as long as this lives; else null, and TableCache has it.
  const SstableReader* pinned() const { return pinned_.load(std::memory_order_acquire); }
  /// `holder` keeps `reader` open. REQUIRES: one caller at a time; once.
  void pin(const SstableReader* reader, std::shared_ptr<const void> holder) const {
    holder_ = std::move(holder);
    pinned_.store(reader, std::memory_order_release);
  }

 private:
  const TableInfo info_;
  const std::shared_ptr<TableLife> life_;
  mutable std::shared_ptr<const void> holder_;
  mutable std::atomic<const SstableReader*> pinned_{nullptr};
};
using TablePtr = std::shared_ptr<const TableFile>;

}  // namespace kv
