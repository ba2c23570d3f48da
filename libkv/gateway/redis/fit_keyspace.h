// Which keyspaces can hold Redis's data. Pure.
#pragma once

#include <string>

#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/report_path.h"
#include "libkv/gateway/redis/execution/cache_expiry.h"

namespace kv::redis {

inline std::string no_redis_keyspace(const std::string& name) {
  return "there is no keyspace " + name + ": create it with kv-keyspace create " + name +
         " --kind cp";
}

inline Duration ttl_of(const Report& keyspace) {
  const std::chrono::duration<double> ttl(copy_at(keyspace, {"ttl_seconds"}).as_real().value_or(0));
  return std::chrono::duration_cast<Duration>(ttl);
}

/// Returns why a keyspace of list_keyspaces() cannot, or an empty text.
inline std::string unfit_for_redis(const Report& keyspace, bool is_cache = false) {
  const std::string name = "keyspace " + text_at(keyspace, {"name"});
  if (text_at(keyspace, {"kind"}) != "cp")
    return name + " is not cp, so counters and locks would go wrong: use one made with --kind cp";
  if (has_ttl(keyspace) && !is_cache)
    return name +
           " has a ttl, so no key could be without an expiry: use one that has none, or "
           "declare it a cache with redis.caches";
  if (has_ttl(keyspace) && ttl_of(keyspace) < kCacheTtlMin)
    return name +
           " is in redis.caches, and needs a ttl of at least 2s: set one with kv-keyspace alter " +
           text_at(keyspace, {"name"}) + " --ttl 7d";
  return "";
}

}  // namespace kv::redis
