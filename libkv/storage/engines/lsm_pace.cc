// The engine on disk: who may write when (write_pace.h), and where writers meet the wall.
#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/storage/background_limits.h"
#include "libkv/storage/engine_limits.h"
#include "libkv/storage/engines/lsm_engine.h"

namespace kv {

/// Why no batch can be taken until background work completes; null: one can.
const char* LsmEngine::wall() const {
  if (log_.is_full()) return "the commit log is behind";
  if (may_pass_walls()) return nullptr;
  // Where merges find no room, waiting for them makes none: deletes do.
  const size_t tables_max = compactor_.lack_of_room() != nullptr
                                ? limits::level0_tables_unmerged_max
                                : limits::level0_tables_max;
  if (view_->version->level(0).size() >= tables_max)
    return compactor_.is_running() ? "compaction is behind" : "compaction is stopped by bad tables";
  if (view_->active->memory_bytes() >= options_.memtable_bytes && !may_rotate())
    return "flushes are behind";
  return nullptr;
}

/// What a damaged log comes to must be noted before anything is flushed: it waits for no flush, nor
/// for a compaction. A memtable's worth is taken so.
bool LsmEngine::may_pass_walls() const {
  return flush_at_ && view_->active->memory_bytes() < 2 * options_.memtable_bytes;
}

/// One may always wait for its flush, however little memory there is: it is what makes room.
bool LsmEngine::may_rotate() const {
  const size_t waiting = view_->waiting.size();
  if (waiting == 0) return true;
  if (waiting >= limits::memtables_waiting_max) return false;
  const MemoryBudget& budget = *cache_->budget();
  const uint64_t used = budget.used(MemoryHolder::memtables);
  return used + options_.memtable_bytes <= budget.memtables_max() ||
         KV_PLANTED(memtables_beyond_budget);
}

void LsmEngine::retry_if_due() {
  if (!resting_ && compactor_.next_wake() == Instant::max()) return;
  const Instant now = environment_.clock.now();
  const bool rested = resting_ && now - resting_since_ >= limits::disk_full_retry_interval;
  const bool compacts = compactor_.end_pause(now);
  if (rested) resting_.reset();
  if (compacts) flush_if_merges_lack_room();
  if (rested || compacts) start_work();
}

Instant LsmEngine::next_wake() const {
  if (closed_) return Instant::max();
  Instant at = std::min(log_.next_wake(), compactor_.next_wake());
  if (resting_) at = std::min(at, resting_since_ + limits::disk_full_retry_interval);
  at = std::min(at, remover_.next_wake());
  if (flush_at_) at = std::min(at, *flush_at_);
  return std::min(at, tidier_.next_wake());
}

void LsmEngine::on_tick(Instant now) {
  if (closed_) return;
  log_.on_tick(now);
  flush_if_log_lacks_room();
  remove_obsolete_files();  // Whoever held them last may have let go since the last job.
  retry_if_due();
  compactor_.on_tick(now);
  if (flush_at_ && now >= *flush_at_) release_held_flush();
  if (!flush_at_) reclaimer_.on_tick(now);
  tidier_.on_tick(now);
}

Status LsmEngine::make_room() {
  retry_if_due();
  if (const char* why = wall()) return refuse(why);
  return make_memtable_room();
}

Status LsmEngine::refuse(const char* why) {
  if (resting_) return why_nothing_is_taken(*resting_);
  const Error* lack_of_room = compactor_.lack_of_room();
  if (lack_of_room != nullptr && compactor_.is_paused() && !flush_running_)
    return fail(*lack_of_room);
  begin_stall();
  return fail(ErrorKind::busy, why);
}

Status LsmEngine::make_memtable_room() {
  if (view_->active->memory_bytes() >= options_.memtable_bytes) {
    if (may_rotate()) {
      rotate_memtable();
      start_work();
    } else if (!may_pass_walls()) {
      return refuse("flushes are behind");
    }
  }
  end_stall();
  return {};
}

/// Nothing can be taken, and what is under way may change that. Where nothing is, apply() shall say
/// why.
bool LsmEngine::must_wait() const {
  if (closed_ || resting_ || !log_.is_sound() || wall() == nullptr) return false;
  return log_.is_full() || flush_running_ || ingestions_.blocks_flushes() ||
         compactor_.is_running();
}

Instant LsmEngine::room_at() {
  if (!must_wait()) return pace_.room_at();
  begin_stall();
  return Instant::max();
}

void LsmEngine::on_room(std::function<void()> listener) {
  room_listener_ = std::move(listener);
  log_.on_room([this] { room_made(); });
}

/// Or there is a reason to refuse whoever waits for it.
void LsmEngine::room_made() {
  if (closed_ || must_wait()) return;
  end_stall();
  if (room_listener_ && !KV_PLANTED(forget_who_waits_for_room)) room_listener_();
}

void LsmEngine::begin_stall() {
  if (stalled_since_) return;
  stalled_since_ = environment_.clock.now();
  ++counted_.stalls;
  compactor_.hurry();
  release_held_flush();
}

void LsmEngine::end_stall() {
  if (!stalled_since_) return;
  const auto waited = static_cast<uint64_t>((environment_.clock.now() - *stalled_since_).count());
  counted_.stall_nanoseconds += waited;
  counted_.stall_nanoseconds_max = std::max(counted_.stall_nanoseconds_max, waited);
  stalled_since_.reset();
}

/// A batch of so many bytes was taken.
void LsmEngine::pace(uint64_t bytes) {
  active_bytes_ += bytes;
  if (log_.forming_bytes() > log_bytes_soft_ || pace_.is_slowing()) note_debt();
  if (pace_.is_slowing()) pace_.note_written(bytes, environment_.clock.now());
}

void LsmEngine::note_debt() {
  WriteDebt debt;
  debt.level0_tables = view_->version->level(0).size();
  debt.waiting_bytes = view_->waiting.size() * options_.memtable_bytes;
  debt.log_bytes = log_.forming_bytes();
  debt.excess_bytes = excess_bytes_;
  pace_.note_debt(debt);
  if (pace_.compaction_debt() >= 1) compactor_.hurry();
}

/// An index that does not fit into memory costs a get more than a larger block does. So the blocks
/// of new tables grow until all indexes take about an eighth of the budget.
void LsmEngine::choose_block_size() {
  constexpr uint64_t kIndexEntryBytes = 48, kIndexShare = 8, kPageBytes = 4096;
  const uint64_t raw_bytes = view_->version->raw_bytes();
  const uint64_t wanted = raw_bytes / (options_.memory_bytes / kIndexShare / kIndexEntryBytes + 1);
  table_directory_->block_bytes_min = static_cast<uint32_t>(std::min<uint64_t>(
      wanted / kPageBytes * kPageBytes, kDefaultThresholds.table_large_value_bytes));
}

void LsmEngine::note_version() {
  choose_block_size();
  excess_bytes_ = compactor_.excess_bytes(*view_->version);
  note_debt();
}

/// The oldest memtable that waited is a table now.
void LsmEngine::note_flushed() {
  if (!filled_.empty() && filled_.size() > view_->waiting.size()) {
    // One that ended early says nothing of how fast it goes.
    if (filled_.front().bytes >= options_.memtable_bytes / 4)
      pace_.note_drained(filled_.front().bytes, filled_.front().at, environment_.clock.now());
    filled_.pop_front();
  }
  note_version();
}

}  // namespace kv
