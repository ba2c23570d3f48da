// The commands for a key of any type: DEL, EXISTS, TYPE, RENAME, COPY, and those about expiry.
#include <algorithm>

#include "libkv/gateway/redis/commands/key_commands.h"

namespace kv::redis {

namespace {

Reply exists(KeyState& key, const Arguments& /*arguments*/) {
  return Reply::integer(key.exists() ? 1 : 0);
}

Reply delete_key(KeyState& key, const Arguments& arguments) {
  Reply existed = exists(key, arguments);
  if (key.exists()) key.remove();
  return existed;
}

Reply type(KeyState& key, const Arguments& /*arguments*/) {
  return Reply::status(type_name(key.value));
}

Reply persist(KeyState& key, const Arguments& /*arguments*/) {
  if (!key.expiry) return Reply::integer(0);
  key.expiry.reset();
  ++key.writes;
  return Reply::integer(1);
}

struct ExpireConditions {
  bool nx = false, xx = false, gt = false, lt = false;

  /// No expiry counts as later than any.
  bool allow(const std::optional<Expiry>& present, int64_t moment) const {
    if (!present) return !xx && !gt;
    return !nx && (!gt || moment > present->milliseconds()) &&
           (!lt || moment < present->milliseconds());
  }
};

std::optional<Reply> parse_conditions(const Arguments& arguments, ExpireConditions* conditions) {
  auto& [nx, xx, gt, lt] = *conditions;
  for (size_t i = 3; i < arguments.size(); ++i) {
    const std::string word = lower_case(arguments[i]);
    bool* flag = word == "nx" ? &nx : word == "xx" ? &xx : word == "gt" ? &gt : &lt;
    if (flag == &lt && word != "lt") return Reply::error("ERR Unsupported option " + arguments[i]);
    *flag = true;
  }
  if (nx && (xx || gt || lt))
    return Reply::error("ERR NX and XX, GT or LT options at the same time are not compatible");
  if (gt && lt) return Reply::error("ERR GT and LT options at the same time are not compatible");
  return std::nullopt;
}

template <bool kIsSeconds, bool kIsRelative>
Reply expire(KeyState& key, const Arguments& arguments) {
  ExpireConditions conditions;
  if (auto error = parse_conditions(arguments, &conditions)) return *error;
  const std::optional<int64_t> amount = parse_integer(arguments[2]);
  if (!amount) return not_an_integer_error();
  const std::optional<int64_t> moment = moment_of(*amount, {kIsSeconds, kIsRelative}, key);
  if (!moment) return invalid_expiry_error(arguments);
  if (!key.exists() || !conditions.allow(key.expiry, *moment)) return Reply::integer(0);
  key.expire_at(*moment, kIsRelative);
  return Reply::integer(1);
}

template <bool kIsSeconds, bool kIsRelative>
Reply time_to_live(KeyState& key, const Arguments& /*arguments*/) {
  if (!key.expiry) return Reply::integer(key.exists() ? -1 : -2);
  const int64_t milliseconds =
      std::max<int64_t>(key.expiry->milliseconds() - (kIsRelative ? key.now_milliseconds() : 0), 0);
  return Reply::integer(kIsSeconds ? (milliseconds + 500) / 1000 : milliseconds);
}

Reply memory_usage(KeyState& key, const Arguments& arguments) {
  if (!key.exists()) return {};
  return Reply::count(arguments[1].size() + encode_value(key.value).size());
}

template <bool kReplaces>
Reply rename_key(KeyStates keys, const Arguments& /*arguments*/) {
  KeyState &from = *keys[0], &to = *keys[1];
  if (!from.exists()) return Reply::error("ERR no such key");
  if (!kReplaces && to.exists()) return Reply::integer(0);
  if (&from != &to) {
    to.set(std::move(from.value));
    to.expiry = from.expiry;
    from.remove();
  }
  return kReplaces ? Reply::ok() : Reply::integer(1);
}

Reply copy_key(KeyStates keys, const Arguments& arguments) {
  for (size_t i = 3; i < arguments.size(); ++i) {
    if (is_word(arguments[i], "db") && i + 1 < arguments.size())
      return Reply::error("ERR COPY works only within the selected database: leave out DB");
    if (!is_word(arguments[i], "replace")) return syntax_error();
  }
  KeyState &from = *keys[0], &to = *keys[1];
  if (&from == &to) return Reply::error("ERR source and destination objects are the same");
  if (!from.exists() || (to.exists() && arguments.size() == 3)) return Reply::integer(0);
  to.set(from.value);
  to.expiry = from.expiry;
  return Reply::integer(1);
}

}  // namespace

std::span<const KeyCommand> generic_commands() {
  static constexpr KeyCommand kCommands[] = {
      {"exists", -2, exists, false, KeySpread::sum},
      {"touch", -2, exists, false, KeySpread::sum},
      {"type", 2, type},
      {"ttl", 2, time_to_live<true, true>},
      {"pttl", 2, time_to_live<false, true>},
      {"expiretime", 2, time_to_live<true, false>},
      {"pexpiretime", 2, time_to_live<false, false>},
      {"memory|usage", -2, memory_usage},
      {"del", -2, delete_key, true, KeySpread::sum},
      {"unlink", -2, delete_key, true, KeySpread::sum},
      {"expire", -3, expire<true, true>, true},
      {"pexpire", -3, expire<false, true>, true},
      {"expireat", -3, expire<true, false>, true},
      {"pexpireat", -3, expire<false, false>, true},
      {"persist", 2, persist, true},
      multi_key("rename", 3, {.last = 2}, rename_key<true>, true),
      multi_key("renamenx", 3, {.last = 2}, rename_key<false>, true),
      multi_key("copy", -3, {.last = 2}, copy_key, true),
  };
  return kCommands;
}

}  // namespace kv::redis
