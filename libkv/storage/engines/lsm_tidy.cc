// The engine on disk: what it does when nothing has been written for a while, so that what lies
// idle takes little room and is quick to read and to open:
//
//     the log    is flushed, if that gives whole segments back, frees much, or if rows wait for a
//                flush (flush_rows.h); spares are removed
//     level 0    is merged down, if that does not rewrite much for little
//     removals   sink to where they can be dropped, where a table has many of them
//     versions   that are much shorter than those below sink to them, as deleted records are
//     memory     that waits for the next memtable, or for log records, goes back to the system
//
// One step at a time, and none while other work runs. A write ends it, unless the disk is full:
// then it goes on beside them, and less is worth a merge.
#include <algorithm>

#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/storage/engines/lsm_engine.h"
#include "libkv/storage/levels/drop_plans.h"

namespace kv {

void LsmEngine::want_room(bool wants) {
  if (std::exchange(wants_room_, wants) == wants || !wants) return;
  tidy_at_ = environment_.clock.now() + limits::tidy_interval;
}

void LsmEngine::tidy_on_tick(Instant now) {
  if (tidied_at_ != log_.last_sequence()) {
    tidied_at_ = log_.last_sequence();
    if (!wants_room_) tidy_at_ = now + options_.idle_after;
    if (!tidy_at_) tidy_at_ = now + limits::disk_full_retry_interval;
  }
  if (!tidy_at_ || now < *tidy_at_) return;
  if (resting_ || !log_.is_sound()) {
    tidy_at_ = now + options_.idle_after;
  } else if (flush_running_ || compactor_.is_running() || tidy_one_thing()) {
    tidy_at_ = std::max(now + limits::tidy_interval, compactor_.paused_until());
  } else {
    tidy_at_.reset();
  }
}

MergeGain LsmEngine::gain_wanted() const {
  return wants_room_ || compactor_.lack_of_room() != nullptr ? MergeGain::little : MergeGain::much;
}

/// Returns true if merges can then free much of what is there.
bool LsmEngine::flush_frees_much() const {
  const Memtable& active = *view_->active;
  const Version& version = *view_->version;
  const auto masks_tables = [&version](const RangeDrop& drop) { return may_mask(version, drop); };
  return std::ranges::any_of(active.drops(), masks_tables) ||
         CompactionPicker::are_many(active.removals(), version) ||
         CompactionPicker::may_free({active_bytes_, active.entries()},
                                    {version.bytes(), version.entries()}, gain_wanted());
}

/// Returns true if one is worth it while nothing is written.
bool LsmEngine::is_flush_due() const {
  if (view_->active->empty()) return false;
  return log_.segment_count() > 1 || flush_frees_much() ||
         (flush_hooks_.are_wanted && flush_hooks_.are_wanted());
}

/// False: there is nothing left to do.
bool LsmEngine::tidy_one_thing() {
  if (KV_PLANTED(never_tidy)) return false;
  if (is_flush_due()) {
    rotate_memtable();
    start_work();
    return true;
  }
  if (log_.remove_spares(limits::log_spare_segments_idle)) return true;
  if (compactor_.is_paused() || compactor_.start_idle(view_->version, gain_wanted())) return true;
  blocks_->clear();
  log_.free_buffers();
  return false;
}

}  // namespace kv
