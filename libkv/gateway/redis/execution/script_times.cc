#include "libkv/gateway/redis/execution/script_times.h"

#include <algorithm>

#include "libkv/base/planted.h"

namespace kv::redis {

namespace {

/// Scripts follow a clock that was set back further. Otherwise one wrong reading far in the future
/// would stop their time.
constexpr Duration kSetbackMax = 1s;
constexpr Duration kLeadMin = 1ms, kLeadMax = 500ms;
/// Each takes memory until it has come. They suffice for a loop that awaits the next millisecond.
constexpr size_t kPlannedTimesMax = 10'000;

}  // namespace

WallTime ScriptClock::take(bool is_same_script) {
  const WallTime now = link_.wall();
  if (now == WallTime() || KV_PLANTED(redis_share_times)) return now;
  latest_ =
      now + kSetbackMax < latest_ ? now : std::max(now, latest_ + (is_same_script ? 0us : 1us));
  while (!reserved_.empty() && *reserved_.begin() <= latest_)
    if (reserved_.extract(reserved_.begin()).value() == latest_) latest_ += 1us;
  return latest_;
}

WallTime ScriptClock::reserve(WallTime earliest) {
  while (!reserved_.insert(earliest).second) earliest += 1us;
  return earliest;
}

void ScriptTimes::on_new_data() {
  if (times_.empty() || KV_PLANTED(redis_keep_old_times)) return;
  const WallTime now = clock_->take();
  if (now != WallTime() && now < times_.front() && lead_ > Duration()) return;
  times_.clear();
  lead_ = std::min(2 * lead_, kLeadMax);
}

WallTime ScriptTimes::next(bool is_same_script) {
  if (asked_ < times_.size()) return times_[asked_++];
  if (is_same_script && lead_ > Duration() && asked_ >= kPlannedTimesMax) return times_.back();
  WallTime time = clock_->take(is_same_script);
  if (time != WallTime() && lead_ > Duration()) {
    time += std::chrono::ceil<std::chrono::microseconds>(lead_);
    time = clock_->reserve(times_.empty() ? time : std::max(time, times_.back() + 1us));
  }
  ++asked_;
  return times_.emplace_back(time);
}

void ScriptTimes::plan(Duration lead) {
  times_.clear();
  lead_ = std::clamp(lead, kLeadMin, kLeadMax);
}

Duration ScriptTimes::time_to_wait() {
  if (lead_ == Duration() || !was_asked()) return {};
  return std::clamp<Duration>(times_[asked_ - 1] - clock_->take(), {}, kLeadMax);
}

}  // namespace kv::redis
