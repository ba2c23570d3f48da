#include "libkv/gateway/redis/commands/key_state.h"

#include <algorithm>

namespace kv::redis {

void KeyState::expire_at(int64_t milliseconds, bool is_relative) {
  constexpr int64_t kYear2200 = 7'258'118'400'000;
  if (milliseconds <= now_milliseconds()) return remove();
  ++writes;
  expiry = {wall_time_of(std::min(milliseconds, kYear2200) * 1000), is_relative};
  if (is_relative) expiry->at += now.time_since_epoch() % 1ms;
}

std::optional<Reply> KeyState::check_size(size_t stored_bytes) const {
  if (stored_bytes <= stored_bytes_max) return std::nullopt;
  return limit_error(Limit::value_bytes,
                     "string exceeds maximum allowed size (value_bytes_max is " +
                         std::to_string(stored_bytes_max) + " bytes)");
}

Reply KeyState::too_large_error() const {
  return limit_error(
      Limit::value_bytes,
      "the elements of this key would exceed the maximum allowed size (value_bytes_max is " +
          std::to_string(stored_bytes_max) + " bytes): spread them over several keys");
}

std::optional<int64_t> moment_of(int64_t amount, TimeUnit unit, const KeyState& key) {
  int64_t moment = 0;
  if (__builtin_mul_overflow(amount, unit.is_seconds ? 1000 : 1, &moment) ||
      __builtin_add_overflow(moment, unit.is_relative ? key.now_milliseconds() : 0, &moment))
    return std::nullopt;
  return moment;
}

Reply invalid_expiry_error(const Arguments& arguments) {
  return Reply::error("ERR invalid expire time in '" + lower_case(arguments[0]) + "' command");
}

}  // namespace kv::redis
