#include "libkv/storage/engines/tidier.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/storage/background_limits.h"
#include "libkv/storage/engine_limits.h"

namespace kv {

void Tidier::tidy_beside_trickle(Instant now) {
  constexpr uint64_t kTrickleBytesMax = 64U << 10;
  if (now - trickle_checked_at_ < options_.idle_after) return;
  trickle_checked_at_ = now;
  const uint64_t total = engine_.written_bytes();
  const uint64_t written = total - std::exchange(written_at_check_, total);
  const bool is_trickle =
      written > 0 && written <= std::min(kTrickleBytesMax, options_.memtable_bytes / 256);
  if (!is_trickle || KV_PLANTED(never_tidy)) return;
  if (engine_.is_flushing() || engine_.is_resting() || !view_->waiting.empty() || !log_.is_sound())
    return;
  if (log_.segment_count() > 1) return engine_.flush();
  log_.remove_spares(1);  // The log would create the last one again at once.
  log_.free_buffers();
}

void Tidier::want_room(bool wants) {
  if (std::exchange(wants_room_, wants) == wants || !wants) return;
  tidy_at_ = clock_.now() + limits::tidy_interval;
}

void Tidier::tidy_on_tick(Instant now) {
  // Merges in parts move tables down, so the removals that made room stop above what they remove.
  if (merges_fit_again())
    tidy_at_ = std::min(tidy_at_.value_or(Instant::max()), now + limits::disk_full_retry_interval);
  lacked_room_at_ = compactor_.lack_of_room() != nullptr ? std::optional(now) : std::nullopt;
  if (tidied_at_ != log_.last_sequence()) {
    tidied_at_ = log_.last_sequence();
    if (!wants_room_) tidy_at_ = now + options_.idle_after;
    if (!tidy_at_) tidy_at_ = now + limits::disk_full_retry_interval;
  }
  if (!tidy_at_ || now < *tidy_at_) return;
  if (engine_.is_resting() || !log_.is_sound()) {
    tidy_at_ = now + (wants_room_ ? limits::disk_full_retry_interval : options_.idle_after);
  } else if (engine_.is_flushing() || compactor_.is_running() || tidy_one_thing()) {
    tidy_at_ = std::max(now + limits::tidy_interval, compactor_.paused_until());
  } else {
    tidy_at_.reset();
  }
}

MergeGain Tidier::gain_wanted() const {
  return wants_room_ || compactor_.lack_of_room() != nullptr ? MergeGain::little : MergeGain::much;
}

/// False: there is nothing left to do.
bool Tidier::tidy_one_thing() {
  if (KV_PLANTED(never_tidy)) return false;
  if (engine_.is_flush_due()) {
    engine_.flush();
    return true;
  }
  if (log_.remove_spares(limits::log_spare_segments_idle)) return true;
  if (compactor_.is_paused() || compactor_.start_idle(view_->version, gain_wanted())) return true;
  log_.free_buffers();
  return false;
}

void Tidier::start() {
  tidied_at_ = log_.last_sequence();
  trickle_checked_at_ = clock_.now();
  tidy_at_ = clock_.now() + options_.idle_after;
}

void Tidier::on_tick(Instant now) {
  tidy_beside_trickle(now);
  tidy_on_tick(now);
}

Instant Tidier::next_wake() const {
  if (merges_fit_again()) return *lacked_room_at_;
  // The first tick after a write sets the time.
  if (tidied_at_ != log_.last_sequence() && !wants_room_) return Instant::max();
  return tidy_at_.value_or(Instant::max());
}

}  // namespace kv
