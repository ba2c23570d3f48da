// Reads a range of keys partition by partition, for readers that need no order. An ordered page
// seeks in every partition; this seeks in each about once.
//
// It asks for spans of neighbouring partitions, several at a time.
//
// Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string_view>

#include "libkv/command/bulk/key_scan.h"
#include "libkv/frontend/span_widths.h"

namespace kv {

/// One of `count` parts of a keyspace, which together have each key once.
struct Segment {
  uint64_t number = 1;  ///< From 1.
  uint64_t count = 1;
};
/// Reads `I/N`. Errors: invalid.
Result<Segment> parse_segment(std::string_view text);

class UnorderedScan final : public RecordPages {
 public:
  /// As KeyScan, but `request` must not be in reverse.
  UnorderedScan(Session& session, const ScanRange& range, msg::ClientScan request, Segment segment,
                std::optional<uint64_t> keys_max);

  /// Errors: those of ScanCursor::take().
  Result<std::vector<msg::KeyRecord>> next() override;

 private:
  struct Span {
    ScanCursor cursor;
    PendingPage page;
    uint64_t records = 0;
  };
  Status find_partitions();
  void open_spans();

  Session& session_;
  ScanCursor whole_;  // Each span's cursor begins as a copy of it.
  const Segment segment_;
  uint64_t left_;
  bool has_begun_ = false;
  uint32_t next_partition_ = 0, end_partition_ = 0;
  std::deque<Span> spans_;
  SpanWidths widths_;
  uint64_t doubtful_ = 0;
};

}  // namespace kv
