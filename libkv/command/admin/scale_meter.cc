#include "libkv/command/admin/scale_meter.h"

#include <algorithm>
#include <utility>

#include "libkv/command/report_path.h"
#include "libkv/command/status/latency_histogram.h"
#include "libkv/ring/ring_moves.h"

namespace kv {

namespace {

/// The p99 of fewer requests is too uncertain to add a member for.
constexpr uint64_t kLatencyRequestsMin = 64;

uint64_t replies_in(const Report& status, const char* kind) {
  uint64_t sum = 0;
  if (const Report* outcomes = find_at(status, {"coordinator", "outcomes", kind}))
    for (const Report::Member& each : outcomes->members())
      sum += each.value.as_unsigned().value_or(0);
  return sum;
}

uint64_t requests_in(const Report& status) {
  // A transaction that is refused on arrival is counted only among the replies to puts.
  return std::max(number_at(status, {"coordinator", "puts"}), replies_in(status, "put")) +
         number_at(status, {"coordinator", "gets"}) + number_at(status, {"coordinator", "scans"}) +
         replies_in(status, "transaction");
}

bool has_node_counters(const Report& status) {
  return find_at(status, {"node", "reads"}) != nullptr;
}

/// Two successive statuses of one member.
struct StatusInterval {
  const Report& before;
  const Report& after;
  double seconds;

  /// A counter that has fallen belongs to a daemon that was restarted, and has counted from 0.
  static uint64_t rise(uint64_t from, uint64_t to) { return to >= from ? to - from : to; }

  double rate(ReportPath counter) const {
    return static_cast<double>(rise(number_at(before, counter), number_at(after, counter))) /
           seconds;
  }

  /// Scans are left out, because the time of a page depends mostly on its size.
  double p99_ms() const {
    uint64_t highest = 0;
    for (const std::string kind : {"get", "put", "transaction"}) {
      const BucketCounts recent =
          counts_since(latency_buckets(before, kind), latency_buckets(after, kind));
      const bool has_histogram = find_at(after, {"coordinator", kind + "_us_counts"}) != nullptr;
      highest =
          std::max(highest, has_histogram ? bucket_percentile(recent, 99).value_or(0)
                                          : number_at(after, {"coordinator", kind + "_us_p99"}));
    }
    return static_cast<double>(highest) / 1000;
  }

  void add_requests(ScaleSample* sample) const {
    const uint64_t requests = rise(requests_in(before), requests_in(after));
    sample->is_incomplete |= requests_in(after) < requests_in(before);
    sample->rate += static_cast<double>(requests) / seconds;
    sample->busy_rate += rate({"coordinator", "busy"});
    sample->failure_rate += rate({"coordinator", "unavailable"}) + rate({"coordinator", "unknown"});
    double& latency = requests >= kLatencyRequestsMin ? sample->latency : sample->sparse_latency;
    if (requests > 0) latency = std::max(latency, p99_ms());
  }

  /// The steps of cp writes and transactions show only in the storage engine's lookups.
  double node_rate() const {
    return std::max(rate({"node", "reads"}) + rate({"node", "mints"}) + rate({"node", "merges"}),
                    rate({"node", "storage", "reads", "gets"}));
  }
};

void add_disk_usage(const Report& status, ScaleSample* sample) {
  if (find_at(status, {"node", "disk_free_bytes"}) == nullptr) {
    sample->is_untold = true;
    return;
  }
  const auto used = static_cast<double>(number_at(status, {"node", "disk_bytes"}));
  const auto free = static_cast<double>(number_at(status, {"node", "disk_free_bytes"}));
  sample->disk = std::max(sample->disk, 100 * used / std::max(used + free, 1.0));
}

}  // namespace

ScaleSample ScaleMeter::measure(const ClusterMap& map, const std::vector<Result<Report>>& statuses,
                                Instant now) {
  ScaleSample sample{.at = now, .moves = moves_left(map).slots > 0};
  sample.is_incomplete = std::exchange(has_gap_, false);
  serving_.clear();
  std::erase_if(readings_, [&](const auto& each) { return map.member(each.first) == nullptr; });
  for (size_t i = 0; i < statuses.size(); ++i) {
    const MemberInfo& member = map.members[i];
    const bool is_active = member.state == MemberState::active;
    const bool serves = statuses[i] && has_node_counters(*statuses[i]);
    if (serves) serving_.insert(member.number);
    sample.active += is_active ? 1 : 0;
    sample.away += is_active && !serves ? 1 : 0;
    sample.standby += member.state == MemberState::standby ? 1 : 0;
    if (!statuses[i]) continue;
    if (is_active) add_disk_usage(*statuses[i], &sample);
    Reading& last = readings_[member.number];
    if (last.status.is_null() || now <= last.at) {
      sample.is_incomplete = true;
    } else {
      const StatusInterval interval{last.status, *statuses[i], seconds_of(now - last.at)};
      interval.add_requests(&sample);
      if (is_active && serves && has_node_counters(last.status))
        sample.members.push_back({member.number, interval.node_rate()});
    }
    last = {now, *statuses[i]};
  }
  return sample;
}

}  // namespace kv
