// Numbers a kv-node's writes, and remembers for each key a number that is not below that of its
// last write. Keys share entries, so it takes fixed memory. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "libkv/base/hash.h"

namespace kv {

class RecentWrites {
 public:
  void note(BytesView key) { entries_[index_of(key)] = ++count_; }
  /// Any key may have been written.
  void note_all() { floor_ = ++count_; }

  uint64_t count() const { return count_; }
  uint64_t last_of(BytesView key) const { return std::max(floor_, entries_[index_of(key)]); }

 private:
  static constexpr size_t kEntries = 16U << 10;
  static size_t index_of(BytesView key) { return hash64(key) % kEntries; }

  std::vector<uint64_t> entries_ = std::vector<uint64_t>(kEntries);
  uint64_t count_ = 0, floor_ = 0;
};

}  // namespace kv
