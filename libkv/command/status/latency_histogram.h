// Reads the latency histograms in a member's status (model/latency_report.h). Pure.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "libkv/command/report_path.h"

namespace kv {

/// Numbers of requests by the upper edge of their latency's bucket, in microseconds.
using BucketCounts = std::map<uint64_t, uint64_t>;

/// Returns the coordinator's histogram for a kind of request, such as `get`; empty if it has none.
inline BucketCounts latency_buckets(const Report& status, const std::string& kind) {
  BucketCounts counts;
  for (const Report& bucket : elements_at(status, {"coordinator", kind + "_us_counts"}))
    if (const auto& pair = bucket.elements(); pair.size() == 2)
      counts[pair[0].as_unsigned().value_or(0)] = pair[1].as_unsigned().value_or(0);
  return counts;
}

/// Returns the requests that were counted between two readings.
inline BucketCounts counts_since(const BucketCounts& before, BucketCounts after) {
  for (const auto& [edge, count] : before) after[edge] -= std::min(after[edge], count);
  return after;
}

/// Returns microseconds, or nothing if there were no requests.
inline std::optional<uint64_t> bucket_percentile(const BucketCounts& counts, uint64_t percent) {
  uint64_t total = 0, seen = 0;
  for (const auto& [edge, count] : counts) total += count;
  for (const auto& [edge, count] : counts) {
    seen += count;
    if (total > 0 && 100 * seen >= percent * total) return edge;
  }
  return std::nullopt;
}

}  // namespace kv
