#include "libkv/frontend/put_ttl.h"

#include <chrono>
#include <ctime>

#include "libkv/cli/units.h"
#include "libkv/model/ttl.h"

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

Result<WallTime> parse_expiry(std::string_view text) {
  const std::string whole(text);
  std::tm parts{};
  const char* rest = ::strptime(whole.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  const std::string end = rest != nullptr ? rest : "";
  const bool has_fraction = end.size() > 2 && end.front() == '.' && end.back() == 'Z';
  std::string fraction = has_fraction ? end.substr(1, end.size() - 2) : "";
  fraction.resize(6, '0');
  const Result<uint64_t> microseconds = parse_number(fraction);
  // 1970 stands for no expiry in a put, and a Duration ends in 2262.
  if ((end != "Z" && !has_fraction) || !microseconds || parts.tm_year < 71 || parts.tm_year > 300)
    return fail(ErrorKind::invalid, "expiry: not an instant such as \"2027-01-31T12:00:00Z\"");
  return wall_time_of(int64_t{::timegm(&parts)} * 1'000'000 + static_cast<int64_t>(*microseconds));
}

Result<Duration> parse_ttl(std::string_view text) {
  const Result<Duration> ttl = parse_duration(text);
  if (!ttl) return fail(ErrorKind::invalid, "ttl: " + ttl.error().what);
  KV_TRY(check_ttl("ttl", *ttl));
  return carried_ttl(*ttl);
}

}  // namespace kv
