#include "libkv/node/core/lock_space.h"

#include <algorithm>

#include "libkv/base/planted.h"

namespace kv {

namespace {

/// The lock and its end each write the record to the log and to a table.
constexpr uint64_t kWritesPerLock = 4;
/// A small lock costs about as much as a plain delete, so some are accepted even without room.
constexpr uint64_t kSmallLockBytes = 1024, kSmallLocksBytesMax = 64U << 10;

}  // namespace

bool LockSpace::reserve(const std::string& engine_key, uint64_t bytes, Instant until) {
  const auto found = reservations_.find(engine_key);
  const uint64_t held = found != reservations_.end() ? found->second.bytes : 0;
  const uint64_t wanted = engine_key.size() + bytes;
  const uint64_t limit =
      std::max(room_ / kWritesPerLock, wanted <= kSmallLockBytes ? kSmallLocksBytesMax : 0);
  if (wanted > held && wanted - held > limit - std::min(limit, bytes_) &&
      !KV_PLANTED(lock_without_space))
    return false;
  on_locked(engine_key, bytes);
  reservations_[engine_key].until = until;
  return true;
}

void LockSpace::on_locked(const std::string& engine_key, uint64_t bytes) {
  uint64_t& held = reservations_[engine_key].bytes;
  const uint64_t wanted = std::max(engine_key.size() + bytes, held);
  bytes_ += wanted - held;
  held = wanted;
}

void LockSpace::release(const std::string& engine_key) {
  if (const auto ended = reservations_.extract(engine_key)) bytes_ -= ended.mapped().bytes;
}

void LockSpace::expire(Instant now, const std::function<bool(const std::string&)>& is_locked) {
  std::erase_if(reservations_, [&](const auto& each) {
    if (now < each.second.until || is_locked(each.first)) return false;
    bytes_ -= each.second.bytes;
    return true;
  });
}

}  // namespace kv
