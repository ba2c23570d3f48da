// Chooses how many records repair moves at once over a network. Other requests wait behind a page,
// and a broken connection loses it.
//
// The first page has one record, as neither their size nor the link is known. Then pages grow
// fourfold. Once the link proves slow, a page takes about two seconds. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "libkv/model/transfers.h"

namespace kv {

class PageSize {
 public:
  /// Without this call, or with a link of which nothing was measured, all pages are full.
  void set_link(const MemberLink& link) { link_ = link; }
  bool is_link_slow() const { return link_.bytes_per_second != 0; }
  void on_page(uint64_t records, uint64_t bytes) {
    page_bytes_ = bytes + records * kRecordOverheadBytes;
    record_bytes_ = records > 0 ? page_bytes_ / records : kRecordOverheadBytes;
  }
  uint32_t records(uint32_t most) const {
    if (link_.round_trip == Duration::zero()) return most;
    if (record_bytes_ == 0) return 1;
    const uint64_t bytes = link_.bytes_per_second != 0 ? kSeconds * link_.bytes_per_second
                                                       : std::max(kGrowth * page_bytes_, kBytesMin);
    return static_cast<uint32_t>(std::clamp<uint64_t>(bytes / record_bytes_, 1, most));
  }

 private:
  static constexpr uint64_t kSeconds = 2;
  static constexpr uint64_t kGrowth = 4;
  static constexpr uint64_t kBytesMin = 256U << 10;
  static constexpr uint64_t kRecordOverheadBytes = 64;

  MemberLink link_;
  uint64_t page_bytes_ = 0;
  uint64_t record_bytes_ = 0;  ///< On average, in the last page; zero before the first.
};

}  // namespace kv
