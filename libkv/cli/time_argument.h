// Parses a point in time, as people type it or programs write it.
#pragma once

#include <string>

#include "libkv/base/result.h"
#include "libkv/base/time.h"

namespace kv {

/// Returns the last microsecond of the day, minute or second that `text` names. It accepts
///
///   2027-01-31   2027-01-31 14:30   2027-01-31T14:30:05.25+01:00   20270131T143005Z
///   today        yesterday          36h, which means that long before `now`
///
/// A time without `Z` or an offset is in the local time zone. Errors: invalid.
Result<WallTime> parse_time_limit(const std::string& text, WallTime now);

/// Returns the first microsecond of such a time. It must end in `Z` or an offset, because data does
/// not say in which time zone it was made. Errors: invalid.
Result<WallTime> parse_instant(const std::string& text);

}  // namespace kv
