// In a database that is declared a cache, each key has a *cache expiry*, at which it leaves at the
// latest. Pure.
//
// - Clients do not see it. Libraries give a counter its own, short expiry only if TTL returns -1.
// - Frameworks list a tag's entries in a set or sorted set, which must outlive them. So these types
//   get the keyspace's ttl at each write, and adding a member that a set has counts as a write.
// - The other types get a sixteenth less, and only when the key is created. Symfony, for one,
//   overwrites an entry without adding it to its tags again.
//
// A record has one expiry, and Redis shows only its milliseconds. On disk, an expiry that ends in
// .999999 s is a cache expiry. Any other is the key's own, and its last three digits encode the
// cache expiry.
#pragma once

#include "libkv/gateway/redis/commands/key_state.h"

namespace kv::redis {

/// A cache expiry is rounded down to a second, and must still be in the future.
inline constexpr Duration kCacheTtlMin = 2s;

/// Sets the key's own expiry and its cache expiry from that of its record.
void load_expiry(WallTime stored, KeyState* key);

/// Call it before a command that may write. A tag is rewritten only after a part of its life.
void renew_tag(KeyState* key);

/// Call it before the key is stored.
void apply_cache_ttl(KeyState* key);
/// Call it after a command that writes, so that the next one sees the expiry that will be stored.
void cut_expiry(KeyState* key);

}  // namespace kv::redis
