// The newest writes, in memory, until they are flushed to an SSTable. One writer at a time (the
// loop, or at open whoever replays the log); any thread may read at the same time, without a lock
// (fingerprint_tree.h). Held by shared_ptr: values handed out point into it.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "libkv/storage/entry.h"
#include "libkv/storage/flush_rows.h"
#include "libkv/storage/memory/arena.h"
#include "libkv/storage/memtable/fingerprint_tree.h"
#include "libkv/storage/range_drops.h"

namespace kv {

class Memtable : public std::enable_shared_from_this<Memtable> {
 public:
  /// The arguments are those of its Arena.
  explicit Memtable(std::shared_ptr<MemoryBudget> budget = nullptr, size_t expected_bytes = 0)
      : arena_(std::move(budget), expected_bytes), entries_(arena_) {}

  /// REQUIRES: one writer at a time; sequences only rise.
  void add(const Entry& entry);
  /// Of a whole range, to be carried to the flush: it is the view that shows it to readers. The
  /// same is required.
  void add_drop(RangeDrop drop);

  /// The newest version of `key` at or below `at`, a removal included, or nothing. Its views live
  /// as long as the memtable. Takes a step for each version above `at`.
  std::optional<Entry> find(BytesView key, Sequence at) const;

  /// Holds the memtable. Sees entries added later too: its user filters by sequence.
  std::unique_ptr<EntryIterator> iterator() const;

  size_t memory_bytes() const { return arena_.used_bytes() + drop_bytes_; }
  bool empty() const { return last_sequence_ == 0; }
  /// Oldest first. REQUIRES: as last_sequence().
  const std::vector<RangeDrop>& drops() const { return drops_; }
  /// Rows that its flush writes besides. REQUIRES: nothing is added any more.
  void set_flush_rows(std::shared_ptr<const FlushRows> rows) { flush_rows_ = std::move(rows); }
  const FlushRows* flush_rows() const { return flush_rows_.get(); }
  /// Versions added. REQUIRES: as last_sequence().
  uint64_t entries() const { return count_; }
  uint64_t raw_bytes() const { return raw_bytes_; }  ///< Of their keys and values.
  uint64_t removals() const { return removals_; }    ///< Among those versions.
  /// Of the last entry or drop added; 0: none. REQUIRES: the writer, or nothing is added any
  /// more.
  Sequence last_sequence() const { return last_sequence_; }

 private:
  Arena arena_;
  FingerprintTree entries_;
  Sequence last_sequence_ = 0;
  uint64_t count_ = 0;
  uint64_t removals_ = 0;
  uint64_t raw_bytes_ = 0;
  std::vector<RangeDrop> drops_;
  size_t drop_bytes_ = 0;
  std::shared_ptr<const FlushRows> flush_rows_;
};

}  // namespace kv
