#include "libkv/coordinator/plan/latency_profile.h"

#include <algorithm>
#include <bit>

#include "libkv/base/assert.h"

namespace kv {

namespace {

// Bucket edges in nanoseconds: 2^14 (16 µs), then two a doubling.
constexpr int kFirstShift = 14;

}  // namespace

Duration LatencyProfile::upper_edge(size_t bucket) {
  const int64_t power = int64_t{1} << (kFirstShift + static_cast<int>(bucket / 2));
  return Duration(bucket % 2 == 0 ? power : power + power / 2 - power / 16);
}

size_t LatencyProfile::bucket_of(Duration latency) {
  // Starts at the greatest power of two that is not above the latency.
  const auto units = static_cast<uint64_t>(std::max<int64_t>(latency.count(), 0)) >> kFirstShift;
  size_t bucket = std::min<size_t>(2 * std::bit_width(units / 2), kBuckets - 1);
  while (bucket + 1 < kBuckets && upper_edge(bucket) < latency) ++bucket;
  return bucket;
}

void LatencyProfile::add(Duration latency) {
  ++counts_[bucket_of(latency)];
  if (++total_ < kSamplesMax) return;
  total_ = 0;
  for (uint32_t& count : counts_) total_ += count /= 2;
}

Duration LatencyProfile::percentile(unsigned percent, Duration unknown) const {
  KV_ASSERT(percent <= 100);
  if (total_ < kSamplesMin) return unknown;
  const uint64_t wanted = (uint64_t{total_} * percent + 99) / 100;
  uint64_t seen = 0;
  for (size_t bucket = 0; bucket < kBuckets; ++bucket) {
    seen += counts_[bucket];
    if (seen >= wanted) return upper_edge(bucket);
  }
  return upper_edge(kBuckets - 1);
}

}  // namespace kv
