// How long a value may live at most, if it is to expire.
#pragma once

#include "libkv/base/time.h"

namespace kv {

/// The longest time that a message can carry.
inline constexpr Duration kTtlMax = 36500 * 24h;

/// Releases before 0.7.0 stored the year 2100 for a value that never expires in a keyspace with a
/// time to live. A restore takes that for no expiry when it compares values.
inline constexpr WallTime kNeverExpires{4'102'444'800s};

}  // namespace kv
