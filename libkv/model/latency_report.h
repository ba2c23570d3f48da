// A latency histogram as a daemon's status carries it. Pure.
#pragma once

#include <string>

#include "libkv/base/latency_counts.h"
#include "libkv/model/report.h"

namespace kv {

/// Sets NAME_us_total, and NAME_us_counts to [[upper edge in microseconds, count], …] for the
/// buckets that are not empty. A status has these only on request.
inline void report_latencies(const std::string& name, const LatencyCounts& latencies,
                             Report* report) {
  Report list = Report::array();
  for (size_t bucket = 0; bucket < LatencyCounts::kBuckets; ++bucket)
    if (const uint64_t count = latencies.counts[bucket]; count != 0)
      list.append(
          Report::array().append(microseconds_of(LatencyCounts::upper_edge(bucket))).append(count));
  report->set(name + "_us_counts", std::move(list));
  report->set(name + "_us_total", static_cast<uint64_t>(latencies.total_microseconds));
}

}  // namespace kv
