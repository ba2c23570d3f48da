// Polls briefly before a thread sleeps, as long as that pays.
//
// A get passes four sockets, and waking an idle processor takes longer than the work at each. A
// poll saves the wake if the next event comes soon. Each poll in vain doubles the number of waits
// that go without one, so a process with little load, or with distant peers, hardly ever polls.
// Linux adapts its halt polling of virtual processors in a similar way.
//
// A long poll covers the time that peers need for dozens of gets. It suits a daemon with few peers.
// Where many threads want the processor, a thread that yields waits behind all of them, and a
// sleeper does not. So a yield that ends late costs many waits without a poll.
//
// Yields the processor between looks. Not thread-safe.
#pragma once

#include <algorithm>
#include <thread>

#include "libkv/base/environment.h"

namespace kv {

class BusyPoll {
 public:
  struct Manner {
    Duration time_max;
    unsigned eighths_kept;  ///< Of the pause, after a poll that was not in vain.
  };
  static constexpr Manner kShort{80us, 7}, kLong{200us, 4};
  static constexpr unsigned kPauseMax = 1024;  ///< Waits without a poll.

  /// Returns true once `is_ready()` does. False: the caller sleeps, for `limit` at most.
  template <typename IsReady>
  bool await(Clock& clock, Duration limit, const IsReady& is_ready, const Manner& manner = kShort) {
    if (limit <= manner.time_max) return false;
    if (pause_left_ > 0) {
      --pause_left_;
      return false;
    }
    const Instant end = clock.now() + manner.time_max;
    for (unsigned looks = 0; looks < kLooksMax && clock.now() < end; ++looks) {
      if (is_ready()) {
        if (looks > 0) pause_ = pause_ * manner.eighths_kept / 8;
        return true;
      }
      std::this_thread::yield();
    }
    const auto late = std::clamp<int64_t>((clock.now() - end) / kLateStep, 0, kPauseMax);
    pause_left_ = std::min(pause_ + kPauseALateStep * static_cast<unsigned>(late), kPauseMax);
    pause_ = std::min(2 * pause_ + 4, kPauseMax);
    return false;
  }

 private:
  static constexpr unsigned kLooksMax = 1024;
  static constexpr Duration kLateStep = 100us;
  static constexpr unsigned kPauseALateStep = 64;

  unsigned pause_ = 0;  ///< After the next poll in vain.
  unsigned pause_left_ = 0;
};

}  // namespace kv
