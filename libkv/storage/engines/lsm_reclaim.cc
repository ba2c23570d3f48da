// The engine on disk: how removed values leave it while writes go on. A removal is small, so the
// sizes of levels say nothing of what it frees. Once removed values take a fifth of the tables:
//
//   flush the removals ─▶ merge level 0 ─▶ sink the tables that have many removals
//
// That rewrites about four bytes for each one that it frees.
#include "libkv/storage/engines/lsm_engine.h"

namespace kv {

namespace {

constexpr uint64_t kRemovedOneIn = 5;
/// Removals come in bursts, and one merge is to take a whole burst.
constexpr Duration kBurstPause = 500ms;

}  // namespace

void LsmEngine::note_removed(uint64_t bytes) {
  removed_bytes_ += bytes;
  removed_at_ = environment_.clock.now();
}

bool LsmEngine::is_reclaim_due(Instant now) const {
  const uint64_t enough =
      std::max(view_->version->bytes(), options_.memtable_bytes) / kRemovedOneIn;
  return removed_bytes_ >= (now - removed_at_ >= kBurstPause ? enough : 2 * enough);
}

/// Returns true if a reclaim is due once the present burst of removals has ended.
bool LsmEngine::will_reclaim() const {
  return is_reclaim_due(removed_at_ + kBurstPause);
}

void LsmEngine::reclaim_on_tick(Instant now) {
  if (removed_bytes_ == 0 && reclaim_ == Reclaim::none) return;
  const bool works = flush_running_ || !view_->waiting.empty() || compactor_.is_running();
  if (works || resting_ || compactor_.is_paused() || !log_.is_sound()) return;
  switch (reclaim_) {
    case Reclaim::none:
      if (!is_reclaim_due(now)) return;
      removed_bytes_ = 0;
      reclaim_ = Reclaim::level0;
      if (!view_->active->empty()) rotate_memtable();
      return start_work();
    case Reclaim::level0:
      reclaim_ = Reclaim::below;
      log_.remove_spares(1);  // The merge needs the room, for its output beside its input.
      return compactor_.start_level0(view_->version);
    case Reclaim::below:
      if (!compactor_.start_freeing(view_->version)) reclaim_ = Reclaim::none;
  }
}

}  // namespace kv
