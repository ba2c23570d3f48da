// The interface between a simulated Redis client and the workloads that give it commands.
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "libkv/base/thresholds.h"
#include "libkv/gateway/redis/commands/arguments.h"
#include "libkv/gateway/redis/commands/reply.h"

namespace kv {

struct TimedReply {
  redis::Reply reply;
  Instant at{};
  /// The gateway has counted a MULTI or MSET as too large to be atomic since the command was sent.
  bool may_be_split = false;
  size_t gateway = 0;
};

/// Commands that are sent together on one connection.
struct RedisPipeline {
  std::vector<redis::Arguments> commands = {};
  /// Gets a reply for each command, and returns the next pipeline of the same connection, or an
  /// empty one. If the connection breaks, the missing replies are the error UNKNOWN.
  std::function<RedisPipeline(const std::vector<TimedReply>&)> on_replies = {};
};

/// Returns true if the seed has lowered the size of transactions so far that some exceed it.
inline bool has_small_transactions() {
  return thresholds.transaction_read_bytes != SIZE_MAX;
}

/// The outcome of a command, as the section ERRORS of kv-redis(8) defines it.
enum class RedisOutcome : uint8_t { done, not_done, unknown, unexpected };

/// Returns true if the command was carried out, but its reply did not fit into memory.
inline bool has_lost_result(const redis::Reply& reply) {
  return reply.is_error() && reply.text.starts_with("LIMIT the command was carried out");
}

/// A client has only the text of an error, which tells it the limit.
inline bool names_limit(const redis::Reply& reply, std::string_view words) {
  return reply.is_error() && reply.text.starts_with("LIMIT ") && reply.text.contains(words);
}

inline bool is_value_too_large(const redis::Reply& reply) {
  return names_limit(reply, "value_bytes_max");
}

/// `has_limits`: the scenario restricts the keyspace, the size of values or the gateway's memory.
inline RedisOutcome outcome_of(const redis::Reply& reply, bool has_limits) {
  if (!reply.is_error()) return RedisOutcome::done;
  if (reply.text.starts_with("UNKNOWN ")) return RedisOutcome::unknown;
  if (has_limits && has_lost_result(reply)) return RedisOutcome::unknown;
  if (has_limits && (reply.text.starts_with("OOM ") || reply.text.starts_with("NOPERM ") ||
                     is_value_too_large(reply) || names_limit(reply, "memory")))
    return RedisOutcome::not_done;
  if (names_limit(reply, " bytes for a transaction") && has_small_transactions())
    return RedisOutcome::not_done;
  return reply.text.starts_with("TRYAGAIN ") || reply.text.starts_with("UNAVAILABLE ")
             ? RedisOutcome::not_done
             : RedisOutcome::unexpected;
}

}  // namespace kv
