// Where a start found the commit log of the lives before it to end. What stands behind it in that
// segment counts for nothing, now or later: what is written next takes the sequences of what was
// cut. The segment itself stays as it is; the manifest keeps the cuts for as long as it may be
// there. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"
#include "libkv/storage/sequence.h"

namespace kv {

struct LogCut {
  uint64_t segment = 0;     ///< Its number.
  uint64_t end_offset = 0;  ///< Behind the last of its records that counted.
  /// Set if durable records of it were damaged. It is the last sequence that was recovered then.
  std::optional<Sequence> damaged_at = std::nullopt;

  /// Each start reports the damage until a later write is flushed, even if the segment is gone. The
  /// caller's first write records what was lost, and on a full disk that must wait for a flush.
  bool reports_damage(Sequence flushed) const { return damaged_at && flushed <= *damaged_at; }
  bool operator==(const LogCut&) const = default;
};

/// As the manifest's row holds them (on disk: never change): each as `SEGMENT:OFFSET`, and if it is
/// damaged `!FLUSHED`, in decimal digits; one blank between.
std::string encode_log_cuts(std::span<const LogCut> cuts);
/// corrupt, also if they are not in the order of their segments.
Result<std::vector<LogCut>> decode_log_cuts(BytesView text);

/// That of the segment of this number; null: there is none.
const LogCut* cut_of(std::span<const LogCut> cuts, uint64_t segment);

}  // namespace kv
