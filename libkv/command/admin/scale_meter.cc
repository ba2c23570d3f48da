#include "libkv/command/admin/scale_meter.h"

#include <algorithm>
#include <utility>

#include "libkv/command/status/latency_histogram.h"
#include "libkv/ring/ring_moves.h"

namespace kv {

namespace {

/// The p99 of fewer requests is too uncertain to add a member for.
constexpr uint64_t kLatencyRequestsMin = 64;

uint64_t replies_in(const RequestReport& requests) {
  uint64_t sum = 0;
  for (const auto& [outcome, count] : requests.outcomes) sum += count;
  return sum;
}

ReportedNumber requests_in(const CoordinatorReport& report) {
  if (!report.puts || !report.gets || !report.scans) return std::nullopt;
  // A transaction that is refused on arrival is counted only among the replies to puts.
  return std::max(*report.puts, replies_in(report.put)) + *report.gets + *report.scans +
         replies_in(report.transaction);
}

/// Two successive statuses of one member.
struct StatusInterval {
  const MemberReport& before;
  const MemberReport& after;
  double seconds;

  /// A counter that has fallen belongs to a daemon that was restarted, and has counted from 0.
  static uint64_t rise(uint64_t from, uint64_t to) { return to >= from ? to - from : to; }

  /// A counter adds nothing to the load unless both statuses have it.
  double rate(ReportedNumber from, ReportedNumber to) const {
    return from && to ? static_cast<double>(rise(*from, *to)) / seconds : 0;
  }

  static uint64_t p99_us(const RequestReport& from, const RequestReport& to) {
    if (!from.histogram || !to.histogram) return to.p99_us.value_or(0);
    return bucket_percentile(counts_since(*from.histogram, *to.histogram), 99).value_or(0);
  }

  void add_requests(ScaleSample* sample) const {
    const CoordinatorReport &from = before.coordinator, &to = after.coordinator;
    const ReportedNumber first = requests_in(from), last = requests_in(to);
    sample->is_incomplete |= !first || !last || *last < *first;
    if (!first || !last) return;
    sample->rate += rate(first, last);
    sample->busy_rate += rate(from.busy, to.busy);
    sample->failure_rate += rate(from.unavailable, to.unavailable) + rate(from.unknown, to.unknown);
    // Scans are left out, because the time of a page depends mostly on its size.
    const uint64_t p99 = std::max({p99_us(from.get, to.get), p99_us(from.put, to.put),
                                   p99_us(from.transaction, to.transaction)});
    const uint64_t requests = rise(*first, *last);
    double& latency = requests >= kLatencyRequestsMin ? sample->latency : sample->sparse_latency;
    if (requests > 0) latency = std::max(latency, static_cast<double>(p99) / 1000);
  }

  /// The steps of cp writes and transactions show only in the storage engine's lookups.
  double node_rate() const {
    const NodeReport &from = before.node, &to = after.node;
    return std::max(
        rate(from.reads, to.reads) + rate(from.mints, to.mints) + rate(from.merges, to.merges),
        rate(from.storage_reads_gets, to.storage_reads_gets));
  }
};

void add_disk_usage(const NodeReport& node, ScaleSample* sample) {
  if (!node.disk_bytes || !node.disk_free_bytes) {
    sample->is_untold = true;
    return;
  }
  const auto used = static_cast<double>(*node.disk_bytes);
  const auto free = static_cast<double>(*node.disk_free_bytes);
  sample->disk = std::max(sample->disk, 100 * used / std::max(used + free, 1.0));
}

}  // namespace

ScaleSample ScaleMeter::measure(const ClusterMap& map, const std::vector<Result<Report>>& statuses,
                                Instant now) {
  ScaleSample sample{.at = now, .moves = moves_left(map).slots > 0};
  sample.is_incomplete = std::exchange(has_gap_, false);
  serving_.clear();
  newest_epoch_ = 0;
  std::erase_if(readings_, [&](const auto& each) { return map.member(each.first) == nullptr; });
  for (size_t i = 0; i < statuses.size(); ++i) {
    const MemberInfo& member = map.members[i];
    const bool is_active = member.state == MemberState::active;
    MemberReport status;
    if (statuses[i]) decode_fields(*statuses[i], &status);
    newest_epoch_ = std::max(newest_epoch_, status.coordinator.epoch.value_or(0));
    const bool serves = status.node.reads.has_value();
    if (serves) serving_.insert(member.number);
    sample.active += is_active ? 1 : 0;
    sample.away += is_active && !serves ? 1 : 0;
    sample.standby += member.state == MemberState::standby ? 1 : 0;
    if (!statuses[i]) continue;
    if (is_active) add_disk_usage(status.node, &sample);
    Reading& last = readings_[member.number];
    if (now <= last.at) {
      sample.is_incomplete = true;
    } else {
      const StatusInterval interval{last.status, status, seconds_of(now - last.at)};
      interval.add_requests(&sample);
      if (is_active && serves && last.status.node.reads)
        sample.members.push_back({member.number, interval.node_rate()});
    }
    last = {now, std::move(status)};
  }
  return sample;
}

}  // namespace kv
