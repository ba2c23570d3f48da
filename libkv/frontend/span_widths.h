// Chooses how many neighbouring partitions an unordered scan asks for at once. A span is made as
// wide as has the wanted number of records, judging by the partitions that were read so far. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

namespace kv {

class SpanWidths {
 public:
  void note_read(uint64_t partitions, uint64_t records) {
    partitions_ += partitions;
    records_ += records;
  }

  uint32_t next(uint64_t wanted_records) const {
    constexpr uint64_t kWidthMax = 256;
    const uint64_t fitting = wanted_records * partitions_ / std::max<uint64_t>(records_, 1);
    // A few empty partitions say little about the rest.
    const uint64_t trusted = std::min(4 * partitions_, kWidthMax);
    return static_cast<uint32_t>(std::max<uint64_t>(std::min(fitting, trusted), 1));
  }

 private:
  uint64_t partitions_ = 0, records_ = 0;
};

}  // namespace kv
