#include "libkv/peers/slow_members.h"

#include <algorithm>
#include <array>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"

namespace kv {

namespace {

constexpr Duration kComparisonInterval = 200ms;
/// A smaller difference between two latencies is noise of the schedulers.
constexpr Duration kLatencyNoise = 200us;
/// A slow member keeps this fraction of its rate. The index is its number of strikes.
constexpr std::array kRateKept = {1.0, 1.0, 0.75, 0.5, 0.25};
constexpr unsigned kStrikesMax = kRateKept.size() - 1;
/// Even the slowest member gets a request this often, so that its recovery shows.
constexpr Duration kRequestGapMax = 1s;
/// Requests that were not used for this time may be sent together.
constexpr Duration kBurstTime = 10ms;
constexpr Duration kVerdictLife = 10s;
/// No member is limited for this time after half of them were slow together.
constexpr Duration kOverloadPause = 5s;

}  // namespace

void SlowMembers::on_sent(uint16_t member, Instant now) {
  Member& to = members_[member];
  if (!began_) began_ = now;
  ++to.sent;
  ++sent_;
  if (to.limit == 0) return;
  const auto gap = std::chrono::duration_cast<Duration>(1s / to.limit);
  to.free_at = std::min(std::max(to.free_at, now - kBurstTime) + gap, now + kRequestGapMax);
}

void SlowMembers::on_answer(uint16_t member, Duration latency, Instant now) {
  Member& from = members_[member];
  ++from.answers;
  from.latencies += latency;
  if (++answers_ >= thresholds.compared_answers_min &&
      now - began_.value_or(now) >= kComparisonInterval)
    compare(now);
}

bool SlowMembers::is_at_limit(uint16_t member, Instant now) const {
  if (!has_limits_ || KV_PLANTED(ignore_slow_members)) return false;
  const auto found = members_.find(member);
  return found != members_.end() && now < found->second.free_at;
}

bool SlowMembers::is_slow(uint16_t member, Instant now) const {
  if (!has_limits_) return false;
  const auto found = members_.find(member);
  return found != members_.end() && found->second.strikes + 1 >= kStrikesMax &&
         now - found->second.judged_at < kVerdictLife;
}

std::map<uint16_t, Duration> SlowMembers::long_avoided(Instant now) const {
  std::map<uint16_t, Duration> avoided;
  for (const auto& [number, member] : members_)
    if (member.avoided_since && member.judged_at - *member.avoided_since >= kVerdictLife &&
        now - member.judged_at < kVerdictLife && member.slow_latency >= 10 * member.usual_latency)
      avoided[number] = member.slow_latency;
  return avoided;
}

void SlowMembers::Member::judge(Duration usual, double rate, double total_rate) {
  if (mean() > 3 * usual + kLatencyNoise) {
    strikes = std::min(strikes + 1, kStrikesMax);
    slow_latency += (mean() - slow_latency) / 4;
    usual_latency += (usual - usual_latency) / 4;
    if (strikes == 1) return;
    limit = std::max(kRateKept[strikes] * (limit == 0 ? rate : std::min(limit, rate)),
                     1 / seconds_of(kRequestGapMax));
  } else if (limit == 0) {
    strikes = 0;
  } else {
    strikes = std::max(strikes - 1, 1U);
    const bool is_fast = 2 * mean() <= 3 * usual + kLatencyNoise;
    const double growth = limit < total_rate / 256 ? 1 : 0.2;
    limit *= 1 + (is_fast ? growth : growth / 4);
    if (limit > total_rate) *this = {};
  }
}

void SlowMembers::compare(Instant now) {
  std::vector<Duration> means;
  uint32_t most_sent = 0;
  for (const auto& [number, member] : members_) {
    if (member.answers == 0 || number == nearest_) continue;
    means.push_back(member.mean());
    most_sent = std::max(most_sent, member.sent);
  }
  std::ranges::sort(means);
  const double seconds = seconds_of(now - *began_);
  has_limits_ = false;
  for (auto& [number, member] : members_) {
    if (member.answers > 0 && !means.empty()) {
      member.judge(means[(means.size() - 1) / 2], member.sent / seconds, sent_ / seconds);
      member.judged_at = now;
      if (member.limit == 0 || 2 * member.limit * seconds > most_sent)
        member.avoided_since.reset();
      else if (!member.avoided_since)
        member.avoided_since = now;
    }
    has_limits_ = has_limits_ || member.limit != 0;
    member.sent = member.answers = 0;
    member.latencies = {};
  }
  std::erase_if(members_,
                [now](const auto& each) { return now - each.second.judged_at >= kVerdictLife; });
  began_ = now;
  sent_ = answers_ = 0;
  // Limits rise slowly. If most members still had one, the others would get all of the load.
  const auto is_limited = [](const auto& each) { return each.second.limit != 0; };
  if (2 * static_cast<size_t>(std::ranges::count_if(members_, is_limited)) > members_.size())
    for (auto& [number, member] : members_)
      if (member.limit != 0 && member.strikes == 1) member = {.judged_at = member.judged_at};
  // In an overloaded cluster, the requests that leave one member make the next one slow.
  const auto slow = static_cast<size_t>(
      std::ranges::count_if(members_, [&](const auto& each) { return is_slow(each.first, now); }));
  if (slow < 2 || 2 * slow < members_.size()) return;
  members_.clear();
  has_limits_ = false;
  began_ = now + kOverloadPause;
}

}  // namespace kv
