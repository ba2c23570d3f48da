#include "libkv/gateway/redis/connection/hidden_error_log.h"

#include <utility>

namespace kv::redis {

uint64_t HiddenErrorLog::Throttle::take(uint64_t counter, Instant now) {
  if (counter == logged_ || now < next_) return 0;
  next_ = now + 60s;
  return counter - std::exchange(logged_, counter);
}

void HiddenErrorLog::log_new(Instant now) {
  const RedisCounters& counters = shared_.counters;
  for (size_t i = 0; i < kLimits.size(); ++i)
    if (const uint64_t count = limits_[i].take(counters.limit_refusals[i], now))
      log_.warning(
          "limit_reached",
          {{"limit", kLimits[i].name}, {"refused_commands", count}, {"cure", kLimits[i].cure}});
  if (const uint64_t count = misconfigured_.take(counters.misconfigured, now))
    log_.warning("misconfigured",
                 {{"refused_commands", count}, {"why", counters.last_misconfigured}});
  if (const uint64_t count = too_large_.take(counters.not_atomic_too_large, now))
    log_.warning(
        "not_atomic",
        {{"reason", "too_large"},
         {"commands", count},
         {"cure", "keep a MULTI or MSET within the limits of a transaction in kv-redis(8)"}});
}

}  // namespace kv::redis
