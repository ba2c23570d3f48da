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

/// The same of a record's "ttl": `30m`. Errors: invalid.
Result<Duration> parse_ttl(std::string_view text);

}  // namespace kv
