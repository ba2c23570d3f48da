// Translates the steps of redis_history.h into Redis commands and scripts, and their replies back.
#pragma once

#include <array>
#include <span>
#include <string>

#include "tests/sim/redis_history.h"
#include "tests/sim/redis_pipeline.h"

namespace kv {

/// The names and types of the keys of one RedisHistory.
struct RedisKeys {
  std::string prefix;
  std::array<RedisType, kSerialKeysMax> types = {};
  size_t padding = 0;  ///< The bytes by which each element is made longer.
  Duration ttl = 1h;   ///< The time that the verb `expire` sets.

  std::string name(size_t key) const { return prefix + std::to_string(key); }
  /// All elements have the same length, and no other keys have them.
  std::string element(unsigned number) const;

  redis::Arguments command(const RedisStep& step) const;
  /// Returns an EVAL whose reply has an item for each step. `declared` has a bit for each key that
  /// it declares. It gets the other keys as ordinary arguments.
  redis::Arguments script(std::span<const RedisStep> steps, unsigned declared) const;
  /// Returns nothing if the command cannot have this reply, as when it has an element twice.
  std::optional<uint64_t> result(const RedisStep& step, const redis::Reply& reply) const;
};

}  // namespace kv
