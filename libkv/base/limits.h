// The bounds that several parts of kv must agree on. Others stand beside the code that they limit.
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
inline constexpr size_t keyspace_name_bytes_max = 64;
/// How far above the minting replica's clock a last-write-wins timestamp may come out.
inline constexpr Duration timestamp_ahead_max = 60s;

// Transactions.
inline constexpr size_t transaction_keys_max = 1024;
/// This limit applies to a keyspace without Keyspace::has_large_transactions.
inline constexpr size_t small_transaction_keys_max = 128;
/// The default limit on the keys and values in a request, and on the values in its reply.
inline constexpr size_t transaction_bytes_max = 4u << 20;
/// The same for any value_bytes_max. The largest value always fits, and so does a frame.
constexpr size_t transaction_bytes_for(size_t value_bytes_max) {
  return std::max(transaction_bytes_max,
                  std::min(value_bytes_max, value_bytes_max_ceiling / 4 + (1U << 20)) * 4);
}
/// kv-repair settles an intent that is this old.
inline constexpr Duration abandoned_intent_age = 2s;
/// A backup delays new transactions for at most this long at a time.
inline constexpr Duration transaction_pause_max = 500ms;

// The cluster.
inline constexpr size_t members_max = 4096;
inline constexpr size_t voters_max = 7;
inline constexpr size_t copies_max = 7;
inline constexpr size_t fallbacks_default = 4;
inline constexpr unsigned partition_bits_max = 14;
inline constexpr size_t keyspaces_max = 1024;
inline constexpr size_t dropped_keyspaces_max = 4096;  ///< That a map remembers.
inline constexpr size_t placements_max = 64;
inline constexpr size_t clients_max = 4096;  ///< That may come over tcp.
inline constexpr size_t label_bytes_max = 255;
inline constexpr size_t endpoint_bytes_max = 1024;
inline constexpr size_t reason_bytes_max = 4096;

// Messages.
inline constexpr size_t frame_bytes_max = 80u << 20;
inline constexpr size_t frame_bytes_target = 256u << 10;  ///< A batch is cut beyond this.
inline constexpr size_t frame_messages_max = 65'536;
inline constexpr size_t packed_frame_bytes_max = 512u << 10;
inline constexpr size_t nesting_max = 16;
inline constexpr size_t context_entries_max = 100'000;
inline constexpr size_t report_values_max = 2'000'000;

// A daemon's queues.
inline constexpr size_t requests_in_flight_max = 65'536;
inline constexpr size_t operations_bytes_max = 256u << 20;  ///< Of keys and values in flight.
inline constexpr size_t scan_page_records_default = 1'000;
/// Each page seeks in every partition and table, so long scans ask for large pages.
inline constexpr size_t scan_page_records_max = 4'000;
inline constexpr size_t scan_page_bytes_max = 1u << 20;
inline constexpr size_t repair_keys_per_page = 1'000;

// What a kv-node keeps and does at a time.
inline constexpr uint64_t hint_bytes_max_default = uint64_t{1} << 30;
inline constexpr size_t refused_puts_max = 65'536;  ///< Of which earlier attempts are refused.
inline constexpr size_t parked_steps_max = 16'384;  ///< Writes that wait for a block of their key.
inline constexpr size_t waiting_bytes_max = 64u << 20;  ///< Of such writes; one may always wait.
inline constexpr size_t disk_reads_max = 16'384;        ///< Reads that wait for a block.
inline constexpr size_t range_walks_max = 64;           ///< Scans, listings and checks at a time.
inline constexpr size_t scan_pages_at_once = 8;         ///< Of these; the others wait.
inline constexpr size_t map_waiters_max = 4'096;        ///< Requests that wait for a newer map.
inline constexpr size_t fetch_bytes_max = 8u << 20;     ///< Of one answer to a repair.
inline constexpr Duration promotion_retry_interval = 5s;
inline constexpr size_t unreadable_hints_max = 4'096;       ///< That are known, each told of once.
inline constexpr Duration unreadable_retry_interval = 60s;  ///< For partitions not read through.
/// A partition's data is read through, and its leaves compared with it, so often: 256 in five days.
inline constexpr Duration partition_check_interval = 30min;
inline constexpr Duration partition_check_pause = 1s;  ///< Once damage was found.
inline constexpr Duration purge_age = 5s;              ///< Later deletes may still be on their way.
inline constexpr uint64_t purge_dead_min = 16;         ///< Of a partition, for a purge of its own.
inline constexpr uint64_t purge_dead_bytes_min = 64U << 10;  ///< The same in bytes.
inline constexpr Duration purge_sweep_interval = 24h;        ///< For what died unseen.
inline constexpr size_t clock_pairs_max = 32;                ///< A purge trims longer clocks.
inline constexpr size_t purge_keys_max = 8'192;              ///< Of a partition at a time.
inline constexpr Duration map_wait_max = 1s;
inline constexpr Duration judgement_wait_max = 3s;    ///< For the voters' word on a start.
inline constexpr Duration repair_request_time = 30s;  ///< Of requests that carry no time left.

// Watches.
inline constexpr size_t watched_keys_max = 1'000;  ///< Of one watcher that names its keys.
inline constexpr size_t watchers_max = 1'024;      ///< Of a coordinator.
inline constexpr size_t watchers_bytes_max = 16u << 20;
inline constexpr size_t waiting_polls_max = 4'096;  ///< Of a kv-node.
inline constexpr size_t waiting_polls_bytes_max = 8u << 20;
inline constexpr size_t change_ring_keys = 65'536;
inline constexpr size_t change_ring_bytes = 4u << 20;
inline constexpr Duration change_ring_idle_time = 60s;  ///< Without a poll; then it is off.
inline constexpr Duration watch_wait_max = 10s;

// The storage engine.
inline constexpr size_t engine_key_bytes_max = 8u << 10;     ///< With the replica's prefix.
inline constexpr size_t engine_value_bytes_max = 72u << 20;  ///< Values and their history.
inline constexpr size_t engine_batch_bytes_max = 96u << 20;
inline constexpr size_t log_unsynced_bytes_max = 1u << 20;  ///< Then written, though nobody waits.
/// Then writers are answered busy; an eighth of the memory budget, if that is less.
inline constexpr size_t log_forming_bytes_max = 32u << 20;
/// At such a part of it writers begin to be slowed.
inline constexpr size_t log_forming_soft_share = 4;
/// Of log_unsynced_bytes_max each. After so many, fresh segments are not written through.
inline constexpr uint64_t log_groups_without_sync = 8;
inline constexpr size_t log_spare_segments_max = 16;
inline constexpr size_t log_spare_segments_idle = 0;  ///< When nothing is written.
inline constexpr Duration tidy_interval = 50ms;       ///< Between two things tidied.
inline constexpr Duration flush_after_damage = 10s;   ///< Of the log, unless it is noted before.
inline constexpr size_t memtables_waiting_max = 4;    ///< Then writers are answered busy.
inline constexpr size_t level0_tables_max = 24;       ///< The same.
inline constexpr size_t level0_tables_unmerged_max = 96;  ///< While no merge finds room.
/// Flushes that only help merges which find no room, until one does.
inline constexpr size_t flushes_for_merges_max = 4;
/// From here on writers are slowed (storage/engines/write_pace.h); slowest at the bounds above.
inline constexpr size_t memtables_waiting_soft = 2;
inline constexpr size_t level0_tables_soft = 8;
/// What the levels below 0 may have over their targets, in multiples of level 1's.
inline constexpr uint64_t level_excess_soft = 8, level_excess_hard = 64;
inline constexpr Duration write_delay_max = 10ms;        ///< Of one write.
inline constexpr uint64_t write_rate_first = 16u << 20;  ///< A second, until flushes tell.
inline constexpr uint64_t write_rate_min = 1u << 20;     ///< However slow the disk is.
inline constexpr size_t paced_writes_max = 16'384;       ///< Of a kv-node, that wait for room.
inline constexpr size_t open_tables_max = 500;
inline constexpr size_t ring_reads_max = 256;             ///< At a time; threads take the others.
inline constexpr size_t ring_read_bytes_max = 65u << 10;  ///< Of one; threads take larger ones.
inline constexpr uint64_t node_memory_bytes_min = 64u << 20;
inline constexpr uint64_t node_memory_bytes_max = uint64_t{1} << 50;  ///< No machine has more.
inline constexpr Duration disk_full_retry_interval = 1s;
inline constexpr uint64_t disk_reserve_bytes = 16u << 20;  ///< Of a kv-node's disk, for deletes.
/// What could not be written to a kv-node's metadata is tried again. Each try may hold the file for
/// as long as it waits for a program that reads it, and flushes wait behind it.
inline constexpr Duration metadata_retry_interval = 3s;
/// A merge that found no room is begun again only where there is as much as its inputs take; after
/// so long, at first and at most, all the same: what comes of it may be less.
inline constexpr Duration merge_asks_for_room_first = 15s, merge_asks_for_room_max = 60s;

// Waits.
inline constexpr Duration request_timeout_max = 3600s;
inline constexpr Duration watch_interval = 100ms;
/// A coordinator gives up on a replica that is silent for so long (coordinator.patience).
inline constexpr Duration patience_default = 1s, patience_min = 100ms, patience_max = 60s;
/// A daemon that pauses for less than the default patience is not reported as down.
inline constexpr Duration watch_lost_after = patience_default + 2 * watch_interval;
inline constexpr Duration heartbeat_interval = 250ms;
/// A daemon uses its host's clock while that is this close to the cluster's time.
inline constexpr Duration clock_tolerance = 250ms;
/// After its start, a member waits so long at most for the clocks of the others.
inline constexpr Duration cluster_time_wait_max = 2s;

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
