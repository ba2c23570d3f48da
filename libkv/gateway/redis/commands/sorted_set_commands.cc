// The commands for sorted sets, except those that block and those of sorted_set_algebra.cc.
#include <cmath>

#include "libkv/gateway/redis/commands/collection_commands.h"
#include "libkv/gateway/redis/commands/sorted_set_ranges.h"

namespace kv::redis {

namespace {

Reply score_or_null(std::optional<double> score) {
  return score ? Reply::real(*score) : Reply();
}

Reply get_score(const SortedSet& set, const Arguments& arguments) {
  return score_or_null(set.score(arguments[2]));
}

Reply get_scores(const SortedSet& set, const Arguments& arguments) {
  Reply all = Reply::array();
  for (const std::string& member : std::span(arguments).subspan(2))
    all.items.push_back(score_or_null(set.score(member)));
  return all;
}

template <bool kIsReversed>
Reply get_rank(const SortedSet& set, const Arguments& arguments) {
  const std::optional<size_t> rank = set.rank(arguments[2]);
  return rank ? Reply::count(kIsReversed ? set.size() - 1 - *rank : *rank) : Reply();
}

Reply matching_entries(const SortedSet& set, const Pattern& pattern, bool with_values) {
  Reply all = Reply::array();
  for (const SortedSet::Entry* entry : set.ranked()) {
    if (!pattern.matches(entry->first)) continue;
    all.items.push_back(Reply::bulk(entry->first));
    if (with_values) all.items.push_back(Reply::bulk(Reply::real(entry->second).text));
  }
  return all;
}

Reply random_entries(KeyState& key, const Arguments& arguments) {
  Draw draw;
  if (auto error = parse_draw(arguments, "withscores", &draw)) return *error;
  if (key.is_other_than<SortedSet>()) return wrong_type_error();
  const auto& ranked = key.read<SortedSet>().ranked();
  return draw_elements(draw, ranked.size(), *key.random, [&ranked](size_t i, bool is_value) {
    return is_value ? Reply::real(ranked[i]->second) : Reply::bulk(ranked[i]->first);
  });
}

// Adding.

/// The arguments of ZADD and ZINCRBY.
struct ScoreUpdate {
  bool nx = false, xx = false, gt = false, lt = false, counts_changes = false, increments = false;
  std::vector<std::pair<const std::string*, double>> entries = {};

  bool take_option(BytesView word) {
    for (const auto& [name, flag] : {std::pair("nx", &nx),
                                     {"xx", &xx},
                                     {"gt", &gt},
                                     {"lt", &lt},
                                     {"ch", &counts_changes},
                                     {"incr", &increments}})
      if (is_word(word, name)) return *flag = true;
    return false;
  }
  bool allows(std::optional<double> old, double score) const {
    return old ? !nx && !(gt && score <= *old) && !(lt && score >= *old) : !xx;
  }
};

std::optional<Reply> parse_score_update(const Arguments& arguments, ScoreUpdate* update) {
  auto rest = std::span(arguments).subspan(2);
  while (!rest.empty() && update->take_option(rest[0])) rest = rest.subspan(1);
  if (rest.empty() || rest.size() % 2 != 0) return syntax_error();
  if (update->nx && update->xx)
    return Reply::error("ERR XX and NX options at the same time are not compatible");
  if (int{update->nx} + int{update->gt} + int{update->lt} > 1)
    return Reply::error("ERR GT, LT, and/or NX options at the same time are not compatible");
  if (update->increments && rest.size() > 2)
    return Reply::error("ERR INCR option supports a single increment-element pair");
  for (size_t i = 0; i < rest.size(); i += 2) {
    const std::optional<double> score = parse_score(rest[i]);
    if (!score) return Reply::error("ERR value is not a valid float");
    update->entries.emplace_back(&rest[i + 1], *score);
  }
  return std::nullopt;
}

Reply update_scores(KeyState& key, const Arguments& arguments) {
  ScoreUpdate update{.increments = is_word(arguments[0], "zincrby")};
  if (auto error = parse_score_update(arguments, &update)) return *error;
  if (key.is_other_than<SortedSet>()) return wrong_type_error();
  SortedSet::Scores changed;
  size_t count = 0, added_bytes = 0;
  std::optional<double> result;
  for (auto [member, score] : update.entries) {
    const std::optional<double> old =
        changed.contains(*member) ? changed[*member] : key.read<SortedSet>().score(*member);
    if (update.increments) score += old.value_or(0);
    if (!update.allows(old, score)) continue;
    if (std::isnan(score)) return Reply::error("ERR resulting score is not a number (NaN)");
    result = score;
    if (old == score) continue;
    changed[*member] = score;
    if (!old) added_bytes += SortedSet::stored_bytes_of(*member);
    if (!old || update.counts_changes) ++count;
  }
  if (!key.has_room<SortedSet>(added_bytes)) return key.too_large_error();
  if (!changed.empty()) key.edit<SortedSet>().set(changed);
  return update.increments ? score_or_null(result) : Reply::count(count);
}

// Ranges.

/// Reads a range from arguments[first] on, and finds it in the key. Returns an error, or nothing.
std::optional<Reply> select_ranks(const KeyState& key, const Arguments& arguments, size_t first,
                                  SortedRange* range, Positions* ranks) {
  if (auto error = parse_sorted_range(arguments, first, range)) return error;
  if (auto error = find_ranks(key.read<SortedSet>(), *range, ranks)) return error;
  if (key.is_other_than<SortedSet>()) return wrong_type_error();
  return std::nullopt;
}

template <RangeBy kBy, bool kIsReversed>
Reply list_range(KeyState& key, const Arguments& arguments) {
  SortedRange range{kBy, kIsReversed};
  Positions ranks;
  if (auto error = select_ranks(key, arguments, 2, &range, &ranks)) return *error;
  return list_ranks(key.read<SortedSet>(), ranks, range);
}

Reply store_range(KeyStates keys, const Arguments& arguments) {
  SortedRange range;
  Positions ranks;
  if (auto error = select_ranks(*keys[1], arguments, 3, &range, &ranks)) return *error;
  SortedSet result;
  const std::span ranked(keys[1]->read<SortedSet>().ranked());
  for (const SortedSet::Entry* entry : ranked.subspan(ranks.begin, ranks.size()))
    result.append(entry->first, entry->second);
  return store_result(*keys[0], std::move(result));
}

void erase_ranks(KeyState& key, Positions ranks) {
  if (ranks.size() > 0) key.edit<SortedSet>().erase(ranks);
  key.remove_if_empty<SortedSet>();
}

template <RangeBy kBy, bool kRemoves>
Reply count_range(KeyState& key, const Arguments& arguments) {
  SortedRange range{kBy};
  Positions ranks;
  if (auto error = select_ranks(key, arguments, 2, &range, &ranks)) return *error;
  if (kRemoves) erase_ranks(key, ranks);
  return Reply::count(ranks.size());
}

// Removing.

Reply remove_entries(KeyState& key, const Arguments& arguments) {
  if (key.is_other_than<SortedSet>()) return wrong_type_error();
  const size_t before = key.read<SortedSet>().size();
  for (const std::string& member : std::span(arguments).subspan(2))
    if (const auto rank = key.read<SortedSet>().rank(member)) erase_ranks(key, {*rank, *rank + 1});
  return Reply::count(before - key.read<SortedSet>().size());
}

Reply take_entries(KeyState& key, bool is_highest, size_t count) {
  if (key.is_other_than<SortedSet>()) return wrong_type_error();
  const Positions ranks = positions_at_end(is_highest, count, key.read<SortedSet>().size());
  Reply taken =
      list_ranks(key.read<SortedSet>(), ranks, {.is_reversed = is_highest, .with_scores = true});
  erase_ranks(key, ranks);
  return taken;
}

template <bool kIsHighest>
Reply pop_entries(KeyState& key, const Arguments& arguments) {
  if (arguments.size() > 3) return syntax_error();
  const std::optional<size_t> count = arguments.size() == 3 ? parse_count(arguments[2]) : 1;
  if (!count) return negative_count_error();
  Reply taken = take_entries(key, kIsHighest, *count);
  if (arguments.size() == 2 && !taken.is_error()) taken.kind = Reply::Kind::array;
  return taken;
}

/// ZMPOP returns an array for each entry even in RESP2.
Reply take_nested_entries(KeyState& key, bool is_highest, size_t count) {
  Reply taken = take_entries(key, is_highest, count);
  if (taken.is_error()) return taken;
  Reply nested = Reply::array();
  for (size_t i = 0; i < taken.items.size(); i += 2)
    nested.items.push_back(Reply::array({taken.items[i], taken.items[i + 1]}));
  return nested;
}

Reply pop_from_first_sorted_set(KeyStates keys, const Arguments& arguments) {
  return pop_from_first_key(keys, arguments, {"min", "max"}, take_nested_entries);
}

}  // namespace

std::span<const KeyCommand> sorted_set_commands() {
  using enum RangeBy;
  static constexpr KeyCommand kCommands[] = {
      {"zcard", 2, count_elements<SortedSet>},
      {"zscore", 3, reading<SortedSet, get_score>},
      {"zmscore", -3, reading<SortedSet, get_scores>},
      {"zrank", 3, reading<SortedSet, get_rank<false>>},
      {"zrevrank", 3, reading<SortedSet, get_rank<true>>},
      {"zscan", -3, scanning<SortedSet, matching_entries>},
      {"zrandmember", -2, random_entries},
      {"zrange", -4, list_range<rank, false>},
      {"zrevrange", -4, list_range<rank, true>},
      {"zrangebyscore", -4, list_range<score, false>},
      {"zrevrangebyscore", -4, list_range<score, true>},
      {"zrangebylex", -4, list_range<bytes, false>},
      {"zrevrangebylex", -4, list_range<bytes, true>},
      {"zcount", 4, count_range<score, false>},
      {"zlexcount", 4, count_range<bytes, false>},
      {"zadd", -4, update_scores, true},
      {"zincrby", 4, update_scores, true},
      {"zrem", -3, remove_entries, true},
      {"zremrangebyrank", 4, count_range<rank, true>, true},
      {"zremrangebyscore", 4, count_range<score, true>, true},
      {"zremrangebylex", 4, count_range<bytes, true>, true},
      {"zpopmin", -2, pop_entries<false>, true},
      {"zpopmax", -2, pop_entries<true>, true},
      multi_key("zmpop", -4, {.is_counted = true}, pop_from_first_sorted_set, true),
      multi_key("zrangestore", -5, {.last = 2}, store_range, true),
  };
  return kCommands;
}

}  // namespace kv::redis
