// Fills memtables with the records of the commit log when the engine opens. Not thread-safe.
#pragma once

#include <memory>
#include <vector>

#include "libkv/storage/log/log_recovery.h"
#include "libkv/storage/memtable/memtable.h"

namespace kv {

class LogReplay {
 public:
  /// A new memtable begins whenever the current one has `memtable_bytes`.
  LogReplay(std::shared_ptr<MemoryBudget> budget, size_t memtable_bytes);

  /// Copies the segment's records. REQUIRES: segments come in the log's order, and hold what
  /// log_chain.h lets through.
  void take(const RecoveredSegment& segment);
  /// Returns at least one memtable, the newest first.
  std::vector<std::shared_ptr<Memtable>> finish();

 private:
  void begin_memtable();

  const std::shared_ptr<MemoryBudget> budget_;
  const size_t memtable_bytes_;
  std::vector<std::shared_ptr<Memtable>> memtables_;  // Oldest first.
};

}  // namespace kv
