// What all connections of one kv-redis share. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/gateway/redis/connection/closed_connections.h"
#include "libkv/gateway/redis/connection/key_counts.h"
#include "libkv/gateway/redis/execution/key_queues.h"
#include "libkv/gateway/redis/execution/work_budget.h"
#include "libkv/gateway/redis/recent_texts.h"
#include "libkv/gateway/redis/redis_settings.h"

namespace kv::redis {

/// Takes a command's reply, now or later.
using Respond = std::function<void(Reply)>;

struct RedisCounters {
  uint64_t connections = 0;  ///< That are open now.
  uint64_t accepted = 0, rejected = 0;
  uint64_t dropped = 0;  ///< Connections that were closed for a protocol error or at a limit.
  uint64_t commands = 0, errors = 0;
  Lookups lookups;
  uint64_t unavailable = 0, unknown = 0;  ///< Of the errors.
  uint64_t misconfigured = 0;             ///< Errors with the code MISCONF.
  std::string last_misconfigured;
  std::array<uint64_t, kLimits.size()> limit_refusals{};  ///< By Limit.
  /// MULTI and MSET that were split, since they were too large for a transaction.
  uint64_t not_atomic_too_large = 0;
};

struct SharedState {
  /// Both must outlive it. `seed` must be unpredictable.
  SharedState(const RedisSettings& the_settings, ClusterLink& the_link, uint64_t seed)
      : settings(the_settings),
        link(the_link),
        random(seed),
        queues(link, settings.value_bytes_max, settings.gateway.memory_bytes_max / 8,
               settings.timeout, random.next()),
        began(link.now()) {}

  /// Starts the requests that are due. Call it after each round of input and replies.
  void advance() {
    for (const std::string& cache : settings.caches)
      if (!check_keyspace(cache)) queues.flushes().finish_abandoned(cache);
    do {
      for (const auto& call : std::exchange(due, {})) call();
      queues.advance();
    } while (!due.empty());
    for (const auto& wake : closed->take_woken()) wake();
  }

  const RedisSettings& settings;
  ClusterLink& link;
  /// Returns an error if the keyspace cannot be served.
  std::function<std::optional<Reply>(const std::string& keyspace)> check_keyspace;
  /// Returns true if the keyspace is protected or read-only.
  std::function<bool(const std::string& keyspace)> has_guard = [](const auto&) { return false; };
  /// Of the replies that wait for other keys of their command or transaction.
  const std::shared_ptr<size_t> unfinished_reply_bytes = std::make_shared<size_t>();
  /// This and the queues have half of redis.memory. The rest is left for the connections' buffers.
  WorkBudget work{settings.gateway.memory_bytes_max / 8 * 3};
  /// For small commands that would otherwise wait for `work` behind a flood.
  WorkBudget reserve{settings.gateway.memory_bytes_max / 64};
  Random random;
  KeyQueues queues;
  size_t writes_in_flight = 0;  ///< The operations of all connections that may write.
  /// Calls that advance() makes once.
  std::vector<std::function<void()>> due;
  const std::shared_ptr<ClosedConnections> closed = std::make_shared<ClosedConnections>();
  RecentTexts scripts{16u << 20};
  KeyCountCache key_counts;
  RedisCounters counters;
  const Instant began;
};

}  // namespace kv::redis
