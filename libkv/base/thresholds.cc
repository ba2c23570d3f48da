#include "libkv/base/thresholds.h"

#include <cstdint>

#include "libkv/base/limits.h"

namespace kv {

constexpr Thresholds kDefaultThresholds = {
    // kv-redis.
    .redis_decoded_bytes_min = 16U << 10,
    .redis_uncounted_write_bytes = 4096,
    .redis_batch_reply_bytes = 4U << 20,
    .redis_pipeline_bytes = 8U << 20,
    .redis_unread_reply_bytes = 1U << 20,
    .redis_bulk_arguments = 1024,
    .redis_bulk_keys_at_once = 256,
    .redis_reading_run_min = 3,
    .redis_writing_run_min = 4,
    .redis_long_run = 64,
    .redis_run_bytes = 128U << 10,
    .redis_transaction_keys = limits::transaction_keys_max,
    .redis_flush_part_keys = 500,
    .redis_first_listed_keys = 1000,
    .redis_rank_insertions_max = 1000,

    // Watches and backups.
    .watch_gets_at_once = 32,
    .watch_listed_keys = 1000,
    .watch_due_keys_max = 4000,
    .watch_remembered_keys = 200'000,
    .changes_page_keys = 1000,
    .changes_page_bytes = 64U << 10,
    .changes_reply_keys = 4000,
    .chase_few_keys = 500,
    .chase_gets_at_once = 128,

    // The choice of members.
    .client_batch_requests = 8,
    .client_spread_requests = 128,
    .requests_per_report = 16,
    .compared_answers_min = 16,

    // Frames.
    .client_early_requests = 32,
    .frame_bytes = limits::frame_bytes_target,
    .packed_frame_bytes_min = 512,

    // kv-coordinator.
    .large_record_bytes = 2U << 20,
    .group_requests = 64,
    .scan_page_bytes = limits::scan_page_bytes_max,
    .scan_examined_keys = 10 * limits::scan_page_records_default,
    .lead_value_bytes_max = 4096,
    .leads_bytes_max = 16U << 20,
    .transaction_steps_at_once = 128,
    .transaction_read_bytes = SIZE_MAX,
    .snapshot_passes = 3,

    // kv-node.
    .reused_batch_bytes_max = 16U << 10,
    .paced_writes_at_once = 256,
    .recent_promises = 20'000,
    .dropped_puts = 196'608,
    .refused_puts = 65'536,
    .untaken_bytes = 8U << 20,
    .small_answer_bytes = 16U << 10,
    .sampled_intents = limits::repair_keys_per_page,
    .walk_slice_keys = 1024,
    .scan_read_bytes = 16U << 20,
    .fetch_bytes = limits::fetch_bytes_max,
    .hint_page_keys = limits::repair_keys_per_page,
    .promoted_hints = 64,
    .purge_page_keys = limits::purge_keys_max,
    .purge_passed_min = 256,
    .removal_page_keys = 256,
    .copied_table_bytes = 32U << 20,
    .leaves_worth_a_flush = 65'536,

    // The engine.
    .log_shared_record_bytes = 4U << 10,
    .log_direct_group_bytes = 256U << 10,
    .log_old_segments_max = 16,
    .arena_shared_bytes_max = 16U << 10,
    .table_large_value_bytes = 16U << 10,
    .table_write_bytes = 256U << 10,
    .table_section_keys = 8192,
    .table_loop_read_bytes = limits::ring_read_bytes_max,
    .cache_large_block_bytes = 64U << 10,
    .compression_trial_blocks = 32,
};

constinit Thresholds thresholds = kDefaultThresholds;

}  // namespace kv
