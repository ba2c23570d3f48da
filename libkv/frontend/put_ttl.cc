#include "libkv/frontend/put_ttl.h"

#include <algorithm>
#include <chrono>

#include "libkv/cli/time_argument.h"
#include "libkv/cli/units.h"

namespace kv {

Status check_ttl(const std::string& name, const std::optional<Duration>& ttl) {
  if (!ttl) return {};
  if (*ttl <= Duration::zero()) return fail(ErrorKind::invalid, name + ": must be more than 0s");
  if (*ttl > kTtlMax)
    return fail(ErrorKind::invalid, name + ": at most " + format_duration(kTtlMax) +
                                        " is allowed: shorten it or leave it out");
  return {};
}

Duration carried_ttl(const std::optional<Duration>& ttl) {
  return std::chrono::ceil<std::chrono::microseconds>(ttl.value_or(Duration::zero()));
}

Status check_expiry_options(const ExpiryOptions& options, const std::string& prefix) {
  if (options.ttl && options.never)
    return fail(ErrorKind::invalid, prefix + "ttl and " + prefix + "no-expiry exclude each other");
  return check_ttl(prefix + "ttl", options.ttl);
}

Status check_initial_ttl(const std::optional<Duration>& ttl, const ExpiryOptions& options,
                         const std::string& prefix) {
  if (ttl && options.is_set())
    return fail(ErrorKind::invalid, prefix + "initial-ttl cannot be combined with " + prefix +
                                        "ttl or " + prefix + "no-expiry");
  return check_ttl(prefix + "initial-ttl", ttl);
}

std::optional<WallTime> last_expiry(const Record& record) {
  std::optional<WallTime> expiry = WallTime::min();
  for (const Sibling& sibling : record.siblings)
    expiry = expiry && sibling.expiry ? std::max(expiry, sibling.expiry) : std::nullopt;
  return expiry;
}

Result<WallTime> parse_expiry(std::string_view text) {
  // The time until an expiry must fit into a Duration.
  constexpr WallTime kLatest{
      std::chrono::sys_days(std::chrono::year(2201) / 1 / 1).time_since_epoch()};
  const Result<WallTime> expiry = parse_instant(std::string(text));
  if (!expiry) return fail(ErrorKind::invalid, "expiry: " + expiry.error().what);
  if (*expiry >= kLatest)
    return fail(ErrorKind::invalid,
                "expiry: is after the year 2200: use \"never\" for a value that never expires");
  return std::max(*expiry, WallTime(1us));  // 1970 stands for no expiry in a put.
}

Result<Duration> parse_ttl(std::string_view text) {
  const Result<Duration> ttl = parse_duration(text);
  if (!ttl) return fail(ErrorKind::invalid, "ttl: " + ttl.error().what);
  KV_TRY(check_ttl("ttl", *ttl));
  return carried_ttl(*ttl);
}

}  // namespace kv
