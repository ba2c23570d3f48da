// Bounds the requests in flight. Hundreds of large requests would otherwise slow each other down
// until all of them time out.
//
// - A large value weighs as much as many small ones. A read is taken to be like the recent ones.
// - That guess may be wrong, so the number of requests has a window, as in TCP's slow start. It
//   doubles with each round trip while it is too small, and shrinks when a burst ends, because the
//   next one may read large values.
// - A few requests for unavailable keys must not block the others. So a full window also doubles
//   with time, and the size of a request counts for two seconds at most. Many such requests
//   still block the others.
//
// Pure. Not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <numeric>

#include "libkv/base/time.h"

namespace kv::redis {

class LoadLimit {
 public:
  /// The load of one request. It has no keys unless the request is in flight.
  struct Load {
    size_t keys = 0, bytes = 0;
    uint64_t period = 0;
  };

  /// With a timeout below the default, fewer bytes may be in flight.
  explicit LoadLimit(Duration timeout)
      : bytes_max_(static_cast<size_t>(std::clamp<int64_t>(16 * timeout / 5s, 1, 16)) << 20) {}

  /// Returns true if a request that waits may start. If not, ask again after end(), or at
  /// next_period().
  bool allows_more() {
    if (keys_ >= kKeysMax || std::reduce(bytes_.begin(), bytes_.end()) >= bytes_max_) return false;
    if (requests_ < window_) return true;
    wanted_window_ = std::min(2 * window_, kKeysMax);
    return false;
  }
  Instant next_period() const { return next_period_; }
  void advance(Instant now) {
    if (now < next_period_) return;
    next_period_ = now + kPeriod;
    bytes_of(++period_) = 0;
    window_ = requests_ >= window_ ? std::max(window_, wanted_window_)
                                   : std::max(window_ - window_ / 16, kWindowMin);
    wanted_window_ = 0;
  }

  /// REQUIRES: keys > 0.
  void start(Load& load, size_t keys) {
    ++requests_;
    keys_ += keys;
    load.keys = keys;
    set_bytes(load, read_bytes_);
  }
  void note_read(size_t bytes) { read_bytes_ = (15 * read_bytes_ + bytes) / 16; }
  void set_bytes(Load& load, size_t bytes) {
    if (period_ - load.period < bytes_.size()) bytes_of(load.period) -= load.bytes;
    load.period = period_;
    load.bytes = std::min(bytes, bytes_max_ / kLargeRequests);
    bytes_of(period_) += load.bytes;
  }
  void end(Load& load) {
    if (load.keys == 0) return;
    set_bytes(load, 0);
    keys_ -= load.keys;
    load.keys = 0;
    --requests_;
    if (window_ < wanted_window_) ++window_;
  }
  /// Gives up most of the unused window. Call it when all that may start have started.
  void shrink_window() {
    if (requests_ >= window_) return;
    window_ = std::min(window_, requests_ + kUnusedWindowMax);
    wanted_window_ = 0;
  }

 private:
  static constexpr size_t kKeysMax = 1024, kWindowMin = 64, kUnusedWindowMax = 128;
  /// The bound on bytes always allows this number of requests, however large their values are.
  static constexpr size_t kLargeRequests = 16;
  static constexpr Duration kPeriod = 500ms;

  size_t& bytes_of(uint64_t period) { return bytes_.at(period % bytes_.size()); }

  const size_t bytes_max_;
  std::array<size_t, 4> bytes_{};  // In flight, by the period in which they were sent.
  size_t requests_ = 0, keys_ = 0;
  size_t window_ = kWindowMin, wanted_window_ = 0;
  size_t read_bytes_ = 0;  // A moving average.
  uint64_t period_ = 0;
  Instant next_period_{};
};

}  // namespace kv::redis
