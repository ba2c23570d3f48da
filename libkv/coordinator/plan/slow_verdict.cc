#include "libkv/coordinator/plan/slow_verdict.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"

namespace kv {

namespace {

using Members = SlowVerdict::Members;

/// A report outlasts one comparison that happens to look better.
constexpr Duration kReportKept = 2s;
/// Each heartbeat carries the reports.
constexpr size_t kReportsMax = 8;
constexpr Duration kVerdictMin = 10s;
constexpr unsigned kRelapsesMax = 5;
constexpr Duration kRelapsesKept = 10min;
/// A reported member is probed by so many of the coordinators that follow it by number.
constexpr size_t kWitnesses = 8;
constexpr Duration kSuspiciousTimeMin = 5ms;

/// Returns the other members of the member's data centre, beginning with the one after it.
Members neighbours_of(const ClusterMap& map, const MemberInfo& member) {
  Members neighbours;
  for (const MemberInfo& other : map.members)
    if (other.number != member.number && other.labels.dc == member.labels.dc &&
        !map.is_dead(other.number))
      neighbours.push_back(other.number);
  std::rotate(neighbours.begin(), std::ranges::upper_bound(neighbours, member.number),
              neighbours.end());
  return neighbours;
}

/// Returns the running members of the member's data centre, beginning with the one after it.
Members running_neighbours_of(const View& view, MemberNumber member) {
  const MemberInfo* info = view.map->member(member);
  Members running = info != nullptr ? neighbours_of(*view.map, *info) : Members();
  std::erase_if(running,
                [&view](MemberNumber each) { return !view.is_up(each, DaemonKind::node); });
  return running;
}

/// Returns the lower median of the others, for a member that is slower than that.
Duration usual_time(const std::map<MemberNumber, RecentTimes::Sum>& answers) {
  std::vector<Duration> times;
  times.reserve(answers.size());
  for (const auto& [member, sum] : answers)
    times.push_back(sum.typical != Duration::zero() ? sum.typical : sum.mean());
  std::ranges::sort(times);
  return times.size() < 2 ? Duration(1h) : times[(times.size() - 2) / 2];
}

/// Returns the running coordinators that report each member.
std::map<MemberNumber, Members> reporters_in(const View& view) {
  std::map<MemberNumber, Members> reporters;
  for (const auto& [reporter, seen] : view.liveness) {
    if (view.map->member(reporter) == nullptr || !view.is_up(reporter, DaemonKind::coordinator))
      continue;
    for (const MemberNumber member : seen.slow_peers)
      if (view.map->member(member) != nullptr) reporters[member].push_back(reporter);
  }
  return reporters;
}

/// Reporters that share a rack may share a bad way to the member.
bool are_independent(const ClusterMap& map, MemberNumber member, const Members& reporters) {
  const auto racks_of = [&map](const Members& members) {
    std::set<std::string> racks;
    for (const MemberNumber each : members) racks.insert(map.member(each)->labels.rack);
    return racks.size();
  };
  return reporters.size() >= 2 &&
         (racks_of(reporters) >= 2 || racks_of(neighbours_of(map, *map.member(member))) < 2);
}

}  // namespace

bool SlowVerdict::on_view(const View& view, Instant now) {
  peers_ = running_neighbours_of(view, own_member_);
  reported_.clear();
  witnessed_.clear();
  for (const MemberNumber member : skipped_) histories_[member].skipped_at = now;
  Members skipped;
  for (const auto& [member, its_reporters] : reporters_in(view)) {
    Members witnesses = running_neighbours_of(view, member);
    witnesses.resize(std::min(witnesses.size(), kWitnesses));
    reported_.push_back(member);
    if (contains(witnesses, own_member_)) witnessed_.push_back(member);
    const bool is_reporter = contains(its_reporters, own_member_);
    if (!are_independent(*view.map, member, its_reporters) ||
        (!is_reporter && KV_PLANTED(skip_by_own_opinion)))
      continue;
    skipped.push_back(member);
    if (!contains(skipped_, member)) begin_verdict(member, is_reporter, now);
  }
  return std::exchange(skipped_, skipped) != skipped;
}

void SlowVerdict::begin_verdict(MemberNumber member, bool is_reporter, Instant now) {
  History& history = histories_[member];
  if (now - history.skipped_at > kRelapsesKept) history.verdicts = 0;
  const Duration time = kVerdictMin * (1 << std::min(history.verdicts++, kRelapsesMax));
  if (is_reporter) history.reported_until = std::max(history.reported_until, now + time);
}

void SlowVerdict::choose_probes(const Members& suspects) {
  to_probe_.clear();
  for (const MemberNumber peer : peers_)
    if (contains(suspects, peer) || contains(witnessed_, peer)) to_probe_.push_back(peer);
  if (to_probe_.empty()) return;
  // The lower median must be that of a healthy member.
  const size_t count = 2 * to_probe_.size() + 1;
  for (const MemberNumber peer : peers_)
    if (to_probe_.size() < count && !contains(suspects, peer) && !contains(reported_, peer))
      to_probe_.push_back(peer);
}

void SlowVerdict::on_probe_answered(MemberNumber member, Duration latency, Instant now) {
  if (contains(to_probe_, member)) probes_[member].add(latency, now);
}

void SlowVerdict::compare(const std::map<MemberNumber, RecentTimes::Sum>& answers, Instant now) {
  std::map<MemberNumber, RecentTimes::Sum> of_peers;
  for (const MemberNumber peer : peers_)
    if (const auto found = answers.find(peer); found != answers.end()) of_peers.insert(*found);
  const Duration suspicious = std::max(kSuspiciousTimeMin, 3 * usual_time(of_peers));
  Members suspects;
  for (const auto& [member, sum] : of_peers)
    if (std::max(sum.mean(), sum.lasting) >= suspicious) suspects.push_back(member);
  choose_probes(suspects);

  std::erase_if(probes_, [this](const auto& each) { return !contains(to_probe_, each.first); });
  std::map<MemberNumber, RecentTimes::Sum> probed;
  for (const auto& [member, times] : probes_)
    if (const RecentTimes::Sum sum = times.of(now); sum.count > 0) probed[member] = sum;
  const Duration usual = usual_time(probed);
  for (const auto& [member, sum] : probed) {
    if (!is_far_slower(sum.lasting, usual)) continue;
    Instant& until = histories_[member].reported_until;
    until = std::max(until, now + kReportKept);
  }
}

Members SlowVerdict::reports(Instant now) const {
  Members members;
  for (const auto& [member, history] : histories_)
    if (now < history.reported_until && members.size() < kReportsMax) members.push_back(member);
  return members;
}

}  // namespace kv
