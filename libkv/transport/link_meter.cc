#include "libkv/transport/link_meter.h"

#include <algorithm>

namespace kv {

namespace {

/// Less than a segment, and more than a peer's pings.
constexpr uint64_t kMovedBytesMin = 256;
/// Samples that are further apart say nothing about the time between them.
constexpr Duration kSampleGapMax = 2s;
/// A connection counts as busy for so long after it last moved, plus two round trips. That covers
/// a retransmission, and the peer's answer.
constexpr Duration kBusyFor = 2s;
/// With a queue this long, a connection is busy even though answers keep coming.
constexpr Duration kLongQueue = 500ms;
constexpr Duration kRateWindow = 300ms;
/// The network may have become faster, and then no frame takes long enough to be measured.
constexpr Duration kRateKeptFor = 30s;

}  // namespace

bool LinkMeter::moves_long_frame(const TcpSample& sample, Instant now) const {
  const bool follows = last_ && now - sampled_at_ <= kSampleGapMax &&
                       sample.received >= last_->received &&
                       sample.acknowledged >= last_->acknowledged;
  if (!follows) return false;
  const uint64_t received = sample.received - last_->received;
  const uint64_t acknowledged = sample.acknowledged - last_->acknowledged;
  const bool sends = peer_reads_ && acknowledged >= kMovedBytesMin;
  // How much longer than a round trip the oldest marked byte has been on its way.
  const Duration delay =
      sample.acknowledged < mark_ ? now - marked_at_ - 2 * sample.round_trip_min : Duration::zero();
  if (has_frame_) return sends && delay >= kLongQueue;
  // One sample proves nothing: the bytes may be whole answers that this process has yet to read.
  if (received >= kMovedBytesMin && (was_receiving_ || state_.busy_until > now)) return true;
  if (sends) return (sample.unsent > 0 && last_->unsent > 0) || delay >= kInterval;
  // TCP is recovering from a loss: segments arrive, but the one before them is missing.
  return received == 0 && acknowledged == 0 && sample.segments > last_->segments;
}

void LinkMeter::measure_rate(uint64_t moved, Instant now) {
  const bool continues = now - moved_at_ < kBusyFor && moved >= rate_from_;
  moved_at_ = now;
  if (continues && now - rate_since_ < kRateWindow) return;
  if (continues) {
    const double rate = static_cast<double>(moved - rate_from_) / seconds_of(now - rate_since_);
    const uint64_t seen = std::max<uint64_t>(static_cast<uint64_t>(rate), 1);
    const uint64_t before = state_.bytes_per_second;
    state_.bytes_per_second = before == 0 ? seen : (3 * before + seen) / 4;
  }
  rate_from_ = moved;
  rate_since_ = now;
}

/// If the peer reads nothing, its window shrinks by about as much as its kernel acknowledges.
void LinkMeter::watch_window(const TcpSample& sample) {
  // The window changes in steps of up to a few KiB.
  constexpr uint64_t kComparedBytesMin = 4096;
  const uint64_t acknowledged = sample.acknowledged - window_from_.acknowledged;
  const bool is_alive = sample.received != window_from_.received ||
                        sample.window > window_from_.window + kComparedBytesMin;
  if (!is_alive && acknowledged < kComparedBytesMin) return;
  peer_reads_ = is_alive || sample.window + acknowledged / 2 > window_from_.window;
  window_from_ = sample;
}

void LinkMeter::add(const TcpSample& sample, Instant now) {
  watch_window(sample);
  if (moves_long_frame(sample, now)) {
    measure_rate(sample.received + sample.acknowledged, now);
    state_.busy_until = now + kBusyFor + 2 * sample.round_trip;
  } else if (now - rate_since_ > kRateKeptFor) {
    state_.bytes_per_second = 0;
  }
  if (sample.acknowledged >= mark_) {
    mark_ = sample.acknowledged + sample.unacknowledged;
    marked_at_ = now;
    // Whether a long frame that has just begun moves cannot be seen before a round trip is over.
    if (sample.unsent > 0 && !has_frame_ && peer_reads_)
      state_.busy_until = std::max(state_.busy_until, now + 2 * sample.round_trip + 2 * kInterval);
  }
  was_receiving_ = !has_frame_ && last_ &&
                   (was_receiving_ || sample.received >= last_->received + kMovedBytesMin);
  state_.round_trip = sample.round_trip;
  state_.timeouts = sample.timeouts;
  last_ = sample;
  sampled_at_ = now;
  has_frame_ = false;
}

}  // namespace kv
