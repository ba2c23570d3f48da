// Limits how fast compactions write while clients write, too.
//
// A compaction at full speed fills the disk's queue, and uses up the allowance of a throttled disk.
// Syncs of the log then wait, even between its steps, so compaction_pace.h cannot see the cause.
// A compaction need not be much faster than what makes it necessary:
//
//   rate = max(16 MiB/s, 8 × the rate of writes) / min(1, 2 × (1 − debt))²
//
// There is no limit while nobody writes, or once the debt slows writers (write_pace.h).
//
// Pure: the time is handed in. One thread.
#pragma once

#include <algorithm>
#include <cstdint>

#include "libkv/base/time.h"

namespace kv {

class CompactionRate {
 public:
  /// `total` is what clients have written since the engine was opened.
  void note_written(uint64_t total, Instant now) {
    if (total != total_) written_at_ = now;
    total_ = total;
    if (now - sampled_at_ < kWindow) return;
    write_rate_ = static_cast<double>(total - sampled_total_) / seconds_of(now - sampled_at_);
    sampled_total_ = total;
    sampled_at_ = now;
  }

  /// Returns how long a step that wrote `bytes` must take at least, together with its rest. `debt`
  /// is as in CompactionPace::end_step().
  Duration time_for(uint64_t bytes, double debt, Instant now) const {
    if (debt >= 1 || bytes < kBytesMin || now - written_at_ >= kWindow) return {};
    const double slack = std::min(1.0, 2 * (1 - debt));
    const double rate = std::max(kRateMin, kAmplification * write_rate_) / (slack * slack);
    return Duration(static_cast<Duration::rep>(1e9 * static_cast<double>(bytes) / rate));
  }

 private:
  static constexpr double kRateMin = 16 << 20, kAmplification = 8;
  static constexpr uint64_t kBytesMin = 64 << 10;  // Less does not burden a disk.
  static constexpr Duration kWindow = 1s;

  uint64_t total_ = 0, sampled_total_ = 0;
  Instant written_at_{}, sampled_at_{};
  double write_rate_ = 0;
};

}  // namespace kv
