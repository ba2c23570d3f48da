// A pause that doubles with each failure in a row. Pure.
#pragma once

#include "libkv/base/time.h"

namespace kv {

struct Backoff {
  Instant until{};
  Duration pause{};  ///< Zero before the first failure.

  bool is_active(Instant now) const { return now < until; }
  void extend(Instant now, Duration pause_min, Duration pause_max) {
    pause = doubled(pause, pause_max, pause_min);
    until = now + pause;
  }
};

}  // namespace kv
