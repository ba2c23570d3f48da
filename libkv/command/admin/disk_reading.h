// How far one kv-node has come in reading its copies, as kv-repair-now --verify learns it from the
// answers to the verb `verify`. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "libkv/base/result.h"
#include "libkv/base/time.h"
#include "libkv/model/report.h"

namespace kv {

struct CopyCounts {
  uint64_t copies = 0, left = 0, damaged = 0;
  uint64_t alone = 0;  ///< Damaged, and no other member has a copy.

  void add(const CopyCounts& other);
};

class DiskReading {
 public:
  /// A member that has answered once may be silent for so long, as it is during a restart.
  static constexpr Duration kSilenceMax = 30s;

  explicit DiskReading(uint64_t member) : member_(member) {}

  /// The next question is to begin the reading: at first, and after a restart of the kv-node.
  bool is_to_begin() const { return !start_; }
  /// Errors: denied; unavailable.
  Status on_answer(const Result<Report>& answer, Instant now);
  bool is_over() const { return start_ && counts_.left == 0; }

  uint64_t member() const { return member_; }
  const CopyCounts& counts() const { return counts_; }

 private:
  uint64_t member_;
  std::optional<uint64_t> start_;  ///< Of the kv-node that has begun.
  std::optional<Instant> heard_at_;
  CopyCounts counts_;
};

}  // namespace kv
