// The refusals for limits that Redis does not have. Pure.
//
// They have the code LIMIT. phpredis turns the code ERR into `false`, which frameworks take for a
// cache miss or for success. It throws for a code that it does not know, and no library retries
// one.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "libkv/gateway/redis/commands/reply.h"

namespace kv::redis {

struct LimitDescription {
  std::string_view name;  ///< In the log and in metrics.
  std::string_view cure;
};
/// In the order of Limit.
inline constexpr std::array<LimitDescription, 10> kLimits = {{
    {"key_bytes", "no setting lifts it: use a hash of a long key, and no empty one"},
    {"value_bytes", "raise value_bytes_max on all members and in the gateway's file"},
    {"transaction_keys",
     "use fewer keys at a time; only in a database of redis.caches is an MSET or MULTI split, "
     "and may a script delete more keys"},
    {"transaction_bytes", "raise value_bytes_max on all members and in the gateway's file"},
    {"transaction_time", "no setting lifts it: send fewer commands in one MULTI"},
    {"script_time", "raise redis.script_time"},
    {"memory", "raise redis.memory"},
    {"request", "split the command, MULTI or script; see LIMITS in kv-redis(8)"},
    {"reply", "no setting lifts it: ask for less at a time"},
    {"cursor", "no setting lifts it: finish a scan soon, and at the gateway that began it"},
}};

Reply limit_error(Limit limit, const std::string& text);
/// Returns nothing for other replies, among them a script's own error with the code LIMIT.
inline std::optional<Limit> limit_of(const Reply& reply) {
  return reply.cause == Cause::limit ? std::optional(reply.limit) : std::nullopt;
}
/// Returns true for the errors about the size of a key or a value.
bool is_size_error(const Reply& reply);

Reply impossible_key_error(size_t bytes);
Reply reply_too_large_error();
Reply too_many_keys_error(size_t keys_max);
Reply pattern_too_long_error();
Reply too_many_bytes_error(size_t bytes_max);
Reply list_too_large_error();
Reply reply_memory_error();

}  // namespace kv::redis
