// A window on the requests in flight that follows their delay, as in FAST TCP (Wei, Jin, Low and
// Hegde, 2006). It is wide enough to fill a long link, and keeps the queues behind it short.
//
// The window counts *cost*, which is about the bytes that a request moves (request_cost.h). After
// each round, it is scaled by target / median latency. The target is a little above the *base*, the
// lowest median of the last five to ten seconds.
//
// - A queue that other windows keep full would pass for the base, and all targets would rise in
//   turn. So all windows narrow together for a moment, every five seconds of the wall clock.
// - Below a moderate width the target is generous, so that a noisy or suddenly slower path does not
//   close the window. Only requests that cost far more than they seem to can narrow it further.
// - A request that takes far longer than the target stops counting. Otherwise a few requests for
//   unavailable keys would block all others.
//
// Pure. Not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "libkv/base/time.h"

namespace kv {

class LoadLimit {
 public:
  static constexpr size_t kNarrow = 32U << 10, kModerate = 512U << 10, kWide = 64U << 20;

  /// One request in flight.
  struct Load {
    size_t cost = 0;
    Instant started{};
    uint64_t period = 0;
  };

  /// `wall_offset` is the wall clock's time less that of the monotonic clock.
  explicit LoadLimit(size_t window, Duration wall_offset = {})
      : wall_offset_(wall_offset), window_(window) {}

  /// Returns true if a request may start. If not, ask again after end(), or a moment later. One
  /// that `continues_run` shares its frames with the one before it, and may fill the window twice.
  bool allows_more(Instant now, bool continues_run = false);
  Load start(size_t cost, Instant now);
  /// The latency of a request that was not served says nothing about queues.
  void end(const Load& load, bool was_served, Instant now);

  /// Returns the latency at which the window is steady.
  Duration target() const;

 private:
  size_t counted() const { return costs_[0] + costs_[1]; }
  void end_round(Instant now);
  void note_median(Duration median, Instant now);

  Duration wall_offset_;
  size_t window_;
  std::array<size_t, 2> costs_{};  ///< In flight, by the parity of the period of their start.
  uint64_t period_ = 0;
  Instant next_period_{};

  Instant round_began_{};
  std::vector<Duration> latencies_;  ///< Of the requests that have started and ended in the round.
  size_t round_cost_ = 0, round_peak_ = 0;
  bool was_full_ = false, was_drained_ = false;

  Duration base_ = Duration::max(), earlier_base_ = Duration::max();
  int64_t base_cycle_ = 0;
};

}  // namespace kv
