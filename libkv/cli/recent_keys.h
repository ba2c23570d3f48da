// Remembers the hashes of about the last million keys in 8 MiB, to notice repeated ones.
// Not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <vector>

#include "libkv/base/hash.h"

namespace kv {

class RecentKeys {
 public:
  /// Returns true if the key was added before, and is still remembered.
  bool add(BytesView key) {
    const uint64_t hash = hash64(key);
    Bucket& bucket = buckets_[hash % buckets_.size()];
    if (std::ranges::find(bucket, hash) != bucket.end()) return true;
    std::shift_right(bucket.begin(), bucket.end(), 1);
    bucket.front() = hash;
    return false;
  }

 private:
  using Bucket = std::array<uint64_t, 32>;  ///< Newest first.
  std::vector<Bucket> buckets_ = std::vector<Bucket>(32768);
};

}  // namespace kv
