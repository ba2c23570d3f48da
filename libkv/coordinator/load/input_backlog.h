// Decides when a coordinator should read its input, and start none of the requests that wait.
//
// Some clients have no window, and nothing shows how long their requests have waited in the
// transport. If a backlog stands there, the coordinator serves tries that their clients have given
// up, and the retries keep the backlog full. So when every turn of the loop has brought many frames
// from such clients for a while, the coordinator *catches up*: it moves the backlog into the
// admission queue, where the wait is measured and bounded. Clients that are merely fast lose one
// turn, because the next one then has few frames.
//
// Pure; deterministic. Not thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <utility>

#include "libkv/base/time.h"

namespace kv {

class InputBacklog {
 public:
  void on_frame(Instant now) {
    is_frame_counted_ = false;
    if (since_ && !catches_up_until_ && now - *since_ >= kAgeMax)
      catches_up_until_ = now + kCatchUpMax;
  }
  /// Counts the present frame once. Call it unless the frame is known to come through a window.
  void count_frame() { frames_ += std::exchange(is_frame_counted_, true) ? 0 : 1; }
  void end_of_turn(Instant now) {
    turn_ = now;
    if (std::exchange(frames_, 0) < kManyFrames) {
      since_ = catches_up_until_ = std::nullopt;
    } else if (!since_ || now >= catches_up_until_.value_or(Instant::max())) {
      since_ = now;
      catches_up_until_.reset();
    }
  }

  bool is_catching_up() const { return catches_up_until_.has_value(); }
  /// While it catches up, the next turn is due at once, since only that can show the backlog's end.
  Instant next_turn() const { return turn_ + 1us; }

 private:
  static constexpr size_t kManyFrames = 32;
  /// The second bound lets requests start even if a flood comes faster than it can be read.
  static constexpr Duration kAgeMax = 250ms, kCatchUpMax = 100ms;

  size_t frames_ = 0;  ///< In this turn.
  bool is_frame_counted_ = false;
  std::optional<Instant> since_;  ///< Every turn since then has had many frames.
  std::optional<Instant> catches_up_until_;
  Instant turn_{};
};

}  // namespace kv
