#include "libkv/storage/table/compression_choice.h"

#include <string>

#include "libkv/base/thresholds.h"

namespace kv {

namespace {

constexpr uint32_t kFailedTrialsMax = 8;
constexpr size_t kTrialBytesMax = 64 << 10;

size_t bytes_left(BytesView block, Compression by) {
  const std::string compressed = compress(block, by);
  return compressed.empty() ? block.size() : compressed.size();
}

}  // namespace

Compression CompressionChoice::of(BytesView block) {
  if (densest_ != Compression::zstd) return densest_;
  if (until_trial_ == 0) {
    const BytesView part = block.substr(0, kTrialBytesMax);
    const size_t by_lz4 = bytes_left(part, Compression::lz4);
    const bool pays = bytes_left(part, Compression::zstd) <= by_lz4 - by_lz4 / 5;
    chosen_ = pays ? Compression::zstd : Compression::lz4;
    failed_trials_ = pays || by_lz4 < part.size() ? 0 : failed_trials_ + 1;
    if (failed_trials_ >= kFailedTrialsMax) chosen_ = Compression::none;
    until_trial_ = static_cast<uint32_t>(thresholds.compression_trial_blocks);
  }
  --until_trial_;
  return chosen_;
}

}  // namespace kv
