// How far a coordinator's monotonic clock is ahead of the client's. With it, the client can put a
// deadline on that clock, and the coordinator refuses a write that arrives too late.
//
// The coordinator read its clock after the client had asked, and before the reply arrived. So each
// reply gives a lower and an upper bound (Cristian, "Probabilistic clock synchronization", 1989).
// The bounds widen by a thousandth of their age, which is more than two clocks drift apart.
//
// Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "libkv/base/time.h"

namespace kv {

class ClockOffset {
 public:
  struct Reading {
    uint64_t clock = 0;  ///< Names the coordinator's clock.
    Duration time{};     ///< What it showed.
    Instant asked{};
    Instant received{};
  };

  void add(const Reading& reading) {
    const Duration least = reading.time - reading.received.time_since_epoch();
    const Duration most = reading.time - reading.asked.time_since_epoch();
    least_ = std::max(least, least_ - drift(reading.received));
    most_ = std::min(most, most_ + drift(reading.received));
    // The bounds contradict each other if one of the hosts was suspended.
    if (reading.clock != clock_ || least_ > most_) {
      was_refused_ = false;
      least_ = least;
      most_ = most;
    }
    clock_ = reading.clock;
    updated_ = reading.received;
  }

  /// The coordinator has refused a request, perhaps because its deadline was too early.
  void on_refusal() { was_refused_ = true; }

  /// Returns 0 before the first reading.
  uint64_t clock() const { return clock_; }
  /// Returns the distance between the bounds, which is about a round trip.
  Duration uncertainty() const { return most_ - least_; }

  /// Returns `deadline` on the coordinator's clock. It errs on the early side. After a refusal it
  /// errs by at most half of the time that is left: a poor estimate must not make the coordinator
  /// refuse every write.
  Duration convert(Instant deadline, Instant now) const {
    const Duration left = deadline - now;
    // A reading that spans a pause of the coordinator would put the deadline far too late.
    if (uncertainty() > left / 2 && !was_refused_)
      return deadline.time_since_epoch() + least_ - std::min(drift(now), left / 4);
    // If the clocks have drifted further, the write is refused, and the client asks again.
    return deadline.time_since_epoch() +
           std::max(least_ - drift(now), most_ + std::min(drift(now), left / 4) - left / 2);
  }

 private:
  Duration drift(Instant now) const { return (now - updated_) / 1000; }

  uint64_t clock_ = 0;
  Duration least_{};
  Duration most_{};
  Instant updated_{};
  bool was_refused_ = false;
};

}  // namespace kv
