// What whoever opens an engine may choose.
#pragma once

#include <cstddef>
#include <cstdint>

#include "libkv/base/compression.h"
#include "libkv/base/time.h"
#include "libkv/storage/engine_limits.h"

namespace kv {

struct EngineOptions {
  /// Memtables, block cache, and filters and indexes of tables, all together
  /// (storage/memory/memory_budget.h).
  uint64_t memory_bytes = 256u << 20;
  /// Of one memtable, 2 KiB at least. 0: an eighth of memory_bytes, from 64 KiB to 64 MiB.
  uint64_t memtable_bytes = 0;
  /// The cache has no more, however much is left to it. 0: all that is left.
  uint64_t block_cache_bytes = 0;
  uint64_t log_segment_bytes = 4u << 20;
  /// Before compression. A get from the disk reads one. Gets are slower with 2 KiB and with 8 KiB.
  uint32_t block_bytes = 4u << 10;
  /// So many blocks of a table share a filter and an index: what a get reads first that finds them
  /// not in memory.
  uint32_t section_blocks = 256;
  uint32_t bloom_bits_per_key = 10;
  /// zstd: tables of the last level have a third less of text and numbers, for some microseconds
  /// that a get takes more whose block the cache does not have.
  Compression last_level_compression = Compression::lz4;
  /// Tables that are open at a time: each takes a file.
  size_t open_tables_max = limits::open_tables_max;
  /// Tables are read past the system's page cache where the file system can: their blocks are then
  /// in the engine's own cache or nowhere in memory.
  bool direct_reads = false;
  /// What nobody wants synced stays in the process up to so much, and is lost with it. 0: it leaves
  /// for the system as soon as the log is free.
  size_t log_held_bytes_max = limits::log_unsynced_bytes_max;
  /// When nothing has been written for so long, what is there is tidied.
  Duration idle_after = 5s;
  /// Keys that begin with the same bytes, so many, belong together (a partition): tables are cut
  /// between groups where that costs little, and blocks where the first byte changes. 0: there are
  /// no groups.
  size_t group_prefix_bytes = 0;
};

}  // namespace kv
