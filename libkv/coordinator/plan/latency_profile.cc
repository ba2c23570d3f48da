#include "libkv/coordinator/plan/latency_profile.h"

#include "libkv/base/assert.h"

namespace kv {

void LatencyProfile::add(Duration latency) {
  ++counts_[LatencyCounts::bucket_of(latency)];
  if (++total_ < kSamplesMax) return;
  total_ = 0;
  for (uint32_t& count : counts_) total_ += count /= 2;
}

Duration LatencyProfile::percentile(unsigned percent, Duration unknown) const {
  KV_ASSERT(percent <= 100);
  if (total_ < kSamplesMin) return unknown;
  const uint64_t wanted = (uint64_t{total_} * percent + 99) / 100;
  uint64_t seen = 0;
  for (size_t bucket = 0; bucket < kBuckets; ++bucket) {
    seen += counts_[bucket];
    if (seen >= wanted) return LatencyCounts::upper_edge(bucket);
  }
  return LatencyCounts::upper_edge(kBuckets - 1);
}

}  // namespace kv
