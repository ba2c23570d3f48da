#include "libkv/gateway/redis/commands/sorted_set_ranges.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "libkv/gateway/redis/commands/collection_commands.h"

namespace kv::redis {

namespace {

// These two return how many members rank below a bound, or nothing if it is malformed.

std::optional<size_t> rank_of_score(const SortedSet& set, BytesView bound, bool is_upper) {
  const bool is_open = bound.starts_with('(');
  // Unlike a score, a bound may be empty or overflow.
  const std::string digits(bound.substr(is_open ? 1 : 0));
  char* end = nullptr;
  const double score = std::strtod(digits.c_str(), &end);
  if (*end != '\0' || std::isnan(score)) return std::nullopt;
  const auto is_below = [&](const SortedSet::Entry* entry) {
    return is_open == is_upper ? entry->second < score : entry->second <= score;
  };
  return std::ranges::partition_point(set.ranked(), is_below) - set.ranked().begin();
}

std::optional<size_t> rank_of_bytes(const SortedSet& set, BytesView bound, bool is_upper) {
  if (bound == "-" || bound == "+") return bound == "-" ? 0 : set.size();
  const bool is_open = bound.starts_with('(');
  if (!is_open && !bound.starts_with('[')) return std::nullopt;
  const auto is_below = [&, bytes = bound.substr(1)](const SortedSet::Entry* entry) {
    return is_open == is_upper ? entry->first < bytes : entry->first <= bytes;
  };
  // If the scores differ, the members are in no order that a binary search could use.
  return std::ranges::find_if_not(set.ranked(), is_below) - set.ranked().begin();
}

Positions within_limit(Positions ranks, const SortedRange& range) {
  const size_t skipped = std::min(static_cast<size_t>(range.offset), ranks.size());
  const size_t count = std::min(static_cast<size_t>(range.limit), ranks.size() - skipped);
  const size_t begin = range.is_reversed ? ranks.end - skipped - count : ranks.begin + skipped;
  return {begin, begin + count};
}

}  // namespace

std::optional<Reply> parse_sorted_range(const Arguments& arguments, size_t first,
                                        SortedRange* range) {
  const bool stores = is_word(arguments[0], "zrangestore");
  const bool is_general = stores || is_word(arguments[0], "zrange");
  range->from = arguments[first];
  range->to = arguments[first + 1];
  for (size_t i = first + 2; i < arguments.size(); ++i) {
    const std::string word = lower_case(arguments[i]);
    if (word == "withscores" && !stores) {
      range->with_scores = true;
    } else if (word == "limit" && i + 2 < arguments.size()) {
      const auto offset = parse_integer(arguments[++i]), limit = parse_integer(arguments[++i]);
      if (!offset || !limit) return not_an_integer_error();
      range->offset = *offset;
      range->limit = *limit;
    } else if (word == "rev" && is_general && !range->is_reversed) {
      range->is_reversed = true;
    } else if ((word == "byscore" || word == "bylex") && is_general && range->by == RangeBy::rank) {
      range->by = word == "byscore" ? RangeBy::score : RangeBy::bytes;
    } else {
      return syntax_error();
    }
  }
  if (range->limit != -1 && range->by == RangeBy::rank)
    return Reply::error(
        "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  if (range->with_scores && range->by == RangeBy::bytes)
    return Reply::error("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
  return std::nullopt;
}

std::optional<Reply> find_ranks(const SortedSet& set, const SortedRange& range, Positions* ranks) {
  if (range.by == RangeBy::rank) {
    const auto first = parse_integer(range.from), last = parse_integer(range.to);
    if (!first || !last) return not_an_integer_error();
    *ranks = positions_between(*first, *last, set.size());
    if (range.is_reversed) *ranks = {set.size() - ranks->end, set.size() - ranks->begin};
    return std::nullopt;
  }
  const auto rank_of = range.by == RangeBy::score ? rank_of_score : rank_of_bytes;
  const auto begin = rank_of(set, range.is_reversed ? range.to : range.from, false);
  const auto end = rank_of(set, range.is_reversed ? range.from : range.to, true);
  if (!begin || !end)
    return Reply::error(range.by == RangeBy::score ? "ERR min or max is not a float"
                                                   : "ERR min or max not valid string range item");
  *ranks = within_limit({*begin, std::max(*begin, *end)}, range);
  return std::nullopt;
}

Reply list_ranks(const SortedSet& set, Positions ranks, const SortedRange& range) {
  Reply all{range.with_scores ? Reply::Kind::pairs : Reply::Kind::array};
  for (size_t i = 0; i < ranks.size(); ++i) {
    const auto& [member, score] =
        *set.ranked()[range.is_reversed ? ranks.end - 1 - i : ranks.begin + i];
    all.items.push_back(Reply::bulk(member));
    if (range.with_scores) all.items.push_back(Reply::real(score));
  }
  return all;
}

}  // namespace kv::redis
