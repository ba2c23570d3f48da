// How far the engine's log, flushes and merges may fall behind, and how writers are slowed then.
// Only .cc files include this, so a change recompiles the engine alone.
#pragma once

#include <cstddef>
#include <cstdint>

#include "libkv/base/time.h"

namespace kv::limits {

// The log.
/// Writers are slowed from log_forming_bytes_max divided by this.
inline constexpr size_t log_forming_soft_share = 4;
/// After this many groups without a sync, new segments are not written in advance.
inline constexpr uint64_t log_groups_without_sync = 8;
inline constexpr size_t log_spare_segments_max = 16;
inline constexpr size_t log_spare_segments_idle = 0;  ///< The same while nothing is written.
/// A damaged log causes a flush after this time, unless the damage is recorded before.
inline constexpr Duration flush_after_damage = 10s;

// At these bounds, writers are answered busy.
inline constexpr size_t memtables_waiting_max = 4;
inline constexpr size_t level0_tables_max = 24;
inline constexpr size_t level0_tables_unmerged_max = 96;  ///< While no merge has the disk space.

// From these on they are slowed (engines/write_pace.h), and most at the bounds above.
inline constexpr size_t memtables_waiting_soft = 2;
inline constexpr size_t level0_tables_soft = 8;
/// The levels below 0 may exceed their targets by these multiples of level 1's.
inline constexpr uint64_t level_excess_soft = 8, level_excess_hard = 64;
inline constexpr Duration write_delay_max = 10ms;        ///< For one write.
inline constexpr uint64_t write_rate_first = 16U << 20;  ///< Bytes a second, before any flush.
inline constexpr uint64_t write_rate_min = 1U << 20;     ///< However slow the disk is.

// Merges.
inline constexpr Duration tidy_interval = 50ms;  ///< The pause between two steps of clean-up.
/// The number of flushes that are made only to help merges which lack the disk space.
inline constexpr size_t flushes_for_merges_max = 4;
/// Such a merge is retried once its inputs would fit. Its output may be smaller, so it is also
/// retried after a pause that grows from the first of these to the second.
inline constexpr Duration merge_asks_for_room_first = 15s, merge_asks_for_room_max = 60s;

}  // namespace kv::limits
