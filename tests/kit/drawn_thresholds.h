// Lowers the thresholds of libkv/base/thresholds.h as a seed decides, so that small runs cross
// them. A quarter of the seeds keep the values of production, and a few worlds of the simulator
// always keep those on which their checks depend.
#pragma once

#include <array>
#include <cmath>
#include <string>
#include <string_view>
#include <utility>

#include "libkv/base/random.h"
#include "libkv/base/thresholds.h"

namespace kv {

/// The values that a threshold gets if it is lowered.
struct ThresholdRange {
  const char* name;
  size_t Thresholds::*field;
  size_t min, max;
};

#define KV_THRESHOLD(name, min, max)   \
  ThresholdRange {                     \
#name, &Thresholds::name, min, max \
  }
/// Add a new one at the end, so that pinned seeds keep their other values.
inline constexpr std::array kThresholdRanges = {
    KV_THRESHOLD(redis_decoded_bytes_min, 1, 2048),
    KV_THRESHOLD(redis_uncounted_write_bytes, 1, 512),
    KV_THRESHOLD(redis_batch_reply_bytes, 1, 4096),
    KV_THRESHOLD(redis_pipeline_bytes, 64, 8192),
    KV_THRESHOLD(redis_bulk_arguments, 1, 16),
    KV_THRESHOLD(redis_bulk_keys_at_once, 1, 4),
    KV_THRESHOLD(redis_transaction_keys, 6, 12),
    KV_THRESHOLD(redis_flush_part_keys, 1, 8),
    KV_THRESHOLD(redis_first_listed_keys, 1, 4),
    KV_THRESHOLD(redis_rank_insertions_max, 0, 2),
    KV_THRESHOLD(watch_gets_at_once, 1, 4),
    KV_THRESHOLD(watch_listed_keys, 1, 8),
    KV_THRESHOLD(watch_due_keys_max, 1, 16),
    KV_THRESHOLD(watch_remembered_keys, 1, 16),
    KV_THRESHOLD(changes_page_keys, 1, 8),
    KV_THRESHOLD(changes_page_bytes, 8, 128),
    KV_THRESHOLD(changes_reply_keys, 1, 16),
    KV_THRESHOLD(chase_few_keys, 1, 4),
    KV_THRESHOLD(chase_gets_at_once, 2, 8),
    KV_THRESHOLD(frame_bytes, 64, 4096),
    KV_THRESHOLD(packed_frame_bytes_min, 16, 256),
    KV_THRESHOLD(large_record_bytes, 64, 4096),
    KV_THRESHOLD(group_requests, 1, 4),
    KV_THRESHOLD(scan_page_bytes, 64, 4096),
    KV_THRESHOLD(scan_examined_keys, 1, 16),
    KV_THRESHOLD(lead_value_bytes_max, 1, 64),
    KV_THRESHOLD(leads_bytes_max, 256, 4096),
    KV_THRESHOLD(transaction_steps_at_once, 1, 3),
    KV_THRESHOLD(transaction_read_bytes, 256, 4096),
    KV_THRESHOLD(snapshot_passes, 1, 2),
    KV_THRESHOLD(reused_batch_bytes_max, 1, 256),
    KV_THRESHOLD(paced_writes_at_once, 1, 4),
    KV_THRESHOLD(recent_promises, 1, 8),
    KV_THRESHOLD(dropped_puts, 8, 512),
    KV_THRESHOLD(untaken_bytes, 16, 2048),
    KV_THRESHOLD(small_answer_bytes, 1, 64),
    KV_THRESHOLD(sampled_intents, 1, 4),
    KV_THRESHOLD(walk_slice_keys, 1, 16),
    KV_THRESHOLD(scan_read_bytes, 64, 8192),
    KV_THRESHOLD(fetch_bytes, 256, 8192),
    KV_THRESHOLD(hint_page_keys, 1, 4),
    KV_THRESHOLD(promoted_hints, 1, 4),
    KV_THRESHOLD(purge_page_keys, 1, 8),
    KV_THRESHOLD(removal_page_keys, 1, 4),
    KV_THRESHOLD(copied_table_bytes, 256, 8192),
    KV_THRESHOLD(leaves_worth_a_flush, 1, 32),
    KV_THRESHOLD(log_shared_record_bytes, 1, 512),
    KV_THRESHOLD(log_direct_group_bytes, 1, 2048),
    KV_THRESHOLD(log_old_segments_max, 1, 4),
    KV_THRESHOLD(purge_passed_min, 1, 4),
    KV_THRESHOLD(arena_shared_bytes_max, 16, 512),
    KV_THRESHOLD(table_large_value_bytes, 256, 2048),
    KV_THRESHOLD(table_write_bytes, 64, 4096),
    KV_THRESHOLD(table_section_keys, 1, 32),
    KV_THRESHOLD(table_loop_read_bytes, 64, 2048),
    KV_THRESHOLD(cache_large_block_bytes, 64, 2048),
    KV_THRESHOLD(compression_trial_blocks, 1, 4),
    KV_THRESHOLD(redis_unread_reply_bytes, 1, 1024),
    KV_THRESHOLD(client_early_requests, 1, 4),
    KV_THRESHOLD(refused_puts, 16, 512),
    KV_THRESHOLD(client_batch_requests, 0, 2),
    KV_THRESHOLD(client_spread_requests, 1, 16),
    KV_THRESHOLD(requests_per_report, 0, 2),
    KV_THRESHOLD(compared_answers_min, 1, 4),
    KV_THRESHOLD(redis_reading_run_min, 1, 2),
    KV_THRESHOLD(redis_writing_run_min, 1, 3),
    KV_THRESHOLD(redis_long_run, 1, 4),
    KV_THRESHOLD(redis_run_bytes, 100, 4000),
};
#undef KV_THRESHOLD
static_assert(kThresholdRanges.size() * sizeof(size_t) == sizeof(Thresholds),
              "each threshold needs a range");

/// A quarter of the seeds keep all values of production. The others lower few, half or most.
/// Thresholds whose names begin with `favoured` are lowered in most seeds.
inline Thresholds draw_thresholds(uint64_t seed, const char* favoured = nullptr) {
  Random random(seed ^ 0x7e5401d);
  const double share = std::array{0.0, 0.2, 0.5, 0.8}.at(random.below(4));
  Thresholds drawn = kDefaultThresholds;
  for (const ThresholdRange& range : kThresholdRanges) {
    // Each order of magnitude is as likely as the others.
    const auto low = static_cast<double>(range.min + 1), high = static_cast<double>(range.max + 2);
    const auto value = static_cast<size_t>(low * std::pow(high / low, random.unit())) - 1;
    const bool is_favoured =
        favoured != nullptr && std::string_view(range.name).starts_with(favoured);
    if (random.chance(is_favoured ? 0.75 : share)) drawn.*range.field = value;
  }
  return drawn;
}

/// Sets the thresholds for its lifetime.
class ScopedThresholds {
 public:
  explicit ScopedThresholds(const Thresholds& values)
      : before_(std::exchange(thresholds, values)) {}
  ~ScopedThresholds() { thresholds = before_; }
  ScopedThresholds(const ScopedThresholds&) = delete;
  ScopedThresholds& operator=(const ScopedThresholds&) = delete;

 private:
  const Thresholds before_;
};

/// Returns the lowered thresholds as words of the form `name=value`, each after a space.
inline std::string lowered_thresholds() {
  std::string text;
  for (const ThresholdRange& range : kThresholdRanges)
    if (thresholds.*range.field != kDefaultThresholds.*range.field)
      text += std::string(" ") + range.name + "=" + std::to_string(thresholds.*range.field);
  return text;
}

}  // namespace kv
