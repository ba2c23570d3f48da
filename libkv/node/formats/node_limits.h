// The bounds on a kv-node's queues, and the intervals of its background work.
#pragma once

#include <cstddef>
#include <cstdint>

#include "libkv/base/time.h"

namespace kv::limits {

// Requests that wait.
inline constexpr size_t parked_steps_max = 16'384;  ///< Writes that wait for a block of their key.
inline constexpr size_t waiting_bytes_max = 64U << 20;  ///< Their size. One may always wait.
inline constexpr size_t paced_writes_max = 16'384;      ///< Writes that the engine has delayed.
inline constexpr size_t disk_reads_max = 16'384;        ///< Reads that wait for a block.
inline constexpr size_t range_walks_max = 64;           ///< Scans, listings and checks at a time.
inline constexpr size_t scan_pages_at_once = 8;         ///< Further pages of scans wait.
inline constexpr size_t map_waiters_max = 4'096;        ///< Requests that wait for a newer map.
inline constexpr Duration map_wait_max = 1s;
inline constexpr Duration judgement_wait_max = 3s;  ///< The wait for the voters to confirm a start.
inline constexpr Duration repair_request_time = 30s;  ///< For requests without a timeout.

// Disk space.
inline constexpr uint64_t hint_bytes_max_default = uint64_t{1} << 30;
inline constexpr uint64_t disk_reserve_bytes = 16U << 20;  ///< It is kept free for deletes.

// Hints and checks.
inline constexpr Duration promotion_retry_interval = 5s;
inline constexpr size_t unreadable_hints_max = 4'096;  ///< These are remembered, and reported once.
/// One partition is read and compared with its Merkle leaves in each interval, so 256 take five
/// days.
inline constexpr Duration partition_check_interval = 30min;
inline constexpr Duration partition_check_pause = 1s;  ///< The interval once damage was found.

// Purges.
inline constexpr uint64_t purge_dead_min =
    16;  ///< A partition with fewer gets no purge of its own.
inline constexpr uint64_t purge_dead_bytes_min = 64U << 10;  ///< The same in bytes.
inline constexpr Duration purge_sweep_interval =
    24h;                                       ///< A sweep finds what the counts have missed.
inline constexpr size_t clock_pairs_max = 32;  ///< A purge trims longer version vectors.

// Watches.
inline constexpr size_t waiting_polls_max = 4'096;
inline constexpr size_t waiting_polls_bytes_max = 8U << 20;
inline constexpr size_t change_ring_keys = 65'536;
inline constexpr size_t change_ring_bytes = 4U << 20;
inline constexpr Duration change_ring_idle_time = 60s;  ///< Without a poll, the ring is then off.

}  // namespace kv::limits
