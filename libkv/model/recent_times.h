// The durations that were measured in the last eight seconds, kept in slices of a quarter of a
// second. A pure value.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "libkv/base/time.h"

namespace kv {

class RecentTimes {
 public:
  struct Sum {
    uint64_t count = 0;
    Duration total{};
    /// Three quarters of the slices with measurements have at least this mean, so one pause does
    /// not raise it. In that mean each duration is weighted by its length, so that many quick
    /// answers hide no pauses that recur. Zero if those slices cover less than three seconds.
    Duration lasting{};
    Duration typical{};  ///< The same for half of the slices.
    Duration mean() const { return count == 0 ? Duration() : total / static_cast<int64_t>(count); }
  };

  /// Adds `count` measurements that took `total` together.
  void add(Duration total, Instant now, uint64_t count = 1) {
    const int64_t number = number_of(now);
    Slice& slice = slices_[static_cast<uint64_t>(number) % kSlices];
    if (slice.number != number) slice = {number};
    slice.count += count;
    slice.total += total;
    const auto length = static_cast<double>(total.count());
    if (count > 0) slice.squares += length * length / static_cast<double>(count);
  }

  Sum of(Instant now) const {
    Sum sum;
    std::array<Duration, kSlices> means{};
    size_t used = 0;
    for (const Slice& slice : slices_) {
      if (slice.count == 0 || number_of(now) - slice.number >= int64_t{kSlices}) continue;
      sum.count += slice.count;
      sum.total += slice.total;
      means[used++] = Duration(static_cast<int64_t>(
          slice.squares / std::max(static_cast<double>(slice.total.count()), 1.0)));
    }
    if (used < kLastingSlicesMin) return sum;
    // The unused places hold zero, and sort first.
    std::sort(means.begin(), means.end());
    sum.lasting = means[kSlices - used + used / 4];
    sum.typical = means[kSlices - used + used / 2];
    return sum;
  }

 private:
  static constexpr Duration kSliceLength = 250ms;
  static constexpr size_t kSlices = 32;
  static constexpr size_t kLastingSlicesMin = 12;

  struct Slice {
    int64_t number = 0;
    uint64_t count = 0;
    Duration total{};
    double squares = 0;  ///< The sum of the durations' squares.
  };
  static int64_t number_of(Instant now) { return now.time_since_epoch() / kSliceLength; }

  std::array<Slice, kSlices> slices_{};
};

/// Returns true if a member with this lasting answer time counts as slow beside its peers.
inline bool is_far_slower(Duration lasting, Duration of_peers) {
  return lasting >= 20ms && lasting >= 10 * of_peers;
}

}  // namespace kv
