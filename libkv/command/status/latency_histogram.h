// Evaluates the latency histograms in a member's status (model/latency_report.h). Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

namespace kv {

/// Numbers of requests by the upper edge of their latency's bucket, in microseconds.
using BucketCounts = std::map<uint64_t, uint64_t>;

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
