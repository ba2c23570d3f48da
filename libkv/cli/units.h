// Durations and sizes as people write them: `250ms`, `5s`, `30m`, `64MiB`. Pure; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "libkv/base/result.h"
#include "libkv/base/time.h"

namespace kv {

/// Whole numbers, each with one of ns us ms s m h d, as in `1h30m`; a bare `0` is allowed, any
/// other number without a unit is not, because a guess between seconds and milliseconds is wrong
/// half of the time.
Result<Duration> parse_duration(std::string_view text);

/// The shortest spelling that parse_duration() reads back as the same duration.
/// REQUIRES: duration >= 0.
std::string format_duration(Duration duration);
/// `2026-11-21T01:02:03.123456Z`
std::string time_text(WallTime time);

/// How long a command took, as its last line says it: `1.57 s`
std::string took_text(Duration took);
/// The same with how many it settled in a second: `1.57 s (6387/s)`
std::string rate_text(uint64_t count, Duration took);

/// A whole number of bytes, or one with B, KiB MiB GiB TiB (1024) or kB MB GB TB (1000).
Result<uint64_t> parse_size(std::string_view text);

/// The shortest spelling that parse_size() reads back as the same number, in 1024s.
std::string format_size(uint64_t bytes);

/// The same roughly, in three digits, for a table: `1.2MiB`
std::string size_text(uint64_t bytes);

/// A whole decimal number; no sign, space or prefix.
Result<uint64_t> parse_number(std::string_view text);

/// `2`, `one`, `quorum`, `all`, `local-quorum` or `each-quorum`, as struct Replicas has it.
Result<uint8_t> parse_replicas(std::string_view text);

}  // namespace kv
