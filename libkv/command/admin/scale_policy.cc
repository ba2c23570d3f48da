#include "libkv/command/admin/scale_policy.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <tuple>
#include <utility>

#include "libkv/ring/map_change.h"
#include "libkv/ring/ring_moves.h"

namespace kv {

namespace {

constexpr size_t place_of(ScaleLoad load) {
  return static_cast<size_t>(load);
}

std::string rounded(double number) {
  char text[32];
  std::snprintf(text, sizeof(text), number < 10 ? "%.1f" : "%.0f", number);
  return text;
}

/// Says the loads that count: `900 requests/s are 300 a member, the p99 is 3.1 ms`.
std::string text_of(const ScaleSample& sample, double serving, const ScaleSettings& settings) {
  const auto counts = [&](ScaleLoad load) { return settings.limits[place_of(load)] > 0; };
  std::string text =
      rounded(sample.rate) + " requests/s are " + rounded(sample.rate / serving) + " a member";
  if (counts(ScaleLoad::latency)) text += ", the p99 is " + rounded(sample.latency) + " ms";
  if (counts(ScaleLoad::disk)) text += ", the fullest disk " + rounded(sample.disk) + " %";
  return text;
}

/// Returns how many data centres and racks the copies of a key can be spread over.
std::pair<size_t, size_t> spread_of(const ClusterMap& map) {
  std::set<std::string> dcs;
  std::set<std::pair<std::string, std::string>> racks;
  for (const MemberInfo& member : map.members) {
    if (member.state != MemberState::active || member.weight == 0) continue;
    dcs.insert(member.labels.dc);
    racks.emplace(member.labels.dc, member.labels.rack);
  }
  size_t copies = 0;
  for (const Placement& placement : map.placements)
    if (is_used(map, placement)) copies = std::max<size_t>(copies, placement.n);
  return {std::min(dcs.size(), copies), std::min(racks.size(), copies)};
}

}  // namespace

bool can_stand_by(const ClusterMap& map, MemberNumber member) {
  const auto next = with_state(map, member, MemberState::standby);
  return next && spread_of(*next) == spread_of(map) && plan_moves(*next);
}

double ScalePolicy::mean_rate_of(MemberNumber member) const {
  double sum = 0, samples = 0;
  for (const Seen& seen : seen_) {
    const auto load = std::ranges::find(seen.members, member, &MemberLoad::member);
    if (load == seen.members.end()) continue;
    sum += load->rate;
    ++samples;
  }
  return sum / std::max(samples, 1.0);
}

std::optional<ScaleLeaver> ScalePolicy::least_useful(
    const std::function<bool(MemberNumber)>& can_go) const {
  std::vector<MemberLoad> order = seen_.back().members;
  for (MemberLoad& load : order) load.rate = mean_rate_of(load.member);
  const auto usefulness = [this](const MemberLoad& load) {
    return std::pair(!joined_.contains(load.member), load.rate);
  };
  std::ranges::sort(order, {}, usefulness);
  const auto least = std::ranges::find_if(order, can_go, &MemberLoad::member);
  if (least == order.end()) return std::nullopt;
  // Noise must not decide: among those that serve about as little, the last member goes.
  MemberLoad equal = *least;
  equal.rate += std::max(1.0, least->rate / 10);
  std::vector<MemberLoad> equals(
      least, std::ranges::upper_bound(order, usefulness(equal), {}, usefulness));
  std::ranges::sort(equals, std::greater(), &MemberLoad::member);
  const MemberLoad leaver = *std::ranges::find_if(equals, can_go, &MemberLoad::member);
  return ScaleLeaver{leaver.member,
                     "it serves " + rounded(leaver.rate) +
                         " operations/s, about the least of the " +
                         (joined_.contains(leaver.member) ? joined_.at(leaver.member) : "members") +
                         " that can go"};
}

ScaleDecision ScalePolicy::decided(ScaleDecision::What what, Instant now, std::string reason) {
  pause_from(now);
  return {what, std::move(reason)};
}

ScalePolicy::Loads ScalePolicy::loads_of(const ScaleSample& sample, double serving) const {
  Loads loads = {sample.rate, sample.latency * serving, sample.disk * serving};
  for (size_t i = 0; i < loads.size(); ++i)
    loads[i] = settings_.limits[i] > 0 ? loads[i] / settings_.limits[i] : 0;
  return loads;
}

const char* ScalePolicy::doubt_about(const ScaleSample& sample) const {
  if (sample.away > 0 || sample.is_incomplete) return "not all members reported their load";
  if (sample.busy_rate > 0) return "requests were refused as busy";
  if (sample.failure_rate > sample.rate / 100) return "over 1 % of the requests failed";
  const double limit = settings_.limits[place_of(ScaleLoad::latency)];
  return limit > 0 && sample.sparse_latency > limit ? "some requests were too slow" : nullptr;
}

/// Says which limit the load has exceeded throughout the window, if any.
std::optional<std::string> ScalePolicy::overload(double serving) const {
  for (size_t i = 0; i < kScaleLoads; ++i)
    if (std::ranges::all_of(seen_, [&](const Seen& seen) { return seen.loads[i] / serving > 1; }))
      return "above " + rounded(settings_.limits[i]);
  // Refusals keep the measured p99 low, although the clients wait and retry.
  if (settings_.limits[place_of(ScaleLoad::latency)] > 0 &&
      std::ranges::all_of(seen_, &Seen::is_refusing))
    return "and over 1 % of the requests are refused as busy";
  return std::nullopt;
}

ScaleDecision ScalePolicy::decide(const ScaleSample& sample) {
  using What = ScaleDecision::What;
  const uint64_t answering = sample.active - std::min(sample.active, sample.away);
  const auto serving = static_cast<double>(std::max<uint64_t>(answering, 1));
  seen_.push_back({sample.at, loads_of(sample, serving), sample.members,
                   sample.busy_rate > sample.rate / 100, doubt_about(sample)});
  // One sample from before the window's begin shows that all of it was seen.
  while (seen_.size() > 1 && seen_[1].at <= sample.at - settings_.window) seen_.pop_front();
  if (sample.moves && sample.away == 0) return {What::stay, "partitions are still moving"};
  if (sample.at < quiet_until_) return {What::stay, "the last change was just now"};
  if (!has_seen_window()) return {What::stay, "the load has not been watched for long enough"};
  const std::string load = text_of(sample, serving, settings_);
  if (const auto excess = overload(serving)) {
    if (sample.active >= settings_.members_max)
      return {What::stay, load + ", and there are as many members as may be"};
    return decided(What::grow, sample.at, load + ", " + *excess);
  }
  if (sample.away > 0)
    return {What::stay, load + ", and " + std::to_string(sample.away) + " of the members are away"};
  if (sample.is_untold && settings_.limits[place_of(ScaleLoad::disk)] > 0)
    return {What::stay, load + ", and a member has not told how full its disk is"};
  double most = 0;
  for (const Seen& seen : seen_) {
    if (seen.doubt != nullptr) return {What::stay, load + ", and " + seen.doubt + " in the window"};
    most = std::max(most, std::ranges::max(seen.loads));
  }
  const double without_one = serving > 1 ? most / (serving - 1) : 1;
  if (sample.active > settings_.members_min && without_one < settings_.low)
    return decided(What::shrink, sample.at,
                   load + ", and one fewer would have " + rounded(without_one * 100) +
                       " % of what a member may have");
  return {What::stay, load};
}

}  // namespace kv
