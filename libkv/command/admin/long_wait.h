// A command waits for work of the cluster that takes minutes or hours. It asks again and again, and
// tells the progress now and then.
//
//   for (LongWait wait(clock);; wait.pause()) {
//     if (is_done()) return;
//     if (wait.is_due()) messages.say(progress());
//   }
#pragma once

#include <poll.h>

#include "libkv/base/environment.h"

namespace kv {

class LongWait {
 public:
  explicit LongWait(Clock& clock) : clock_(clock), tell_at_(clock.now() + kTellInterval) {}

  /// True once in ten seconds.
  bool is_due() {
    if (clock_.now() < tell_at_) return false;
    tell_at_ = clock_.now() + kTellInterval;
    return true;
  }
  void pause() const { ::poll(nullptr, 0, static_cast<int>(kPollInterval / 1ms)); }

 private:
  static constexpr Duration kPollInterval = 200ms;
  static constexpr Duration kTellInterval = 10s;

  Clock& clock_;
  Instant tell_at_;
};

}  // namespace kv
