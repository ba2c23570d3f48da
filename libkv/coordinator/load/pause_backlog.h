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
#include <vector>

#include "libkv/base/time.h"

namespace kv {

class PauseBacklog {
 public:
  /// A busy or throttled process is late by up to this much, and refusals would add to its load.
  static constexpr Duration kBusyMax = 200ms;

  explicit PauseBacklog(Duration busy_max = kBusyMax) : busy_max_(busy_max) {}

  /// The process had no event between `last_event` and `now`, which is `pause` later than planned.
  void on_pause(Instant last_event, Duration pause, Instant now) {
    if (pause <= busy_max_) return;
    // Each window ends after a bounded running time, even if the process pauses again and again.
    std::erase_if(windows_, [&](const Window& window) { return window.end <= now - pause; });
    for (Window& window : windows_) window.end += pause;
    if (windows_.size() == kWindowsMax) windows_.erase(windows_.begin());
    windows_.push_back({last_event, now + std::min(pause / 4, kReadTimeMax)});
  }

  /// Returns when a request that is read now may have arrived, or nothing if there is no backlog.
  std::optional<Instant> since(Instant now) const {
    for (const Window& window : windows_)
      if (now < window.end) return window.since;
    return std::nullopt;
  }

 private:
  static constexpr Duration kReadTimeMax = 500ms;
  static constexpr size_t kWindowsMax = 4;

  struct Window {
    Instant since{};
    Instant end{};
  };
  Duration busy_max_;
  std::vector<Window> windows_;  ///< One for each recent pause, the oldest first.
};

}  // namespace kv
