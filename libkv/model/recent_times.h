// The number and the total of the durations that were measured in the last five to ten seconds.
// A pure value.
#pragma once

#include <cstdint>

#include "libkv/base/time.h"

namespace kv {

class RecentTimes {
 public:
  struct Sum {
    uint64_t count = 0;
    Duration total{};
    Duration mean() const { return count == 0 ? Duration() : total / static_cast<int64_t>(count); }
  };

  /// Adds `count` measurements that took `total` together.
  void add(Duration total, Instant now, uint64_t count = 1) {
    if (now - began_ >= kWindow) {
      previous_ = now - began_ < 2 * kWindow ? present_ : Sum();
      present_ = {};
      began_ = now;
    }
    present_.count += count;
    present_.total += total;
  }

  Sum of(Instant now) const {
    if (now - began_ >= 2 * kWindow) return {};
    if (now - began_ >= kWindow) return present_;
    return {previous_.count + present_.count, previous_.total + present_.total};
  }

 private:
  static constexpr Duration kWindow = 5s;

  Sum previous_, present_;
  Instant began_{};
};

}  // namespace kv
