// The time to live of a put: of --ttl, or of a record's "ttl". Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "libkv/base/result.h"
#include "libkv/base/time.h"

namespace kv {

/// Errors: invalid, beginning with `name`: zero, or longer than a message can carry.
Status check_ttl(const std::string& name, const std::optional<Duration>& ttl);

/// The time to live as a put carries it, in whole microseconds; zero: none. Rounded up, so that a
/// short time does not become none.
Duration carried_ttl(const std::optional<Duration>& ttl);

/// A put without an expiry gets its keyspace's time to live. This one stands for none: the year
/// 2100.
inline constexpr WallTime kNeverExpires{4'102'444'800s};

/// Reads an instant as time_text() writes it; the fraction may be missing. Errors: invalid.
Result<WallTime> parse_expiry(std::string_view text);

/// As carried_ttl(), of a record's "ttl": `30m`. Errors: invalid.
Result<Duration> parse_ttl(std::string_view text);

}  // namespace kv
