// The commands for lists, except those that block. Redis calls the front left, and the back right.
#include <algorithm>

#include "libkv/gateway/redis/commands/collection_commands.h"

namespace kv::redis {

namespace {

/// A negative index counts from the back.
std::optional<size_t> position_in(const List& list, int64_t index) {
  if (index < 0) index += std::ssize(list);
  if (index < 0 || index >= std::ssize(list)) return std::nullopt;
  return index;
}

size_t magnitude(int64_t number) {
  return number < 0 ? -static_cast<size_t>(number) : static_cast<size_t>(number);
}

Reply element_at(const List& list, const Arguments& arguments) {
  if (list.size() == 0) return {};
  const std::optional<int64_t> index = parse_integer(arguments[2]);
  if (!index) return not_an_integer_error();
  const std::optional<size_t> position = position_in(list, *index);
  return position ? Reply::bulk(list.elements()[*position]) : Reply();
}

/// Makes a command of a function that takes the positions between two indices.
template <Reply (*kRun)(KeyState&, Positions)>
Reply with_list_range(KeyState& key, const Arguments& arguments) {
  const auto first = parse_integer(arguments[2]), last = parse_integer(arguments[3]);
  if (!first || !last) return not_an_integer_error();
  if (key.is_other_than<List>()) return wrong_type_error();
  return kRun(key, positions_between(*first, *last, key.read<List>().size()));
}

Reply list_elements(KeyState& key, Positions positions) {
  Reply all = Reply::array();
  for (size_t i = positions.begin; i < positions.end; ++i)
    all.items.push_back(Reply::bulk(key.read<List>().elements()[i]));
  return all;
}

void erase_elements(KeyState& key, Positions positions) {
  if (positions.size() > 0) key.edit<List>().erase(positions);
  key.remove_if_empty<List>();
}

Reply trim_list(KeyState& key, Positions kept) {
  erase_elements(key, {kept.end, key.read<List>().size()});
  erase_elements(key, {0, kept.begin});
  return Reply::ok();
}

template <bool kIsBack, bool kCreates>
Reply push_elements(KeyState& key, const Arguments& arguments) {
  if (key.is_other_than<List>()) return wrong_type_error();
  if (!kCreates && !key.exists()) return Reply::integer(0);
  const auto elements = std::span(arguments).subspan(2);
  size_t bytes = 0;
  for (const std::string& element : elements) bytes += sized_bytes(element);
  if (!key.has_room<List>(bytes)) return key.too_large_error();
  List& list = key.edit<List>();
  for (const std::string& element : elements) list.insert(kIsBack ? list.size() : 0, element);
  return Reply::count(list.size());
}

Reply take_elements(KeyState& key, bool is_back, size_t count) {
  if (key.is_other_than<List>()) return wrong_type_error();
  const Positions positions = positions_at_end(is_back, count, key.read<List>().size());
  Reply taken = list_elements(key, positions);
  if (is_back) std::ranges::reverse(taken.items);
  erase_elements(key, positions);
  return taken;
}

template <bool kIsBack>
Reply pop_elements(KeyState& key, const Arguments& arguments) {
  if (arguments.size() > 3) return arity_error(lower_case(arguments[0]));
  const bool has_count = arguments.size() == 3;
  const std::optional<size_t> count = has_count ? parse_count(arguments[2]) : 1;
  if (!count) return negative_count_error();
  if (!key.exists()) return {has_count ? Reply::Kind::null_array : Reply::Kind::null};
  Reply taken = take_elements(key, kIsBack, *count);
  return std::move(has_count || taken.is_error() ? taken : taken.items[0]);
}

Reply pop_from_first_list(KeyStates keys, const Arguments& arguments) {
  return pop_from_first_key(keys, arguments, {"left", "right"}, take_elements);
}

Reply set_element(KeyState& key, const Arguments& arguments) {
  if (!key.exists()) return Reply::error("ERR no such key");
  if (key.is_other_than<List>()) return wrong_type_error();
  const std::optional<int64_t> index = parse_integer(arguments[2]);
  if (!index) return not_an_integer_error();
  const std::optional<size_t> position = position_in(key.read<List>(), *index);
  if (!position) return Reply::error("ERR index out of range");
  const size_t before = sized_bytes(key.read<List>().elements()[*position]);
  if (!key.has_room<List>(std::max(sized_bytes(arguments[3]), before) - before))
    return key.too_large_error();
  key.edit<List>().erase({*position, *position + 1});
  key.edit<List>().insert(*position, arguments[3]);
  return Reply::ok();
}

Reply insert_element(KeyState& key, const Arguments& arguments) {
  const bool is_after = is_word(arguments[2], "after");
  if (!is_after && !is_word(arguments[2], "before")) return syntax_error();
  if (key.is_other_than<List>()) return wrong_type_error();
  const auto& elements = key.read<List>().elements();
  const auto pivot = std::ranges::find(elements, arguments[3]);
  if (pivot == elements.end()) return Reply::integer(key.exists() ? -1 : 0);
  if (!key.has_room<List>(sized_bytes(arguments[4]))) return key.too_large_error();
  key.edit<List>().insert(static_cast<size_t>(pivot - elements.begin()) + (is_after ? 1 : 0),
                          arguments[4]);
  return Reply::count(elements.size());
}

/// A negative count removes from the back, and 0 removes all.
Reply remove_elements(KeyState& key, const Arguments& arguments) {
  const std::optional<int64_t> count = parse_integer(arguments[2]);
  if (!count) return not_an_integer_error();
  if (key.is_other_than<List>()) return wrong_type_error();
  const auto& elements = key.read<List>().elements();
  const auto matches = static_cast<size_t>(std::ranges::count(elements, arguments[3]));
  if (matches == 0) return Reply::integer(0);
  const Positions removed =
      positions_at_end(*count < 0, *count == 0 ? matches : magnitude(*count), matches);
  List kept;
  size_t match = 0;
  for (const std::string& element : elements) {
    const bool is_match = element == arguments[3];
    if (!is_match || match < removed.begin || match >= removed.end)
      kept.insert(kept.size(), element);
    if (is_match) ++match;
  }
  key.set(std::move(kept));
  key.remove_if_empty<List>();
  return Reply::count(removed.size());
}

/// The options of LPOS.
struct ListSearch {
  int64_t rank = 1;  ///< The first match to return. A negative one searches from the back.
  bool has_count = false;
  size_t matches_max = 1, comparisons_max = SIZE_MAX;
};

std::optional<Reply> parse_list_search(const Arguments& arguments, ListSearch* search) {
  for (size_t i = 3; i < arguments.size(); i += 2) {
    if (i + 1 == arguments.size()) return syntax_error();
    if (is_word(arguments[i], "rank")) {
      const std::optional<int64_t> rank = parse_integer(arguments[i + 1]);
      if (!rank) return not_an_integer_error();
      if (*rank == INT64_MIN) return Reply::error("ERR value is out of range");
      if (*rank == 0)
        return Reply::error(
            "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or "
            "use negative to start from the end of the list");
      search->rank = *rank;
      continue;
    }
    const bool is_count = is_word(arguments[i], "count");
    if (!is_count && !is_word(arguments[i], "maxlen")) return syntax_error();
    const std::optional<size_t> most = parse_count(arguments[i + 1]);
    if (!most)
      return Reply::error(is_count ? "ERR COUNT can't be negative"
                                   : "ERR MAXLEN can't be negative");
    search->has_count |= is_count;
    (is_count ? search->matches_max : search->comparisons_max) = *most == 0 ? SIZE_MAX : *most;
  }
  return std::nullopt;
}

Reply find_elements(KeyState& key, const Arguments& arguments) {
  ListSearch search;
  if (auto error = parse_list_search(arguments, &search)) return *error;
  if (key.is_other_than<List>()) return wrong_type_error();
  const auto& elements = key.read<List>().elements();
  Reply found = Reply::array();
  const size_t end = std::min(elements.size(), search.comparisons_max);
  for (size_t i = 0, matches = 0; i < end && found.items.size() < search.matches_max; ++i) {
    const size_t position = search.rank < 0 ? elements.size() - 1 - i : i;
    if (elements[position] == arguments[2] && ++matches >= magnitude(search.rank))
      found.items.push_back(Reply::count(position));
  }
  if (search.has_count) return found;
  return found.items.empty() ? Reply() : found.items[0];
}

/// LMOVE, and RPOPLPUSH, which names no ends.
Reply move_element(KeyStates keys, const Arguments& arguments) {
  for (const std::string& end : std::span(arguments).subspan(3))
    if (!is_word(end, "left") && !is_word(end, "right")) return syntax_error();
  const bool is_from_back = arguments.size() == 3 || is_word(arguments[3], "right");
  const bool is_to_back = arguments.size() > 3 && is_word(arguments[4], "right");
  KeyState &from = *keys[0], &to = *keys[1];
  if (!from.exists()) return {};
  if (from.is_other_than<List>() || to.is_other_than<List>()) return wrong_type_error();
  const Positions position = positions_at_end(is_from_back, 1, from.read<List>().size());
  Reply moved = Reply::bulk(from.read<List>().elements()[position.begin]);
  if (&from != &to && !to.has_room<List>(sized_bytes(moved.text))) return to.too_large_error();
  from.edit<List>().erase(position);
  List& target = to.edit<List>();
  target.insert(is_to_back ? target.size() : 0, moved.text);
  from.remove_if_empty<List>();
  return moved;
}

}  // namespace

std::span<const KeyCommand> list_commands() {
  static constexpr KeyCommand kCommands[] = {
      {"llen", 2, count_elements<List>},
      {"lindex", 3, reading<List, element_at>},
      {"lrange", 4, with_list_range<list_elements>},
      {"lpos", -3, find_elements},
      {"lpush", -3, push_elements<false, true>, true},
      {"rpush", -3, push_elements<true, true>, true},
      {"lpushx", -3, push_elements<false, false>, true},
      {"rpushx", -3, push_elements<true, false>, true},
      {"lpop", -2, pop_elements<false>, true},
      {"rpop", -2, pop_elements<true>, true},
      {"lset", 4, set_element, true},
      {"linsert", 5, insert_element, true},
      {"lrem", 4, remove_elements, true},
      {"ltrim", 4, with_list_range<trim_list>, true},
      multi_key("lmove", 5, {.last = 2}, move_element, true),
      multi_key("rpoplpush", 3, {.last = 2}, move_element, true),
      multi_key("lmpop", -4, {.is_counted = true}, pop_from_first_list, true),
  };
  return kCommands;
}

}  // namespace kv::redis
