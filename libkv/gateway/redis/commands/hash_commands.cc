// The commands for hashes. A hash is stored as one value, so each of them reads all of it.
#include <cmath>

#include "libkv/gateway/redis/commands/collection_commands.h"

namespace kv::redis {

namespace {

const std::string* find_field(KeyState& key, BytesView field) {
  return key.hash() != nullptr ? key.hash()->find(field) : nullptr;
}

Reply get_field(const Hash& hash, const Arguments& arguments) {
  const std::string* value = hash.find(arguments[2]);
  return value != nullptr ? Reply::bulk(*value) : Reply();
}

Reply get_fields(const Hash& hash, const Arguments& arguments) {
  Reply all = Reply::array();
  for (size_t i = 2, bytes = 0; i < arguments.size(); ++i) {
    const std::string* value = hash.find(arguments[i]);
    bytes += all.items.emplace_back(value != nullptr ? Reply::bulk(*value) : Reply()).bytes();
    if (bytes > kReplyBytesMax && i + 1 < arguments.size()) return reply_too_large_error();
  }
  return all;
}

template <bool kFields, bool kValues>
Reply list_hash(const Hash& hash, const Arguments& /*arguments*/) {
  Reply all = kFields && kValues ? Reply::map() : Reply::array();
  for (const auto& [field, value] : hash.fields()) {
    if (kFields) all.items.push_back(Reply::bulk(field));
    if (kValues) all.items.push_back(Reply::bulk(value));
  }
  return all;
}

Reply has_field(const Hash& hash, const Arguments& arguments) {
  return Reply::integer(hash.find(arguments[2]) != nullptr ? 1 : 0);
}

Reply field_length(const Hash& hash, const Arguments& arguments) {
  const std::string* value = hash.find(arguments[2]);
  return Reply::count(value != nullptr ? value->size() : 0);
}

/// Sets all of these fields and values, or none. Returns how many fields are new.
Reply store_fields(KeyState& key, std::span<const std::string> pairs) {
  if (key.is_other_than<Hash>()) return wrong_type_error();
  Hash given;
  for (size_t i = 0; i < pairs.size(); i += 2) given.set(pairs[i], pairs[i + 1]);
  size_t bytes = key.exists() ? key.hash()->stored_bytes() : Hash().stored_bytes();
  for (const auto& [field, value] : given.fields()) {
    bytes += Hash::stored_bytes_of(field, value);
    if (const std::string* old = find_field(key, field))
      bytes -= Hash::stored_bytes_of(field, *old);
  }
  if (auto error = key.check_size(bytes)) return *error;
  if (!key.exists()) key.value = Hash();
  ++key.writes;
  size_t added = 0;
  for (const auto& [field, value] : given.fields()) added += key.hash()->set(field, value) ? 1 : 0;
  return Reply::count(added);
}

template <bool kCounts>
Reply set_fields(KeyState& key, const Arguments& arguments) {
  if (arguments.size() % 2 != 0) return arity_error(lower_case(arguments[0]));
  const Reply added = store_fields(key, std::span(arguments).subspan(2));
  return kCounts || added.is_error() ? added : Reply::ok();
}

Reply set_field_if_absent(KeyState& key, const Arguments& arguments) {
  if (find_field(key, arguments[2]) != nullptr) return Reply::integer(0);
  return set_fields<true>(key, arguments);
}

Reply delete_fields(KeyState& key, const Arguments& arguments) {
  if (key.is_other_than<Hash>()) return wrong_type_error();
  size_t deleted = 0;
  for (size_t i = 2; key.exists() && i < arguments.size(); ++i)
    deleted += key.hash()->erase(arguments[i]) ? 1 : 0;
  key.writes += deleted;
  key.remove_if_empty<Hash>();
  return Reply::count(deleted);
}

Reply increment_field(KeyState& key, const Arguments& arguments) {
  const std::optional<int64_t> amount = parse_integer(arguments[3]);
  if (!amount) return not_an_integer_error();
  const std::string* value = find_field(key, arguments[2]);
  const std::optional<int64_t> before = value != nullptr ? parse_integer(*value) : 0;
  if (!before) return Reply::error("ERR hash value is not an integer");
  int64_t sum = 0;
  if (__builtin_add_overflow(*before, *amount, &sum))
    return Reply::error("ERR increment or decrement would overflow");
  const Reply stored = store_fields(key, Arguments{arguments[2], std::to_string(sum)});
  return stored.is_error() ? stored : Reply::integer(sum);
}

Reply increment_field_by_float(KeyState& key, const Arguments& arguments) {
  const std::optional<long double> amount = parse_float(arguments[3]);
  if (!amount) return Reply::error("ERR value is not a valid float");
  if (std::isinf(*amount)) return Reply::error("ERR value is NaN or Infinity");
  const std::string* value = find_field(key, arguments[2]);
  const std::optional<long double> before = value != nullptr ? parse_float(*value) : 0;
  if (!before) return Reply::error("ERR hash value is not a float");
  if (!std::isfinite(*before + *amount))
    return Reply::error("ERR increment would produce NaN or Infinity");
  const std::string sum = float_text(*before + *amount);
  const Reply stored = store_fields(key, Arguments{arguments[2], sum});
  return stored.is_error() ? stored : Reply::bulk(sum);
}

Reply matching_fields(const Hash& hash, const Pattern& pattern, bool with_values) {
  Reply all = Reply::array();
  for (const auto& [field, value] : hash.fields()) {
    if (!pattern.matches(field)) continue;
    all.items.push_back(Reply::bulk(field));
    if (with_values) all.items.push_back(Reply::bulk(value));
  }
  return all;
}

Reply random_fields(KeyState& key, const Arguments& arguments) {
  Draw draw;
  if (auto error = parse_draw(arguments, "withvalues", &draw)) return *error;
  if (key.is_other_than<Hash>()) return wrong_type_error();
  const Hash::Fields& all = key.read<Hash>().fields();
  const std::vector<std::pair<BytesView, BytesView>> fields(all.begin(), all.end());
  return draw_elements(draw, fields.size(), *key.random, [&fields](size_t i, bool is_value) {
    return Reply::bulk(is_value ? fields[i].second : fields[i].first);
  });
}

}  // namespace

std::span<const KeyCommand> hash_commands() {
  static constexpr KeyCommand kCommands[] = {
      {"hget", 3, reading<Hash, get_field>},
      {"hmget", -3, reading<Hash, get_fields>},
      {"hgetall", 2, reading<Hash, list_hash<true, true>>},
      {"hkeys", 2, reading<Hash, list_hash<true, false>>},
      {"hvals", 2, reading<Hash, list_hash<false, true>>},
      {"hexists", 3, reading<Hash, has_field>},
      {"hlen", 2, count_elements<Hash>},
      {"hstrlen", 3, reading<Hash, field_length>},
      {"hscan", -3, scanning<Hash, matching_fields>},
      {"hrandfield", -2, random_fields},
      {"hset", -4, set_fields<true>, true},
      {"hmset", -4, set_fields<false>, true},
      {"hsetnx", 4, set_field_if_absent, true},
      {"hdel", -3, delete_fields, true},
      {"hincrby", 4, increment_field, true},
      {"hincrbyfloat", 4, increment_field_by_float, true},
  };
  return kCommands;
}

}  // namespace kv::redis
