#include "libkv/gateway/redis/execution/cache_expiry.h"

#include <algorithm>

#include "libkv/base/planted.h"

namespace kv::redis {

namespace {

// The three digits are 1 + 32 * E + R. The cache expiry ends at the first multiple of 2^E seconds
// after the key's own expiry whose quotient has the remainder R modulo 32. So it is rounded down by
// at most a sixteenth of the time between the two. On disk: never change.
constexpr int64_t kRemainders = 32;
constexpr int64_t kExponents = 31;

int64_t seconds_of(WallTime at) {
  return microseconds_of(at) / 1'000'000;
}

/// Returns `own` with other last digits. REQUIRES: own <= cache_expiry.
WallTime with_cache_expiry(WallTime own, WallTime cache_expiry) {
  const int64_t begin = seconds_of(own);
  const int64_t end = seconds_of(cache_expiry) + 1;
  int64_t exponent = 0;
  while ((end >> exponent) - (begin >> exponent) > kRemainders) ++exponent;
  const int64_t digits = 1 + kRemainders * exponent + (end >> exponent) % kRemainders;
  return std::chrono::floor<std::chrono::milliseconds>(own) + std::chrono::microseconds(digits);
}

/// Returns 1970 if the digits encode nothing.
WallTime cache_expiry_in(WallTime own) {
  const int64_t code = microseconds_of(own) % 1000 - 1;
  if (code < 0 || code >= kRemainders * kExponents) return {};
  const int64_t exponent = code / kRemainders;
  int64_t quotient = (seconds_of(own) >> exponent) + 1;
  while (quotient % kRemainders != code % kRemainders) ++quotient;
  return wall_time_of((quotient << exponent) * 1'000'000 - 1);
}

bool may_be_tag(const KeyState& key) {
  return std::holds_alternative<Set>(key.value) || std::holds_alternative<SortedSet>(key.value);
}

/// Returns the cache expiry of a key that is created now.
WallTime latest_cache_expiry(const KeyState& key) {
  const Duration life = may_be_tag(key) ? key.cache_ttl : key.cache_ttl - key.cache_ttl / 16;
  return std::chrono::floor<std::chrono::seconds>(key.now + life) - 1us;
}

}  // namespace

void load_expiry(WallTime stored, KeyState* key) {
  const bool is_cache = key->cache_ttl > Duration();
  if (is_cache && stored.time_since_epoch() % 1s == 999'999us) {
    key->cache_expiry = stored;
    return;
  }
  key->expiry = Expiry{stored};
  if (is_cache && !may_be_tag(*key)) key->cache_expiry = cache_expiry_in(stored);
}

void renew_tag(KeyState* key) {
  if (key->cache_ttl == Duration() || key->writes > 0 || key->expiry || !may_be_tag(*key)) return;
  if (key->cache_expiry + key->cache_ttl / 32 < latest_cache_expiry(*key)) ++key->writes;
}

void cut_expiry(KeyState* key) {
  if (key->writes > 0 && key->expiry && key->now != WallTime()) apply_cache_ttl(key);
}

void apply_cache_ttl(KeyState* key) {
  if (key->cache_ttl == Duration() || !key->exists()) return;
  const WallTime latest = latest_cache_expiry(*key);
  if (may_be_tag(*key)) {
    // After the ttl was lowered, a tag's older entries may last longer than that.
    key->cache_expiry = std::max(key->cache_expiry, latest);
    // A tag with a later expiry of its own must be renewed like one without.
    if (key->expiry && key->expiry->at > latest) key->expiry.reset();
  } else {
    const bool is_new = key->cache_expiry == WallTime() || KV_PLANTED(redis_renew_cache_entries);
    key->cache_expiry = is_new ? latest : std::min(key->cache_expiry, latest);
  }
  // It is sent as a moment, because the cluster would choose the last digits of a time from now.
  if (key->expiry)
    key->expiry =
        Expiry{with_cache_expiry(std::min(key->expiry->at, key->cache_expiry), key->cache_expiry)};
}

}  // namespace kv::redis
