// Polls for a few microseconds before a thread sleeps, as long as that pays.
//
// A get passes four sockets, and waking an idle processor takes longer than the work at each. A
// poll saves the wake if the next event comes soon. Each poll in vain doubles the number of waits
// that go without one, so a process with little load, or with distant peers, hardly ever polls.
// Linux adapts its halt polling of virtual processors in a similar way.
//
// Yields the processor between looks. Not thread-safe.
#pragma once

#include <algorithm>
#include <thread>

#include "libkv/base/environment.h"

namespace kv {

class BusyPoll {
 public:
  static constexpr Duration kTimeMax = 80us;
  static constexpr unsigned kLooksMax = 256;
  static constexpr unsigned kPauseMax = 1024;  ///< Waits without a poll.

  /// Returns true once `is_ready()` does. False: the caller sleeps, for `limit` at most.
  template <typename IsReady>
  bool await(Clock& clock, Duration limit, const IsReady& is_ready) {
    if (limit <= kTimeMax) return false;
    if (pause_left_ > 0) {
      --pause_left_;
      return false;
    }
    const Instant end = clock.now() + kTimeMax;
    // A yield to a busy process ends late, and counts as in vain: a sleeper is woken sooner.
    for (unsigned looks = 0; looks < kLooksMax && clock.now() < end; ++looks) {
      if (is_ready()) {
        if (looks > 0) pause_ = pause_ * 7 / 8;
        return true;
      }
      std::this_thread::yield();
    }
    pause_left_ = pause_;
    pause_ = std::min(2 * pause_ + 4, kPauseMax);
    return false;
  }

 private:
  unsigned pause_ = 0;  ///< After the next poll in vain.
  unsigned pause_left_ = 0;
};

}  // namespace kv
