// Copies a partition into a replica that has little of it. The source reads pages of records, and
// the target writes them straight into tables. They pass through here without being decoded.
//
// The copy proves nothing, since an exchange (partition_exchange.h) follows it. So it simply ends
// at any refusal but *busy*. Pure.
#pragma once

#include <vector>

#include "libkv/repair/machines/calls.h"
#include "libkv/repair/machines/pace.h"

namespace kv {

struct TableCopyPlan {
  PartitionKey partition;
  MemberNumber source = 0, target = 0;
  Epoch epoch = 0;
  std::vector<MemberNumber> owners;  ///< Those that are up, once for each of their slots.
  size_t majority = 0;
  uint32_t records_per_page = 0;
  bool only_resumes = false;  ///< The target has so much that a copy from the start is wasteful.
};

struct Moved {
  uint64_t records = 0, bytes = 0;
};

/// Asks the target where to resume. It then reads page after page, and has each written while it
/// reads the next. A cp record is written only if a majority of the slots holds it under one
/// ballot. It adds what it sends to `moved`, and returns the answer that has ended it.
Task<Answer> copy_tables(Calls& calls, ExchangePace& pace, TableCopyPlan plan, Moved* moved);

}  // namespace kv
