#include "libkv/storage/engines/log_replay.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/storage/write_batch.h"

namespace kv {

LogReplay::LogReplay(std::shared_ptr<MemoryBudget> budget, size_t memtable_bytes)
    : budget_(std::move(budget)), memtable_bytes_(memtable_bytes) {
  begin_memtable();
}

void LogReplay::take(const RecoveredSegment& segment) {
  for (const LogRecord& record : segment.records) {
    // A memtable never ends within a record, because a flush releases whole records of the log.
    if (memtables_.back()->memory_bytes() >= memtable_bytes_) begin_memtable();
    Memtable& memtable = *memtables_.back();
    if (record.kind == LogRecordKind::batch) {
      Sequence sequence = record.first;
      WriteBatch::for_each(record.payload, [&](const WriteBatch::Operation& operation) {
        memtable.add({operation.key, sequence++,
                      operation.is_put ? EntryKind::value : EntryKind::removal, operation.value});
      });
    } else if (!KV_PLANTED(forget_drop_at_replay)) {
      memtable.add_drop({*decode_key_range(record.payload), record.first});
    }
  }
}

std::vector<std::shared_ptr<Memtable>> LogReplay::finish() {
  std::reverse(memtables_.begin(), memtables_.end());
  return std::move(memtables_);
}

void LogReplay::begin_memtable() {
  memtables_.push_back(std::make_shared<Memtable>(budget_, memtable_bytes_));
}

}  // namespace kv
