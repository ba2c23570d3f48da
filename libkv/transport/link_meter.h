// Tells a slow connection from a silent peer, by the counters of TCP.
//
// A connection is *busy* while it moves bytes of a frame that takes long. Whatever waits for an
// answer over it is not late then. A frozen peer does not make it busy: its kernel acknowledges
// small requests at once, its window shrinks as a backlog fills its buffer, and it acknowledges
// nothing once that is full.
//
// Pure. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "libkv/base/time.h"
#include "libkv/transport/transport.h"

namespace kv {

/// The kernel's counters of one connection, in bytes.
struct TcpSample {
  uint64_t received = 0;
  uint64_t acknowledged = 0;
  uint64_t unacknowledged = 0;  ///< Written by this process, whether sent or not.
  uint64_t unsent = 0;          ///< The part of those that waits for the window.
  uint64_t window = 0;          ///< The room in the peer's buffer. It is always 0 before Linux 5.4.
  /// Segments with data, in both directions. They count when they arrive, also out of order.
  uint64_t segments = 0;
  Duration round_trip{};  ///< Smoothed, so it includes the queues on the way.
  Duration round_trip_min{};
  unsigned timeouts = 0;  ///< As in LinkState.
};

class LinkMeter {
 public:
  static constexpr Duration kInterval = 100ms;

  /// A whole frame has arrived.
  void on_frame() { has_frame_ = true; }
  /// True if it is time for another sample. A caller that ticks every kInterval is never too early.
  bool is_due(Instant now) const { return !last_ || now - sampled_at_ >= kInterval * 3 / 4; }
  void add(const TcpSample& sample, Instant now);
  const LinkState& state() const { return state_; }

 private:
  bool moves_long_frame(const TcpSample& sample, Instant now) const;
  void watch_window(const TcpSample& sample);
  void measure_rate(uint64_t moved, Instant now);

  LinkState state_;
  std::optional<TcpSample> last_;
  Instant sampled_at_{};
  bool has_frame_ = false;      ///< Since the last sample.
  bool was_receiving_ = false;  ///< Bytes had arrived at the last sample, and no frame after them.
  TcpSample window_from_;       ///< The window is compared with that of this sample.
  bool peer_reads_ = true;
  /// The bytes up to `mark_` had been written at `marked_at_`.
  uint64_t mark_ = 0;
  Instant marked_at_{};
  /// The rate is measured from this count of bytes and this time.
  uint64_t rate_from_ = 0;
  Instant rate_since_{};
  Instant moved_at_{};  ///< When a long frame last moved.
};

}  // namespace kv
