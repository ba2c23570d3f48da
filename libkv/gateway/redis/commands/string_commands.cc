// GET, SET, counters, and the other commands for strings.
#include <algorithm>
#include <cmath>

#include "libkv/gateway/redis/commands/key_commands.h"

namespace kv::redis {

namespace {

bool is_no_string(KeyState& key) {
  return key.is_other_than<std::string>();
}

Reply get(KeyState& key, const Arguments& /*arguments*/) {
  if (is_no_string(key)) return wrong_type_error();
  return key.exists() ? Reply::bulk(*key.string()) : Reply();
}

Reply get_if_string(KeyState& key, const Arguments& arguments) {
  return is_no_string(key) ? Reply() : get(key, arguments);
}

/// The options of SET and GETEX.
struct SetOptions {
  std::string condition;  ///< nx or xx.
  std::string expiry;     ///< ex, px, exat, pxat, keepttl or persist.
  BytesView amount;       ///< Of the first four.
  bool has_amount = false;
  bool gets = false;
};

std::optional<SetOptions> parse_set_options(const Arguments& arguments, bool is_set) {
  SetOptions options;
  for (size_t i = is_set ? 3 : 2; i < arguments.size(); ++i) {
    const std::string word = lower_case(arguments[i]);
    const bool takes_amount = word == "ex" || word == "px" || word == "exat" || word == "pxat";
    std::string* choice = nullptr;
    if (is_set && word == "get") {
      options.gets = true;
      continue;
    }
    if (is_set && (word == "nx" || word == "xx")) choice = &options.condition;
    if (takes_amount || word == (is_set ? "keepttl" : "persist")) choice = &options.expiry;
    if (choice == nullptr || (!choice->empty() && *choice != word)) return std::nullopt;
    *choice = word;
    if (!takes_amount) continue;
    if (++i == arguments.size()) return std::nullopt;
    options.amount = arguments[i];
    options.has_amount = true;
  }
  return options;
}

TimeUnit unit_of(const SetOptions& options) {
  return {options.expiry.starts_with('e'), !options.expiry.ends_with("at")};
}

/// Returns an error, or nothing and the moment. REQUIRES: options.has_amount.
std::optional<Reply> parse_moment(const SetOptions& options, const KeyState& key,
                                  const Arguments& arguments, int64_t* moment) {
  const std::optional<int64_t> amount = parse_integer(options.amount);
  if (!amount) return not_an_integer_error();
  const std::optional<int64_t> at = moment_of(*amount, unit_of(options), key);
  if (*amount <= 0 || !at) return invalid_expiry_error(arguments);
  *moment = *at;
  return std::nullopt;
}

Reply set_with(KeyState& key, const Arguments& arguments, const std::string& value,
               const SetOptions& options) {
  int64_t moment = 0;
  if (options.has_amount)
    if (auto error = parse_moment(options, key, arguments, &moment)) return *error;
  if (auto error = key.check_size(stored_bytes_of_string(value))) return *error;
  Reply reply = options.gets ? get(key, arguments) : Reply::ok();
  if (reply.is_error()) return reply;
  if (options.condition == (key.exists() ? "nx" : "xx")) return options.gets ? reply : Reply();
  key.set(value);
  if (options.expiry != "keepttl") key.expiry.reset();
  if (options.has_amount) key.expire_at(moment, unit_of(options).is_relative);
  return reply;
}

Reply set(KeyState& key, const Arguments& arguments) {
  const std::optional<SetOptions> options = parse_set_options(arguments, true);
  return options ? set_with(key, arguments, arguments[2], *options) : syntax_error();
}

template <bool kIsSeconds>
Reply set_expiring(KeyState& key, const Arguments& arguments) {
  return set_with(key, arguments, arguments[3], {"", kIsSeconds ? "ex" : "px", arguments[2], true});
}

Reply set_if_absent(KeyState& key, const Arguments& arguments) {
  const Reply reply = set_with(key, arguments, arguments[2], {"nx", "", ""});
  return reply.is_error() ? reply : Reply::integer(reply.kind == Reply::Kind::null ? 0 : 1);
}

Reply set_all_if_absent(KeyStates keys, const Arguments& arguments) {
  if (std::ranges::any_of(keys, &KeyState::exists)) return Reply::integer(0);
  for (size_t i = 0; i < keys.size(); ++i) keys[i]->set(arguments[2 + 2 * i]);
  return Reply::integer(1);
}

Reply get_and_set(KeyState& key, const Arguments& arguments) {
  return set_with(key, arguments, arguments[2], {"", "", "", false, true});
}

Reply get_and_delete(KeyState& key, const Arguments& arguments) {
  Reply reply = get(key, arguments);
  if (key.string() != nullptr) key.remove();
  return reply;
}

Reply get_and_expire(KeyState& key, const Arguments& arguments) {
  const std::optional<SetOptions> options = parse_set_options(arguments, false);
  if (!options) return syntax_error();
  Reply reply = get(key, arguments);
  if (key.string() == nullptr) return reply;
  if (options->has_amount) {
    int64_t moment = 0;
    if (auto error = parse_moment(*options, key, arguments, &moment)) return *error;
    key.expire_at(moment, unit_of(*options).is_relative);
  } else if (options->expiry == "persist" && key.expiry) {
    key.expiry.reset();
    ++key.writes;
  }
  return reply;
}

Reply string_length(KeyState& key, const Arguments& /*arguments*/) {
  if (is_no_string(key)) return wrong_type_error();
  return Reply::count(key.exists() ? key.string()->size() : 0);
}

Reply write_at(KeyState& key, size_t offset, const std::string& bytes) {
  if (auto error = key.check_size(offset + bytes.size())) return *error;
  std::string text = key.exists() ? *key.string() : "";
  text.resize(std::max(text.size(), offset + bytes.size()));
  text.replace(offset, bytes.size(), bytes);
  if (auto error = key.check_size(stored_bytes_of_string(text))) return *error;
  key.set(std::move(text));
  return Reply::count(key.string()->size());
}

Reply append(KeyState& key, const Arguments& arguments) {
  if (is_no_string(key)) return wrong_type_error();
  return write_at(key, key.exists() ? key.string()->size() : 0, arguments[2]);
}

Reply set_range(KeyState& key, const Arguments& arguments) {
  const std::optional<int64_t> offset = parse_integer(arguments[2]);
  if (!offset) return not_an_integer_error();
  if (*offset < 0) return Reply::error("ERR offset is out of range");
  if (is_no_string(key) || arguments[3].empty()) return string_length(key, arguments);
  return write_at(key, static_cast<size_t>(*offset), arguments[3]);
}

Reply get_range(KeyState& key, const Arguments& arguments) {
  const std::optional<int64_t> from = parse_integer(arguments[2]), to = parse_integer(arguments[3]);
  if (!from || !to) return not_an_integer_error();
  if (is_no_string(key)) return wrong_type_error();
  const BytesView text = key.exists() ? BytesView(*key.string()) : BytesView();
  const auto position = [size = std::ssize(text)](int64_t index) {
    return static_cast<size_t>(index < 0 ? std::max<int64_t>(size + index, 0) : index);
  };
  const size_t first = position(*from), last = position(*to);
  const bool is_reversed = first > last || (*from < 0 && *to < *from);
  return Reply::bulk(is_reversed || first >= text.size() ? ""
                                                         : text.substr(first, last - first + 1));
}

Reply add(KeyState& key, int64_t amount) {
  if (is_no_string(key)) return wrong_type_error();
  const std::optional<int64_t> before = key.exists() ? parse_integer(*key.string()) : 0;
  if (!before) return not_an_integer_error();
  int64_t sum = 0;
  if (__builtin_add_overflow(*before, amount, &sum))
    return Reply::error("ERR increment or decrement would overflow");
  key.set(std::to_string(sum));
  return Reply::integer(sum);
}

template <int kSign>
Reply increment(KeyState& key, const Arguments& arguments) {
  const std::optional<int64_t> amount = arguments.size() > 2 ? parse_integer(arguments[2]) : 1;
  if (!amount) return not_an_integer_error();
  if (kSign < 0 && *amount == INT64_MIN) return Reply::error("ERR decrement would overflow");
  return add(key, kSign * *amount);
}

Reply increment_by_float(KeyState& key, const Arguments& arguments) {
  if (is_no_string(key)) return wrong_type_error();
  const std::optional<long double> before = key.exists() ? parse_float(*key.string()) : 0;
  const std::optional<long double> amount = parse_float(arguments[2]);
  if (!before || !amount) return Reply::error("ERR value is not a valid float");
  if (!std::isfinite(*before + *amount))
    return Reply::error("ERR increment would produce NaN or Infinity");
  key.set(float_text(*before + *amount));
  return get(key, arguments);
}

}  // namespace

std::span<const KeyCommand> string_commands() {
  static constexpr KeyCommand kCommands[] = {
      {"get", 2, get},
      {"mget", -2, get_if_string, false, KeySpread::list},
      {"strlen", 2, string_length},
      {"getrange", 4, get_range},
      {"substr", 4, get_range},
      {"set", -3, set, true},
      {"mset", -3, set, true, KeySpread::pairs},
      {"setex", 4, set_expiring<true>, true},
      {"psetex", 4, set_expiring<false>, true},
      {"setnx", 3, set_if_absent, true},
      {"getset", 3, get_and_set, true},
      {"getdel", 2, get_and_delete, true},
      {"getex", -2, get_and_expire, true},
      {"append", 3, append, true},
      {"setrange", 4, set_range, true},
      {"incr", 2, increment<1>, true},
      {"incrby", 3, increment<1>, true},
      {"decr", 2, increment<-1>, true},
      {"decrby", 3, increment<-1>, true},
      {"incrbyfloat", 3, increment_by_float, true},
      multi_key("msetnx", -3, {.last = -1, .step = 2}, set_all_if_absent, true),
  };
  return kCommands;
}

}  // namespace kv::redis
