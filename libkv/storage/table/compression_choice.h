// How the bytes of a block are made fewer. lz4 costs a get next to nothing. zstd leaves a third
// less of text and of numbers, and takes some microseconds more to undo, a block of 4 KiB: that is
// for the last level, which has nine tenths of the data (as RocksDB's bottommost_compression). Any
// thread.
#pragma once

#include <cstdint>

#include "libkv/base/bytes.h"
#include "libkv/base/compression.h"

namespace kv {

/// Which compression the next block of a table gets. Where zstd is allowed, every 32nd block is
/// tried with both, and those after it have what it says: zstd if it leaves a fifth less than lz4.
/// After eight trials in a row have saved nothing, blocks are stored as they are until one does.
class CompressionChoice {
 public:
  explicit CompressionChoice(Compression densest) : densest_(densest) {}
  Compression of(BytesView block);

 private:
  const Compression densest_;
  Compression chosen_ = Compression::lz4;
  uint32_t until_trial_ = 0;  // Blocks.
  uint32_t failed_trials_ = 0;
};

}  // namespace kv
