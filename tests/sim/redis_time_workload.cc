#include "tests/sim/redis_time_workload.h"

#include <format>

namespace kv {

namespace {

/// It returns its time, and the one that it has replaced.
constexpr const char* kScript = R"(
local time = redis.call('time')
local now = string.format('%s%06d', time[1], time[2])
local before = redis.call('getset', ARGV[1], now) or '0'
if ARGV[2] == 'named' then redis.call('set', ARGV[1] .. ':' .. now, 1, 'nx', 'px', 50) end
return {now, before})";

}  // namespace

redis::Arguments RedisTimeWorkload::draw_script(bool names_key) {
  const std::string key = std::format("t:{}", random_.below(2));
  redis::Arguments eval{"eval", kScript, "1", key};
  if (random_.chance(0.4)) eval = {"eval", kScript, "0"};
  eval.insert(eval.end(), {key, names_key ? "named" : "plain"});
  return eval;
}

/// Returns true if the script was carried out.
bool RedisTimeWorkload::check(const TimedReply& timed) {
  const redis::Reply& reply = timed.reply;
  const RedisOutcome outcome = outcome_of(reply, history_.allows_denials());
  if (outcome == RedisOutcome::unexpected) history_.violation("a script with TIME: " + reply.text);
  if (outcome != RedisOutcome::done) return false;
  const int64_t now = redis::parse_integer(reply.items.at(0).text).value();
  const int64_t before = redis::parse_integer(reply.items.at(1).text).value();
  if (!seen_.emplace(timed.gateway, now).second)
    history_.violation(std::format("two scripts of a gateway have seen the time {}", now));
  if (now < before)
    history_.violation(std::format("a script at {} has read the write of one at {}", now, before));
  history_.checked_redis(1);
  return true;
}

RedisPipeline RedisTimeWorkload::next() {
  RedisPipeline pipeline;
  for (uint64_t left = 1 + random_.below(3); left > 0; --left)
    pipeline.commands.push_back(draw_script(random_.chance(0.15)));
  pipeline.on_replies = [this](const std::vector<TimedReply>& replies) {
    for (const TimedReply& reply : replies) check(reply);
    return RedisPipeline();
  };
  return pipeline;
}

RedisPipeline RedisTimeWorkload::next_final_script() {
  if (has_final_reply_ || history_.allows_denials()) return {};
  return {{draw_script(true)}, [this](const std::vector<TimedReply>& replies) {
            has_final_reply_ = check(replies[0]);
            return RedisPipeline();
          }};
}

}  // namespace kv
