// Estimates the age of the requests that a coordinator reads after it was paused.
//
// A write without a deadline may have waited in a socket for the whole pause, while its client gave
// up and others wrote the key. Nothing tells it from a new one, and the sockets do not show where
// their backlog ends. So for a short time, each such write counts as sent when the pause began.
//
// Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "libkv/base/time.h"

namespace kv {

class PauseBacklog {
 public:
  /// The process had no event between `last_event` and `now`, which is `pause` later than planned.
  void on_pause(Instant last_event, Duration pause, Instant now) {
    if (pause <= kBusyMax) return;
    if (now - pause >= read_by_) {
      since_ = last_event;
      longest_pause_ = {};
    } else {
      read_by_ += pause;
    }
    // A process that pauses all the time must not keep its backlog for ever.
    if (pause <= longest_pause_) return;
    longest_pause_ = pause;
    read_by_ = std::max(read_by_, now + std::min(pause / 4, kReadTimeMax));
  }

  /// Returns when a request that is read now may have arrived, or nothing if there is no backlog.
  std::optional<Instant> since(Instant now) const {
    return now < read_by_ ? std::optional(since_) : std::nullopt;
  }

 private:
  static constexpr Duration kReadTimeMax = 500ms;
  /// A busy or throttled process is late by up to this much, and refusals would add to its load.
  static constexpr Duration kBusyMax = 200ms;

  Instant since_{};
  Duration longest_pause_{};
  Instant read_by_{};
};

}  // namespace kv
