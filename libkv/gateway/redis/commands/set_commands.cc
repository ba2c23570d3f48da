// The commands for sets.
#include <algorithm>

#include "libkv/gateway/redis/commands/collection_commands.h"

namespace kv::redis {

namespace {

Reply list_members(const Set& set, const Arguments& /*arguments*/) {
  Reply all{Reply::Kind::set};
  for (const std::string& member : set.members()) all.items.push_back(Reply::bulk(member));
  return all;
}

Reply matching_members(const Set& set, const Pattern& pattern, bool /*with_values*/) {
  Reply all = Reply::array();
  for (const std::string& member : set.members())
    if (pattern.matches(member)) all.items.push_back(Reply::bulk(member));
  return all;
}

Reply has_member(const Set& set, const Arguments& arguments) {
  return Reply::integer(set.contains(arguments[2]) ? 1 : 0);
}

Reply has_members(const Set& set, const Arguments& arguments) {
  Reply all = Reply::array();
  for (const std::string& member : std::span(arguments).subspan(2))
    all.items.push_back(Reply::integer(set.contains(member) ? 1 : 0));
  return all;
}

Reply add_members(KeyState& key, const Arguments& arguments) {
  if (key.is_other_than<Set>()) return wrong_type_error();
  Set added;
  for (const std::string& member : std::span(arguments).subspan(2))
    if (!key.read<Set>().contains(member)) added.insert(member);
  if (!key.has_room<Set>(added.stored_bytes() - kHeaderBytesMax)) return key.too_large_error();
  for (const std::string& member : added.members()) key.edit<Set>().insert(member);
  return Reply::count(added.size());
}

Reply remove_members(KeyState& key, const Arguments& arguments) {
  if (key.is_other_than<Set>()) return wrong_type_error();
  const size_t before = key.read<Set>().size();
  for (const std::string& member : std::span(arguments).subspan(2))
    if (key.read<Set>().contains(member)) key.edit<Set>().erase(member);
  key.remove_if_empty<Set>();
  return Reply::count(before - key.read<Set>().size());
}

Reply random_members(KeyState& key, const Arguments& arguments) {
  if (arguments.size() > 3) return syntax_error();
  Draw draw;
  if (auto error = parse_draw(arguments, "", &draw)) return *error;
  if (key.is_other_than<Set>()) return wrong_type_error();
  const auto& all = key.read<Set>().members();
  const std::vector<BytesView> members(all.begin(), all.end());
  return draw_elements(draw, members.size(), *key.random,
                       [&members](size_t i, bool) { return Reply::bulk(members[i]); });
}

Reply pop_members(KeyState& key, const Arguments& arguments) {
  if (arguments.size() == 3 && !parse_count(arguments[2])) return negative_count_error();
  Reply drawn = random_members(key, arguments);
  if (drawn.is_error()) return drawn;
  if (drawn.kind == Reply::Kind::array) drawn.kind = Reply::Kind::set;
  if (drawn.kind == Reply::Kind::bulk) key.edit<Set>().erase(drawn.text);
  for (const Reply& member : drawn.items) key.edit<Set>().erase(member.text);
  key.remove_if_empty<Set>();
  return drawn;
}

bool are_sets(KeyStates keys) {
  return std::ranges::none_of(keys, &KeyState::is_other_than<Set>);
}

Reply move_member(KeyStates keys, const Arguments& arguments) {
  if (keys[0]->exists() && !are_sets(keys)) return wrong_type_error();
  if (!keys[0]->read<Set>().contains(arguments[3])) return Reply::integer(0);
  if (keys[0] == keys[1]) return Reply::integer(1);
  const Reply added = add_members(*keys[1], {"sadd", arguments[2], arguments[3]});
  return added.is_error() ? added : remove_members(*keys[0], {"srem", arguments[1], arguments[3]});
}

/// REQUIRES: are_sets(keys).
Set combine_sets(SetOperation operation, KeyStates keys) {
  Set result;
  if (operation == SetOperation::set_union) {
    for (const KeyState* key : std::set(keys.begin(), keys.end()))
      for (const std::string& member : key->read<Set>().members()) result.insert(member);
    return result;
  }
  const std::set others(keys.begin() + 1, keys.end());
  for (const std::string& member : keys[0]->read<Set>().members()) {
    const auto keeps = [&](const KeyState* other) {
      return other->read<Set>().contains(member) == (operation == SetOperation::intersection);
    };
    if (std::ranges::all_of(others, keeps)) result.insert(member);
  }
  return result;
}

template <SetOperation kOperation>
Reply list_combined_sets(KeyStates keys, const Arguments& arguments) {
  if (!are_sets(keys)) return wrong_type_error();
  return list_members(combine_sets(kOperation, keys), arguments);
}

template <SetOperation kOperation>
Reply store_combined_sets(KeyStates keys, const Arguments& /*arguments*/) {
  if (!are_sets(keys.subspan(1))) return wrong_type_error();
  return store_result(*keys[0], combine_sets(kOperation, keys.subspan(1)));
}

Reply count_common_members(KeyStates keys, const Arguments& arguments) {
  if (!parse_count(arguments[1], 1)) return no_keys_error();
  if (keys.empty()) return Reply::error("ERR Number of keys can't be greater than number of args");
  size_t most = SIZE_MAX;
  for (size_t i = 2 + keys.size(); i < arguments.size(); i += 2) {
    if (!is_word(arguments[i], "limit") || i + 1 == arguments.size()) return syntax_error();
    const std::optional<size_t> limit = parse_count(arguments[i + 1]);
    if (!limit) return Reply::error("ERR LIMIT can't be negative");
    most = *limit == 0 ? SIZE_MAX : *limit;
  }
  if (!are_sets(keys)) return wrong_type_error();
  return Reply::count(std::min(combine_sets(SetOperation::intersection, keys).size(), most));
}

}  // namespace

std::span<const KeyCommand> set_commands() {
  using enum SetOperation;
  static constexpr KeyCommand kCommands[] = {
      {"scard", 2, count_elements<Set>},
      {"smembers", 2, reading<Set, list_members>},
      {"sismember", 3, reading<Set, has_member>},
      {"smismember", -3, reading<Set, has_members>},
      {"sscan", -3, scanning<Set, matching_members>},
      {"srandmember", -2, random_members},
      {"sadd", -3, add_members, true},
      {"srem", -3, remove_members, true},
      {"spop", -2, pop_members, true},
      multi_key("sunion", -2, {.last = -1}, list_combined_sets<set_union>),
      multi_key("sinter", -2, {.last = -1}, list_combined_sets<intersection>),
      multi_key("sdiff", -2, {.last = -1}, list_combined_sets<difference>),
      multi_key("sintercard", -3, {.is_counted = true}, count_common_members),
      multi_key("sunionstore", -3, {.last = -1}, store_combined_sets<set_union>, true),
      multi_key("sinterstore", -3, {.last = -1}, store_combined_sets<intersection>, true),
      multi_key("sdiffstore", -3, {.last = -1}, store_combined_sets<difference>, true),
      multi_key("smove", 4, {.last = 2}, move_member, true),
  };
  return kCommands;
}

}  // namespace kv::redis
