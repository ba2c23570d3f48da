// The place of a walk over a keyspace that promises no order.
//
// A page in key order seeks in every partition, so only the first page is read that way. It ends
// the walk if there are few keys. The rest is read in spans of partitions, one after another. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <string>
#include <utility>

#include "libkv/frontend/span_widths.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv::redis {

class WalkPosition {
 public:
  WalkPosition() = default;
  explicit WalkPosition(const std::string& floor) : floor_(floor), from_(floor) {}

  /// All keys below this one have been listed, and perhaps others.
  const std::string& floor() const { return floor_; }

  /// Limits a request for the walk's whole range to the next page.
  msg::ClientScan next_page(msg::ClientScan whole) const {
    whole.from = std::max(whole.from, from_);
    whole.span = progress_.span;
    return whole;
  }

  /// Moves behind the page, for which `records_max` were asked. Returns false after the last one.
  bool advance(const msg::ScanDone& page, uint32_t records_max) {
    auto& [span, partitions, records, widths] = progress_;
    from_ = page.next;
    if (!span.is_set()) {
      floor_ = page.next;
      if (page.more && page.span.size() > 1) progress_ = {{0, 1}, page.partitions};
      return page.more;
    }
    records += page.records.size();
    if (page.more) return true;
    widths.note_read(span.size(), std::exchange(records, 0));
    const uint64_t end = std::min<uint64_t>(span.end + widths.next(records_max / 2), partitions);
    span = {span.end, static_cast<uint32_t>(end)};
    from_ = floor_;
    return span.size() > 0;
  }

  /// The bytes are only for this process.
  std::string to_bytes() const {
    const auto head = std::bit_cast<HeadBytes>(Head{progress_, floor_.size()});
    return std::string(head.data(), head.size()) + floor_ + from_;
  }
  static WalkPosition from_bytes(BytesView bytes) {
    HeadBytes head{};
    bytes.remove_prefix(bytes.copy(head.data(), head.size()));
    const auto [progress, floor_bytes] = std::bit_cast<Head>(head);
    WalkPosition position;
    position.progress_ = progress;
    position.floor_ = bytes.substr(0, floor_bytes);
    position.from_ = bytes.substr(floor_bytes);
    return position;
  }

 private:
  struct Progress {
    PartitionSpan span = {};  ///< It is not set while the pages are in key order.
    uint64_t partitions = 0;
    uint64_t span_records = 0;
    SpanWidths widths = {};
  };
  struct Head {
    Progress progress;
    uint64_t floor_bytes;
  };
  using HeadBytes = std::array<char, sizeof(Head)>;

  std::string floor_, from_;
  Progress progress_;
};

}  // namespace kv::redis
