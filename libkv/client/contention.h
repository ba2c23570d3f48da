// Pauses that let clients take turns when they read, change and write the same keys.
//
// Pure. Not thread-safe.
#pragma once

#include <algorithm>

#include "libkv/base/random.h"
#include "libkv/base/time.h"

namespace kv {

/// Rivals that retry at once after a conflict would meet again. So each pauses for a random time,
/// whose bound starts at two tries and doubles.
class ConflictBackoff {
 public:
  Duration next_pause(Duration try_time, Duration pause_max, Random& random) {
    bound_ = std::clamp(pause_max, Duration(), 2 * std::max(bound_, try_time));
    return Duration(random.below(static_cast<uint64_t>(bound_.count()) + 1));
  }

 private:
  Duration bound_ = 2ms;
};

/// A client that writes a key without a break wins every conflict. So it pauses ten times a second,
/// long enough for another one to read and write the key.
class WriteStreak {
 public:
  void begin_try(Instant now) {
    try_began_ = now;
    began_ = std::min(began_, now);
  }
  /// Call it after a conflict, which shows that another client has had its turn.
  void end() { began_ = Instant::max(); }
  /// Call it after a write that another one is to follow. The result is mostly zero.
  Duration next_pause(Instant now, Duration pause_max = kLongest) {
    if (now - kLongest < began_) return {};
    end();
    return std::min(std::max<Duration>(2 * (now - try_began_), 3ms), pause_max);
  }

 private:
  static constexpr Duration kLongest = 100ms;
  Instant began_ = Instant::max(), try_began_{};
};

}  // namespace kv
