// The settings of kv-redis: the section [redis] of kv.toml.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "libkv/base/limits.h"
#include "libkv/gateway/gateway_settings.h"

namespace kv::redis {

struct RedisSettings {
  GatewaySettings gateway = {};
  std::vector<std::string> databases = {};  ///< Keyspaces, by the number that SELECT takes.
  std::vector<std::string> caches = {};     ///< Those of them whose keys all expire.
  bool has_scripts = true;
  bool has_atomic_multi = true;
  Duration script_time = 2s;
  bool is_always_atomic = false;  ///< No command is split, even if it is too large.
  size_t value_bytes_max = limits::value_bytes_max_default;
  Duration timeout = 5s;

  /// If not, commands are atomic and ordered only for each key.
  bool keeps_order() const { return has_atomic_multi || is_always_atomic; }
  bool is_cache(const std::string& keyspace) const {
    return std::ranges::count(caches, keyspace) > 0;
  }
  size_t script_bytes_max() const {
    return std::max<size_t>(16U << 20, gateway.memory_bytes_max / 4);
  }
  /// Of one command or transaction. A value that is somewhat too large gets an ordinary error.
  size_t request_bytes_max() const { return std::max<size_t>(16u << 20, 2 * value_bytes_max); }
};

}  // namespace kv::redis
