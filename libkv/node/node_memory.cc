#include "libkv/node/node_memory.h"

#include <algorithm>

#include "libkv/base/assert.h"
#include "libkv/base/limits.h"
#include "libkv/base/thresholds.h"
#include "libkv/node/formats/node_limits.h"

namespace kv {

namespace {

constexpr uint64_t kBesideAlways = 44u << 20;
constexpr uint64_t kBesideShare = 8;  // Of the whole: an eighth.
constexpr uint64_t kBesideShareMax = 128u << 20;
/// A kv-node holds so many copies of a value that it reads or writes: as it came, in the memtable
/// and the log, and as it goes out.
constexpr uint64_t kCopiesOfAValue = 4;
constexpr uint64_t kWaitingShare = 8;
/// A page takes some five mebibytes while it is read from 256 partitions in six tables.
constexpr uint64_t kForAScanPage = 64u << 20;
constexpr uint64_t kUntakenShare = 64;
/// What is left between the most that may be resident and where the cache begins to give way: so
/// much a burst of writes takes before blocks that gave way to it have freed whole slabs. In
/// sixteenths. Not more: a node whose storage is full has to stand below it, or it trims for ever.
constexpr uint64_t kMarginShare = 3;
constexpr uint64_t kMarginMax = 32u << 20;
constexpr uint64_t kGivesWayShare = 2, kComesBackShare = 16;
/// A trim takes milliseconds, in which others may wait for the allocator.
constexpr Duration kTrimInterval = 250ms;

}  // namespace

NodeMemory divide_node_memory(uint64_t bytes, uint64_t value_bytes_max) {
  KV_ASSERT(bytes >= limits::node_memory_bytes_min);
  const uint64_t rest = bytes - kBesideAlways;
  const uint64_t values = std::min(value_bytes_max * kCopiesOfAValue, rest / 2);
  NodeMemory parts;
  parts.storage_bytes = rest - std::max(values, std::min(bytes / kBesideShare, kBesideShareMax));
  parts.waiting_bytes = std::min<uint64_t>(bytes / kWaitingShare, limits::waiting_bytes_max);
  const uint64_t for_a_page = std::max(kForAScanPage, value_bytes_max * kCopiesOfAValue);
  parts.scan_pages = std::clamp<uint64_t>(bytes / for_a_page, 1, limits::scan_pages_at_once);
  parts.untaken_bytes = std::min<uint64_t>(bytes / kUntakenShare, thresholds.untaken_bytes);
  return parts;
}

MemoryWatch::Relief MemoryWatch::on_resident(uint64_t bytes, Instant now) {
  resident_ = bytes;
  const uint64_t wanted = bytes_max_ - std::min(bytes_max_ / 16 * kMarginShare, kMarginMax);
  const uint64_t urgent = wanted + (bytes_max_ - wanted) / 4;
  // The burst of gets that fills the cache takes about as much again for its reads and answers.
  const uint64_t growth_max = (urgent - std::min(urgent, bytes)) / 2;
  if (bytes <= wanted) {
    withheld_ -= std::min(withheld_, (wanted - bytes) / kComesBackShare);
    return {withheld_, false, growth_max};
  }
  withheld_ = std::min(withheld_ + (bytes - wanted) / kGivesWayShare, bytes_max_);
  const bool trim = now >= trimmed_at_ + kTrimInterval;
  if (trim) trimmed_at_ = now;
  // A slab is freed only with its last block, so in an emergency many more blocks must go.
  constexpr uint64_t kUrgentFactor = 16;
  const uint64_t for_now = (bytes - std::min(bytes, urgent)) * kUrgentFactor;
  return {std::min(withheld_ + for_now, bytes_max_), trim, growth_max};
}

}  // namespace kv
