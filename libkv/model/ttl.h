// How long a value may live at most, if it is to expire.
#pragma once

#include "libkv/base/time.h"

namespace kv {

/// The longest time that a message can carry.
inline constexpr Duration kTtlMax = 36500 * 24h;

/// A write with `never_expires` may also name this expiry, the year 2100, for a coordinator of
/// 0.6.0, which ignores that field.
inline constexpr WallTime kNeverExpires{4'102'444'800s};

}  // namespace kv
