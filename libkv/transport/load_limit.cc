#include "libkv/transport/load_limit.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"

namespace kv {

namespace {

constexpr Duration kQueueDelay = 20ms, kNarrowQueueDelay = 200ms;
constexpr Duration kDrainCycle = 5s, kDrainTime = 150ms;
constexpr Duration kPeriodMin = 200ms, kPeriodMax = 1s;
constexpr Duration kRoundMax = 100ms;
constexpr size_t kRoundSamplesMin = 4;

}  // namespace

Duration LoadLimit::target() const {
  const Duration base = std::min(base_, earlier_base_);
  return kQueueDelay + (base == Duration::max() ? Duration() : base + base / 2);
}

bool LoadLimit::allows_more(Instant now, bool continues_run) {
  if (now >= next_period_) {
    next_period_ = now + std::clamp(2 * target(), kPeriodMin, kPeriodMax);
    const size_t stalled = std::exchange(costs_.at(++period_ % 2), 0);
    // Without this, stalled requests would be replaced faster than an overloaded cluster serves
    // them. If other requests are fast, their rounds widen the window again.
    if (stalled >= window_ / 4) window_ = std::max(window_ / 2, std::min(window_, kModerate / 4));
  }
  if (KV_PLANTED(admit_without_limit)) return true;
  const size_t drained = was_full_ ? std::min(kModerate, window_ / 4) : kModerate;
  if (counted() >= drained && (now.time_since_epoch() + wall_offset_) % kDrainCycle <
                                  std::clamp(target(), kDrainTime, kDrainCycle / 2)) {
    // The next round is to measure only requests that met the short queue.
    if (!std::exchange(was_drained_, true)) {
      round_began_ = now;
      latencies_.clear();
      round_cost_ = 0;
    }
    return false;
  }
  was_full_ = was_full_ || counted() >= window_;
  return counted() < (continues_run ? 2 * window_ : window_);
}

LoadLimit::Load LoadLimit::start(size_t cost, Instant now) {
  costs_.at(period_ % 2) += cost;
  round_peak_ = std::max(round_peak_, counted());
  return {cost, now, period_};
}

void LoadLimit::end(const Load& load, bool was_served, Instant now) {
  if (period_ - load.period < costs_.size()) costs_.at(load.period % 2) -= load.cost;
  if (!was_served || load.started < round_began_) return;
  latencies_.push_back(now - load.started);
  round_cost_ += load.cost;
  const bool is_complete = round_cost_ >= (was_drained_ ? kModerate : window_) / 2 &&
                           latencies_.size() >= kRoundSamplesMin;
  if (is_complete || now - round_began_ >= kRoundMax) end_round(now);
}

void LoadLimit::note_median(Duration median, Instant now) {
  const int64_t cycle = (now.time_since_epoch() + wall_offset_) / kDrainCycle;
  if (std::exchange(base_cycle_, cycle) != cycle) earlier_base_ = std::exchange(base_, median);
  base_ = std::min(base_, median);
}

void LoadLimit::end_round(Instant now) {
  const auto middle = latencies_.begin() + static_cast<std::ptrdiff_t>(latencies_.size() / 2);
  std::nth_element(latencies_.begin(), middle, latencies_.end());
  const Duration median = std::max<Duration>(*middle, 1us);
  note_median(median, now);
  const auto scaled = [&](Duration wanted) {
    const double most = was_full_ ? 2 : 1;
    const double factor = std::clamp(seconds_of(wanted) / seconds_of(median), 0.5, most);
    return static_cast<size_t>(static_cast<double>(window_) * factor);
  };
  const size_t generous = std::clamp(scaled(target() + kNarrowQueueDelay), kNarrow, kModerate);
  // An unused window says nothing about what the next burst may send.
  const size_t used = std::min(std::max(2 * round_peak_, window_ - window_ / 8), kWide);
  if (!was_drained_) window_ = std::max(generous, std::min(scaled(target()), used));
  round_began_ = now;
  latencies_.clear();
  round_cost_ = 0;
  round_peak_ = counted();
  was_full_ = was_drained_ = false;
}

}  // namespace kv
