// Bounds the bytes of the lookups that wait for the disk. A value's size is known only afterwards,
// so each is taken to be as large as the largest recent one. A burst begins with few lookups, and
// doubles them while the values are small.
//
// Pure. Not thread-safe.
#pragma once

#include <algorithm>

#include "libkv/storage/engine.h"

namespace kv {

class DiskReadLimit {
 public:
  bool allows_more() const {
    return running_ < kReadsMin || (running_ < window_ && running_ * value_bytes_ < kBytesMax);
  }
  void start() { ++running_; }
  /// `has_backlog`: further lookups wait for this limit.
  void end(const Result<Lookup>& found, bool has_backlog) {
    --running_;
    window_ = std::min(window_ + 1, has_backlog ? kReadsMax : running_ + kFirstWindow);
    const size_t bytes = found && found->value ? found->value->size() : 0;
    value_bytes_ = std::max(bytes, value_bytes_ - value_bytes_ / 16);
  }

 private:
  static constexpr size_t kReadsMin = 2, kFirstWindow = 8, kReadsMax = 256, kBytesMax = 4U << 20;
  size_t running_ = 0, window_ = kFirstWindow, value_bytes_ = 0;
};

}  // namespace kv
