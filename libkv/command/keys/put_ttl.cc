#include "libkv/command/keys/put_ttl.h"

#include <chrono>

#include "libkv/cli/units.h"
#include "libkv/model/ttl.h"

namespace kv {

Status check_ttl(const std::string& name, const std::optional<Duration>& ttl) {
  if (!ttl) return {};
  if (*ttl <= Duration::zero()) return fail(ErrorKind::invalid, name + ": must be more than 0s");
  if (*ttl > kTtlMax)
    return fail(ErrorKind::invalid,
                name + ": at most " + format_duration(kTtlMax) + "; without it a value stays");
  return {};
}

Duration carried_ttl(const std::optional<Duration>& ttl) {
  return std::chrono::ceil<std::chrono::microseconds>(ttl.value_or(Duration::zero()));
}

Result<Duration> parse_ttl(std::string_view text) {
  const Result<Duration> ttl = parse_duration(text);
  if (!ttl) return fail(ErrorKind::invalid, "ttl: " + ttl.error().what);
  KV_TRY(check_ttl("ttl", *ttl));
  return carried_ttl(*ttl);
}

}  // namespace kv
