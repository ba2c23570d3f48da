#include "libkv/storage/engines/tidier.h"

#include <algorithm>
#include <utility>

#include "libkv/base/limits.h"
#include "libkv/base/planted.h"

namespace kv {

namespace {

constexpr uint64_t kRemovedOneIn = 5;
/// Removals come in bursts, and one merge is to take a whole burst.
constexpr Duration kBurstPause = 500ms;

}  // namespace

void Tidier::note_removed(uint64_t bytes) {
  removed_bytes_ += bytes;
  removed_at_ = clock_.now();
}

bool Tidier::is_reclaim_due(Instant now) const {
  const uint64_t enough =
      std::max(view_->version->bytes(), options_.memtable_bytes) / kRemovedOneIn;
  return removed_bytes_ >= (now - removed_at_ >= kBurstPause ? enough : 2 * enough);
}

/// Returns true if a reclaim is due once the present burst of removals has ended.
bool Tidier::will_reclaim() const {
  return is_reclaim_due(removed_at_ + kBurstPause);
}

void Tidier::reclaim_on_tick(Instant now) {
  if (removed_bytes_ == 0 && reclaim_ == Reclaim::none) return;
  const bool works = engine_.is_flushing() || !view_->waiting.empty() || compactor_.is_running();
  if (works || engine_.is_resting() || compactor_.is_paused() || !log_.is_sound()) return;
  switch (reclaim_) {
    case Reclaim::none:
      if (!is_reclaim_due(now)) return;
      removed_bytes_ = 0;
      reclaim_ = Reclaim::level0;
      return engine_.flush();
    case Reclaim::level0:
      reclaim_ = Reclaim::below;
      log_.remove_spares(1);  // The merge needs the room, for its output beside its input.
      return compactor_.start_level0(view_->version);
    case Reclaim::below:
      if (!compactor_.start_freeing(view_->version)) reclaim_ = Reclaim::none;
  }
}

void Tidier::want_room(bool wants) {
  if (std::exchange(wants_room_, wants) == wants || !wants) return;
  tidy_at_ = clock_.now() + limits::tidy_interval;
}

void Tidier::tidy_on_tick(Instant now) {
  if (tidied_at_ != log_.last_sequence()) {
    tidied_at_ = log_.last_sequence();
    if (!wants_room_) tidy_at_ = now + options_.idle_after;
    if (!tidy_at_) tidy_at_ = now + limits::disk_full_retry_interval;
  }
  if (!tidy_at_ || now < *tidy_at_) return;
  if (engine_.is_resting() || !log_.is_sound()) {
    tidy_at_ = now + options_.idle_after;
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
  blocks_.clear();
  log_.free_buffers();
  return false;
}

void Tidier::start() {
  tidied_at_ = log_.last_sequence();
  tidy_at_ = clock_.now() + options_.idle_after;
}

void Tidier::on_tick(Instant now) {
  reclaim_on_tick(now);
  tidy_on_tick(now);
}

Instant Tidier::next_wake() const {
  // The first tick after a write sets the time.
  if (tidied_at_ != log_.last_sequence() && !wants_room_) return Instant::max();
  return tidy_at_.value_or(Instant::max());
}

}  // namespace kv
