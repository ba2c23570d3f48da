// The bounds that the engine's interface shows to its callers.
#pragma once

#include <cstddef>

#include "libkv/base/time.h"

namespace kv::limits {

inline constexpr size_t engine_key_bytes_max = 8U << 10;     ///< With the replica's prefix.
inline constexpr size_t engine_value_bytes_max = 72U << 20;  ///< Values and their history.
inline constexpr size_t engine_batch_bytes_max = 96U << 20;
/// This much of the log is written even if nobody waits for it.
inline constexpr size_t log_unsynced_bytes_max = 1U << 20;
/// With this much unwritten log, writers are answered busy. An eighth of the memory budget applies
/// if that is less.
inline constexpr size_t log_forming_bytes_max = 32U << 20;
inline constexpr size_t open_tables_max = 500;
/// Writes that found the disk full are retried at this interval.
inline constexpr Duration disk_full_retry_interval = 1s;

}  // namespace kv::limits
