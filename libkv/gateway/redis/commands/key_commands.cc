#include "libkv/gateway/redis/commands/key_commands.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <unordered_map>

namespace kv::redis {

namespace {

/// Returns false for a write that leaves a missing key as it is, such as DEL, HDEL or EXPIRE. For a
/// command that needs several keys at once, only its run can tell (key_set.h).
bool may_create_key(const KeyCommand& command, const Arguments& arguments) {
  if (command.spread != KeySpread::one) return places_of(command).step == 2;
  Random random(0);
  KeyState missing{.random = &random};  // No value fits into it.
  return command.run(missing, arguments).is_error() || missing.exists();
}

std::optional<Reply> check_key(const KeyCommand& command, const Arguments& arguments,
                               BytesView key) {
  if (is_possible_key(key) || !command.writes || !may_create_key(command, arguments))
    return std::nullopt;
  return impossible_key_error(key.size());
}

}  // namespace

std::vector<const KeyCommand*> all_key_commands() {
  std::vector<const KeyCommand*> all;
  for (const auto group : {string_commands(), generic_commands(), hash_commands(), set_commands(),
                           sorted_set_commands(), sorted_set_algebra_commands(), list_commands()})
    for (const KeyCommand& command : group) all.push_back(&command);
  return all;
}

const KeyCommand* find_key_command(std::string_view name) {
  static const auto by_name = [] {
    std::unordered_map<std::string_view, const KeyCommand*> all;
    for (const KeyCommand* command : all_key_commands()) all[command->name] = command;
    return all;
  }();
  const auto found = by_name.find(name);
  return found == by_name.end() ? nullptr : found->second;
}

KeyPlaces places_of(const KeyCommand& command) {
  if (command.spread == KeySpread::together) return command.places;
  return {command.spread == KeySpread::one ? 1 : -1, command.spread == KeySpread::pairs ? 2 : 1};
}

std::vector<size_t> key_positions(const KeyCommand& command, const Arguments& arguments) {
  const KeyPlaces places = places_of(command);
  const size_t end = places.last < 0 ? arguments.size() : static_cast<size_t>(places.last) + 1;
  std::vector<size_t> positions;
  for (size_t i = 1; i < end; i += static_cast<size_t>(places.step)) positions.push_back(i);
  if (!places.is_counted) return positions;
  const auto count = static_cast<size_t>(parse_integer(arguments[end]).value_or(0));
  if (count == 0 || count >= arguments.size() - end) return {};
  for (size_t i = 1; i <= count; ++i) positions.push_back(end + i);
  return positions;
}

std::vector<std::string> distinct_keys(const KeyCommand& command, const Arguments& arguments) {
  std::set<BytesView> keys;
  for (const size_t position : key_positions(command, arguments)) keys.insert(arguments[position]);
  return {keys.begin(), keys.end()};
}

bool has_arity(int arity, size_t arguments) {
  return arity > 0 ? std::cmp_equal(arguments, arity) : std::cmp_greater_equal(arguments, -arity);
}

std::optional<Reply> check_arguments(const KeyCommand& command, const Arguments& arguments) {
  if (!has_arity(command.arity, arguments.size())) return arity_error(command.name);
  if (command.spread == KeySpread::one) return check_key(command, arguments, arguments[1]);
  const std::vector<size_t> positions = key_positions(command, arguments);
  if (command.spread == KeySpread::together && positions.size() > limits::transaction_keys_max)
    return too_many_keys_error(limits::transaction_keys_max);
  for (const size_t position : positions)
    if (auto error = check_key(command, arguments, arguments[position])) return error;
  return std::nullopt;
}

std::optional<Reply> check_pairs(const KeyCommand& command, const Arguments& arguments,
                                 const KeyState& any_key) {
  if (places_of(command).step != 2) return std::nullopt;
  if (arguments.size() % 2 == 0) return arity_error(command.name);
  for (size_t i = 2; i < arguments.size(); i += 2)
    if (auto error = any_key.check_size(stored_bytes_of_string(arguments[i]))) return error;
  return std::nullopt;
}

std::vector<Arguments> split_by_key(const KeyCommand& command, Arguments arguments) {
  std::vector<Arguments> parts;
  if (command.spread == KeySpread::one || command.spread == KeySpread::together) {
    parts.push_back(std::move(arguments));
    return parts;
  }
  const size_t stride = command.spread == KeySpread::pairs ? 2 : 1;
  for (size_t i = 1; i < arguments.size(); ++i) {
    if ((i - 1) % stride == 0) parts.push_back({arguments[0]});
    parts.back().push_back(std::move(arguments[i]));
  }
  return parts;
}

Reply join_replies(KeySpread spread, std::span<Reply> replies) {
  if (spread == KeySpread::one || spread == KeySpread::together) return std::move(replies[0]);
  const auto failed = std::ranges::find_if(replies, &Reply::is_error);
  if (failed != replies.end()) return std::move(*failed);
  if (spread == KeySpread::pairs) return Reply::ok();
  if (spread == KeySpread::list)
    return Reply::array({std::move_iterator(replies.begin()), std::move_iterator(replies.end())});
  int64_t sum = 0;
  for (const Reply& reply : replies) sum += reply.number;
  return Reply::integer(sum);
}

bool counts_lookups(const KeyCommand& command) {
  return !command.writes || command.name.starts_with("get");
}

bool deletes(const KeyCommand& command) {
  return command.name == "del" || command.name == "unlink";
}

bool examines_tags(const KeyCommand& command) {
  constexpr std::string_view kPrefixes[] = {
      "smembers", "sscan",  "scard", "srandmember", "spop",        "sunion", "sinter",
      "sdiff",    "rename", "zscan", "zcard",       "zrandmember", "zpop",   "zmpop",
      "zunion",   "zinter", "zdiff", "zrange",      "zrevrange",   "exists", "type"};
  return std::ranges::any_of(
      kPrefixes, [&command](std::string_view prefix) { return command.name.starts_with(prefix); });
}

bool needs_value(const KeyCommand& command, const Arguments& arguments) {
  constexpr std::string_view kOthers[] = {"exists", "touch",      "ttl",
                                          "pttl",   "expiretime", "pexpiretime"};
  return !deletes(command) && !overwrites(command, arguments) &&
         std::ranges::count(kOthers, command.name) == 0;
}

bool overwrites(const KeyCommand& command, const Arguments& arguments) {
  if (command.name != "set")
    return command.name == "setex" || command.name == "psetex" || command.name == "mset";
  return arguments.size() == 3 ||
         (arguments.size() == 5 && (is_word(arguments[3], "ex") || is_word(arguments[3], "px")));
}

}  // namespace kv::redis
