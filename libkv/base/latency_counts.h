// Durations counted since a daemon's start, in buckets that grow by half a power of two from 16 µs.
// It is small enough to keep one for each peer. A pure value.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>

#include "libkv/base/time.h"

namespace kv {

struct LatencyCounts {
  static constexpr size_t kBuckets = 48;

  /// The greatest duration in the bucket. Those of even buckets are powers of two.
  static Duration upper_edge(size_t bucket) {
    const int64_t power = int64_t{1} << (kFirstShift + bucket / 2);
    return Duration(bucket % 2 == 0 ? power : power + power / 2 - power / 16);
  }
  static size_t bucket_of(Duration latency) {
    // Starts at the greatest power of two that is not above the latency.
    const auto units = static_cast<uint64_t>(std::max<int64_t>(latency.count(), 0)) >> kFirstShift;
    size_t bucket = std::min<size_t>(2 * std::bit_width(units / 2), kBuckets - 1);
    while (bucket + 1 < kBuckets && upper_edge(bucket) < latency) ++bucket;
    return bucket;
  }

  void add(Duration latency) {
    ++counts[bucket_of(latency)];
    total_microseconds += std::chrono::duration<double, std::micro>(latency).count();
  }

  std::array<uint64_t, kBuckets> counts{};
  /// Nanoseconds in an integer would overflow within a year at 500 requests in flight.
  double total_microseconds = 0;

 private:
  static constexpr size_t kFirstShift = 14;
};

}  // namespace kv
