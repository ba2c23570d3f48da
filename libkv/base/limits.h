// The bounds that several folders of kv must agree on. A change here recompiles nearly everything,
// so any other bound stands beside the code that it limits, or in the *_limits.h of its folder.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "libkv/base/time.h"

namespace kv::limits {

// Keys, values, records.
inline constexpr size_t key_bytes_max = 1024;
inline constexpr size_t value_bytes_max_default = 1u << 20;
inline constexpr size_t value_bytes_max_ceiling = 64u << 20;
inline constexpr size_t siblings_max = 100;
inline constexpr size_t siblings_bytes_max = 4u << 20;
/// A restore may exceed those two, as long as the record fits into a message.
inline constexpr size_t restored_siblings_max = 20'000;
inline constexpr size_t restored_siblings_bytes_max = 76U << 20;
inline constexpr size_t keyspace_name_bytes_max = 64;
/// How far above the minting replica's clock a last-write-wins timestamp may come out.
inline constexpr Duration timestamp_ahead_max = 60s;

// Transactions.
inline constexpr size_t transaction_keys_max = 1024;
/// The default limit on the keys and values in a request, and on the values in its reply.
inline constexpr size_t transaction_bytes_max = 4u << 20;
/// The same for any value_bytes_max. The largest value always fits, and so does a frame.
constexpr size_t transaction_bytes_for(size_t value_bytes_max) {
  return std::max(transaction_bytes_max,
                  std::min(value_bytes_max, value_bytes_max_ceiling / 4 + (1U << 20)) * 4);
}
/// A lock rewrites its key's old value. This limits those values in one transaction.
constexpr size_t locked_bytes_for(size_t transaction_bytes) {
  return std::max<size_t>(32U << 20, 2 * transaction_bytes);
}
/// kv-repair settles an intent that is this old.
inline constexpr Duration abandoned_intent_age = 2s;

// The cluster.
inline constexpr size_t copies_max = 9;
inline constexpr unsigned partition_bits_max = 14;

// Messages.
inline constexpr size_t frame_bytes_target = 256u << 10;  ///< A batch is cut beyond this.

// Requests and pages.
inline constexpr size_t requests_in_flight_max = 65'536;
inline constexpr size_t scan_page_records_default = 1'000;
/// Each page seeks in every partition and table, so long scans ask for large pages.
inline constexpr size_t scan_page_records_max = 4'000;
inline constexpr size_t scan_page_bytes_max = 1u << 20;

// Repairs and purges.
inline constexpr size_t repair_keys_per_page = 1'000;
inline constexpr size_t fetch_bytes_max = 8u << 20;  ///< The size of one answer to kv-repair.
inline constexpr Duration purge_age = 5s;            ///< Later deletes may still be on their way.
inline constexpr size_t purge_keys_max = 8'192;      ///< A purge takes this many of a partition.

// Watches.
inline constexpr size_t watched_keys_max = 1'000;  ///< For a watcher that names its keys.
inline constexpr Duration watch_wait_max = 10s;

// Disks and memory.
inline constexpr size_t ring_read_bytes_max = 65u << 10;  ///< Threads take larger reads.
inline constexpr uint64_t node_memory_bytes_min = 64u << 20;
/// Tables and partitions that could not be read are retried at this interval.
inline constexpr Duration unreadable_retry_interval = 60s;
/// A failed write of metadata is retried at this interval. Each attempt may hold the file for as
/// long as it waits for a program that reads it, and flushes wait behind it.
inline constexpr Duration metadata_retry_interval = 3s;

// Waits.
inline constexpr Duration request_timeout_max = 3600s;
/// A coordinator gives up on a replica that is silent for so long (coordinator.patience).
inline constexpr Duration patience_default = 1s, patience_min = 100ms, patience_max = 60s;

}  // namespace kv::limits

namespace kv {

/// The time that is added to a timeout for a value of this size, because every step of a request
/// copies, checks and writes the value. Without it, a large value would be sent again before it
/// could be answered. The rate is that of a busy machine; values below 64 KiB add nothing.
inline Duration patience_for(size_t value_bytes) {
  return Duration(20ms) * static_cast<Duration::rep>(value_bytes / (64u << 10));
}

/// The same on a link of a known rate, which a request and its answer cross once each.
inline Duration patience_for(size_t value_bytes, uint64_t bytes_per_second) {
  if (bytes_per_second == 0) return patience_for(value_bytes);
  const auto milliseconds = static_cast<Duration::rep>(2000 * value_bytes / bytes_per_second);
  return patience_for(value_bytes) +
         Duration(1ms) * std::min<Duration::rep>(milliseconds, 3'600'000);
}

}  // namespace kv
