#include "libkv/gateway/redis/connection/hidden_error_log.h"

#include <utility>

namespace kv::redis {

uint64_t HiddenErrorLog::Throttle::take(uint64_t counter, Instant now) {
  if (counter == logged_ || now < next_) return 0;
  next_ = now + 60s;
  return counter - std::exchange(logged_, counter);
}

std::string HiddenErrorLog::keyspaces_without_transactions() const {
  std::string keyspaces;
  for (const std::string& each : shared_.settings.databases)
    if (!shared_.has_transactions(each) && !shared_.check_keyspace(each))
      keyspaces.append(keyspaces.empty() ? "" : ",").append(each);
  return keyspaces;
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
  if (const uint64_t count = lacking_transactions_.take(counters.lacking_transactions, now)) {
    // The flag may have been set meanwhile.
    if (const std::string keyspaces = keyspaces_without_transactions(); !keyspaces.empty())
      log_.warning("transactions_needed",
                   {{"refused_commands", count}, {"keyspaces_without", keyspaces}});
  }
  if (const uint64_t count = too_large_.take(counters.not_atomic_too_large, now))
    log_.warning(
        "not_atomic",
        {{"reason", "too_large"},
         {"commands", count},
         {"cure", "keep a MULTI or MSET within the limits of a transaction in kv-redis(8)"}});
  if (const uint64_t count =
          without_transactions_.take(counters.not_atomic_without_transactions, now))
    log_.warning("not_atomic", {{"reason", "no_transactions"},
                                {"commands", count},
                                {"keyspaces_without", keyspaces_without_transactions()},
                                {"cure", "run kv-keyspace alter KEYSPACE --transactions"}});
}

}  // namespace kv::redis
