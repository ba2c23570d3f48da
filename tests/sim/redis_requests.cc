#include "tests/sim/redis_requests.h"

#include <algorithm>
#include <map>

namespace kv {

namespace {

using ReplyKind = redis::Reply::Kind;

/// Each row has the commands that read, count, add and remove, for a RedisType.
constexpr std::array<std::array<const char*, 4>, 5> kCommandsOfType = {{
    {"get", "strlen", "append", ""},
    {"hkeys", "hlen", "hset", "hdel"},
    {"smembers", "scard", "sadd", "srem"},
    {"zrange", "zcard", "zadd", "zrem"},
    {"lrange", "llen", "rpush", "lrem"},
}};

std::optional<uint64_t> elements_in(const RedisKeys& keys, const redis::Reply& reply) {
  const size_t width = keys.element(0).size();
  std::vector<std::string> texts;
  for (size_t at = 0; at < reply.text.size(); at += width)
    texts.push_back(reply.text.substr(at, width));
  for (const redis::Reply& item : reply.items) texts.push_back(item.text);
  uint64_t elements = 0;
  for (const std::string& text : texts) {
    const auto number =
        static_cast<unsigned>(redis::parse_integer(text.substr(0, 2)).value_or(0) - 10);
    if (number >= kRedisElementsMax || text != keys.element(number)) return std::nullopt;
    const uint64_t bit = uint64_t{1} << number;
    if ((elements & bit) != 0) return std::nullopt;
    elements |= bit;
  }
  return elements;
}

}  // namespace

std::string RedisKeys::element(unsigned number) const {
  return std::to_string(10 + number) + prefix + std::string(padding, '.');
}

redis::Arguments RedisKeys::command(const RedisStep& step) const {
  using enum RedisStep::Verb;
  const RedisType type = types.at(step.key);
  const auto& [reads, counts, adds, removes] = kCommandsOfType.at(static_cast<size_t>(type));
  const std::string key = name(step.key), text = element(step.element);
  switch (step.verb) {
    case read:
      if (type == RedisType::sorted_set || type == RedisType::list) return {reads, key, "0", "-1"};
      return {reads, key};
    case count:
      return {counts, key};
    case exists:
      return {step.is_listed ? "keys" : "exists", key};
    case has_ttl:
      return {"pttl", key};
    case expire:
      return {"pexpire", key, std::to_string(ttl / 1ms)};
    case lapse:
      break;
    case erase:
      return {"del", key};
    case append:
    case insert:
      if (type == RedisType::hash) return {adds, key, text, "value"};
      if (type == RedisType::sorted_set) return {adds, key, std::to_string(step.element % 5), text};
      return {adds, key, text};
    case remove:
      if (type == RedisType::list) return {removes, key, "0", text};
      return {removes, key, text};
    case move:
      return {"smove", key, name(step.target), text};
    case copy:
      return {"copy", key, name(step.target), "replace"};
    case replace:
      return {"set", key, text};
  }
  return {};
}

redis::Arguments RedisKeys::script(std::span<const RedisStep> steps, unsigned declared) const {
  redis::Arguments keys, values;
  std::map<std::string, std::string> variables;
  for (size_t key = 0; key < kSerialKeysMax; ++key) {
    if ((declared >> key & 1U) == 0) continue;
    keys.push_back(name(key));
    variables[name(key)] = "KEYS[" + std::to_string(keys.size()) + "]";
  }
  std::string source = "return {";
  for (const RedisStep& step : steps) {
    const redis::Arguments words = command(step);
    source += "redis.call('" + words[0] + "'";
    for (const std::string& word : std::span(words).subspan(1)) {
      if (variables.emplace(word, "ARGV[" + std::to_string(values.size() + 1) + "]").second)
        values.push_back(word);
      source += ", " + variables[word];
    }
    source += "),";
  }
  redis::Arguments eval{"eval", source + "}", std::to_string(keys.size())};
  eval.insert(eval.end(), keys.begin(), keys.end());
  eval.insert(eval.end(), values.begin(), values.end());
  return eval;
}

std::optional<uint64_t> RedisKeys::result(const RedisStep& step, const redis::Reply& reply) const {
  using enum RedisStep::Verb;
  const bool is_string = types.at(step.key) == RedisType::string;
  if (step.is_listed) return reply.items.size();
  if (step.verb == read) {
    const bool fits = is_string ? reply.kind == ReplyKind::bulk || reply.kind == ReplyKind::null
                                : reply.kind == ReplyKind::array;
    return fits ? elements_in(*this, reply) : std::nullopt;
  }
  if (step.verb == has_ttl && reply.kind == ReplyKind::integer) return reply.number >= 0 ? 1 : 0;
  if (step.verb == replace) return reply.text == "OK" ? std::optional<uint64_t>(1) : std::nullopt;
  const size_t unit =
      is_string && (step.verb == count || step.verb == append) ? element(0).size() : 1;
  const auto number = static_cast<uint64_t>(reply.number);
  if (reply.kind != ReplyKind::integer || number % unit != 0) return std::nullopt;
  return number / unit;
}

}  // namespace kv
