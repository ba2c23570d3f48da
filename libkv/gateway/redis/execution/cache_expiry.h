// In a database that is declared a cache, each key expires within the keyspace's ttl after its last
// write. Pure.
//
// - Clients do not see an expiry that they have not set. Libraries give a counter its own, short
//   expiry only if TTL returns -1. Such a *cache expiry* is marked by its fraction of a second.
// - Frameworks list a tag's entries in a set or sorted set, which must outlive them. So the other
//   types expire a sixteenth of the ttl earlier, and adding a member that a set has already counts
//   as a write.
#pragma once

#include <algorithm>

#include "libkv/gateway/redis/commands/key_state.h"

namespace kv::redis {

/// A cache expiry is rounded down to a second, and must still be in the future.
inline constexpr Duration kCacheTtlMin = 2s;

/// On disk: never change.
inline bool is_cache_expiry(WallTime at) {
  return at.time_since_epoch() % 1s == 999'999us;
}

inline bool may_be_tag(const KeyState& key) {
  return std::holds_alternative<Set>(key.value) || std::holds_alternative<SortedSet>(key.value);
}

/// Returns the latest expiry of a key that is written now.
inline WallTime latest_cache_expiry(const KeyState& key) {
  const Duration life = may_be_tag(key) ? key.cache_ttl : key.cache_ttl - key.cache_ttl / 16;
  return std::chrono::floor<std::chrono::seconds>(key.now + life) - 1us;
}

/// Call it before a command that may write. A tag is rewritten only after a part of its life.
inline void renew_tag(KeyState* key) {
  if (key->cache_ttl == Duration() || key->writes > 0 || key->expiry || !may_be_tag(*key)) return;
  if (key->cache_expiry + key->cache_ttl / 32 < latest_cache_expiry(*key)) ++key->writes;
}

/// Call it before the key is stored.
inline void apply_cache_ttl(KeyState* key) {
  if (key->cache_ttl == Duration() || !key->exists()) return;
  const WallTime latest = latest_cache_expiry(*key);
  // After the ttl was lowered, a tag's older entries may last longer than that.
  key->cache_expiry = may_be_tag(*key) ? std::max(key->cache_expiry, latest) : latest;
  // A tag with a later expiry of its own must be renewed like one without.
  if (key->expiry && key->expiry->at > latest && may_be_tag(*key)) key->expiry.reset();
  if (!key->expiry) return;
  // It is sent as a moment, because the cluster could turn a time from now into a marked one.
  const WallTime at = std::min(key->expiry->at, latest);
  key->expiry = Expiry{is_cache_expiry(at) ? at - 1us : at};
}

}  // namespace kv::redis
