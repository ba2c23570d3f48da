// The ranges by which commands select members of a sorted set. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "libkv/gateway/redis/commands/arguments.h"
#include "libkv/gateway/redis/commands/collections.h"

namespace kv::redis {

enum class RangeBy : uint8_t { rank, score, bytes };

struct SortedRange {
  RangeBy by = RangeBy::rank;
  bool is_reversed = false;
  BytesView from = {}, to = {};  ///< As the client has written them, such as `(1.5` or `[a`.
  int64_t offset = 0;
  int64_t limit = -1;  ///< Negative: none.
  bool with_scores = false;
};

/// Reads the bounds at arguments[first], and the options after them. `range` has the command's
/// defaults, and points into the arguments afterwards. Returns an error, or nothing.
std::optional<Reply> parse_sorted_range(const Arguments& arguments, size_t first,
                                        SortedRange* range);

/// Finds the ranks of the selected members. Returns an error if a bound is malformed.
std::optional<Reply> find_ranks(const SortedSet& set, const SortedRange& range, Positions* ranks);

/// Returns these members, in the range's direction and with their scores if it asks for them.
Reply list_ranks(const SortedSet& set, Positions ranks, const SortedRange& range);

}  // namespace kv::redis
