// The intervals of heartbeats between daemons, and the tolerances of the cluster's time.
#pragma once

#include "libkv/base/limits.h"

namespace kv::limits {

inline constexpr Duration watch_interval = 100ms;
/// A daemon that pauses for less than the default patience is not reported as down.
inline constexpr Duration watch_lost_after = patience_default + 2 * watch_interval;
inline constexpr Duration heartbeat_interval = 250ms;
/// A daemon uses its host's clock while that is this close to the cluster's time.
inline constexpr Duration clock_tolerance = 250ms;
/// After its start, a member waits at most this long for the clocks of the others.
inline constexpr Duration cluster_time_wait_max = 2s;

}  // namespace kv::limits
