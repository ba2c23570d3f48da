#include "tests/sim/redis_reconnection.h"

#include <format>
#include <memory>
#include <optional>

namespace kv {

namespace {

/// Returns a command whose reply tells the counter, or, for DEL, whether it exists.
redis::Arguments draw_later_command(const std::string& key, Random& random) {
  switch (random.below(4)) {
    case 0:
      return {"get", key};
    case 1:
      return {"incrby", key, "0"};
    case 2:
      return {"eval", "return redis.call('get', KEYS[1])", "1", key};
    default:
      return {"del", key};
  }
}

}  // namespace

RedisReconnection draw_reconnection(const std::string& prefix, History& history, Random& random) {
  struct Findings {
    std::optional<int64_t> stored, seen;
    int pipelines_left = 2;
  };
  const auto findings = std::make_shared<Findings>();
  const std::string key = prefix + "0";
  RedisReconnection both;
  std::vector<size_t> increments;  // The places of their replies.
  for (uint64_t left = random.chance(0.3) ? 1 : 1 + random.below(40); left > 0; --left) {
    std::vector<redis::Arguments>& commands = both.abandoned.commands;
    const uint64_t number = left == 1 ? 0 : random.below(6);
    const bool is_multi = random.chance(0.1);
    if (is_multi) commands.push_back({"multi"});
    commands.push_back({"incr", prefix + std::to_string(number)});
    if (is_multi) commands.push_back({"exec"});
    if (number == 0) increments.push_back(commands.size() - 1);
  }
  both.later.commands.push_back(draw_later_command(key, random));

  const auto check = [&history, findings, key, deletes = both.later.commands[0][0] == "del"] {
    const auto& [stored, seen, left] = *findings;
    if (--findings->pipelines_left > 0 || !stored || !seen) return RedisPipeline();
    history.checked_redis(1);
    if (*seen < (deletes ? 1 : *stored))
      history.violation(
          std::format("{}: a later command has seen {}, but a closed connection stored {}", key,
                      *seen, *stored));
    return RedisPipeline();
  };
  both.abandoned.on_replies = [findings, increments,
                               check](const std::vector<TimedReply>& replies) {
    for (const size_t place : increments) {
      const redis::Reply& reply = replies[place].reply;
      const redis::Reply& count = reply.items.empty() ? reply : reply.items[0];
      if (count.kind == redis::Reply::Kind::integer) findings->stored = count.number;
    }
    return check();
  };
  both.later.on_replies = [findings, check](const std::vector<TimedReply>& replies) {
    const redis::Reply& reply = replies[0].reply;
    if (!reply.is_error()) findings->seen = redis::parse_integer(reply.text).value_or(reply.number);
    return check();
  };
  return both;
}

}  // namespace kv
