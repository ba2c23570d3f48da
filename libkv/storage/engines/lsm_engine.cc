#include "libkv/storage/engines/lsm_engine.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/process_memory.h"
#include "libkv/base/thresholds.h"
#include "libkv/storage/background_limits.h"
#include "libkv/storage/batch_limits.h"
#include "libkv/storage/engines/failed_iterator.h"
#include "libkv/storage/engines/view_iterator.h"
#include "libkv/storage/levels/drop_plans.h"
#include "libkv/storage/memory/block_pool.h"

namespace kv {

namespace {

/// Only tests have smaller ones, which want many tables of little data.
constexpr uint64_t kSmallMemtableBytes = 1u << 20;
/// The number of reserved segments that stay for deletes when a drop takes the others' space.
constexpr size_t kReservedSegmentsKept = 8;

CompactionOptions compaction_options(const EngineOptions& options) {
  CompactionOptions result;
  result.level1_bytes = options.memtable_bytes * 4;
  result.group_prefix_bytes = options.group_prefix_bytes;
  result.ingestion_pause = 12 * options.idle_after;
  // Small tables cost files and, each, a place among those that are open.
  const uint64_t least = options.memtable_bytes < kSmallMemtableBytes ? 1u << 10 : 2u << 20;
  result.file_bytes_max =
      std::clamp<uint64_t>(options.memtable_bytes / 4, least, uint64_t{16} << 20);
  result.step_bytes = std::max<uint64_t>(result.file_bytes_max / 16, uint64_t{64} << 10);
  return result;
}

WriteDebtBounds debt_bounds(const EngineOptions& options, uint64_t memory) {
  const uint64_t memtable = options.memtable_bytes;
  // The wall of memory may come before that of numbers (may_rotate()).
  const uint64_t waiting_max = std::max(memtable, std::min(limits::memtables_waiting_max * memtable,
                                                           memory - std::min(memory, memtable)));
  const uint64_t level1 = compaction_options(options).level1_bytes;
  const uint64_t log_max = log_forming_bytes_max(options);
  return {.soft = {.level0_tables = limits::level0_tables_soft,
                   .waiting_bytes =
                       std::min(limits::memtables_waiting_soft * memtable, waiting_max / 2),
                   .log_bytes = log_max / limits::log_forming_soft_share,
                   .excess_bytes = limits::level_excess_soft * level1},
          .hard = {.level0_tables = limits::level0_tables_max,
                   .waiting_bytes = waiting_max,
                   .log_bytes = log_max,
                   .excess_bytes = limits::level_excess_hard * level1}};
}

}  // namespace

LsmEngine::LsmEngine(Environment& environment, Parts parts)
    : environment_(environment),
      directory_(parts.directory),
      options_(parts.options),
      manifest_(parts.manifest),
      cache_(std::move(parts.cache)),
      remover_(environment.clock, tasks_, cache_, std::move(parts.obsolete)),
      table_directory_(std::move(parts.table_directory)),
      view_(std::move(parts.view)),
      log_(environment, std::move(parts.log)),
      report_(std::move(parts.report)),
      log_bytes_soft_(log_forming_bytes_max(options_) / limits::log_forming_soft_share),
      pace_(debt_bounds(options_, cache_->budget()->memtables_max())),
      block_reads_(tasks_),
      compactor_(environment, tasks_, compaction_options(options_), cache_, table_directory_,
                 manifest_,
                 {.debt = [this] { return pace_.compaction_debt(); },
                  .user_bytes = [this] { return counted_.bytes_written_user; },
                  .over = [this](auto ended) { compaction_over(std::move(ended)); }}),
      tidier_(environment.clock, options_, view_, log_, compactor_,
              {.is_flushing = [this] { return flush_running_; },
               .is_resting = [this] { return resting_.has_value(); },
               .is_flush_due = [this] { return is_flush_due(); },
               .flush =
                   [this] {
                     if (!view_->active->empty()) rotate_memtable();
                     start_work();
                   },
               .written_bytes = [this] { return counted_.bytes_written_user; }}),
      reclaimer_(options_, view_, log_, compactor_,
                 {.rotate =
                      [this] {
                        if (!view_->active->empty()) rotate_memtable();
                      },
                  .start_work = [this] { start_work(); },
                  .written_bytes = [this] { return counted_.bytes_written_user; }}),
      tasks_(environment.executor) {}

Status LsmEngine::start(Sequence flushed) {
  durable_->store(log_.durable_sequence());
  manifest_.note_durable(durable_);
  log_.on_syncs(
      [this] {
        sync_began_ = environment_.clock.now();
        log_wait_ = compactor_.pace().begin_wait(sync_began_);
      },
      [this, recovered = log_.durable_sequence()] {
        const Instant now = environment_.clock.now();
        counted_.sync_nanoseconds += static_cast<uint64_t>((now - sync_began_).count());
        counted_.sync_times.add(now - sync_began_);
        end_wait(log_wait_, now);
        const bool is_first_write = durable_->exchange(log_.durable_sequence()) <= recovered &&
                                    log_.durable_sequence() > recovered;
        if (!is_first_write || report_.corruption.empty() || closed_) return;
        // The caller has recorded the damage. Each start would report it until that is flushed.
        flushes_active_soon_ |= !view_->active->empty();
        flush_at_.reset();
        start_work();
      });
  log_.release(flushed);
  KV_TRY(log_.prepare());
  // Each start begins a new log segment. Many starts with few writes between would pile segments
  // up; a flush lets them go. Damage is not flushed away before the caller could act on it.
  if (log_.segment_count() > thresholds.log_old_segments_max && report_.corruption.empty() &&
      !view_->active->empty())
    rotate_memtable();
  if (!report_.corruption.empty() && !KV_PLANTED(flush_damage_away))
    flush_at_ = environment_.clock.now() + limits::flush_after_damage;
  note_version();
  whole_from_ = log_.last_sequence();  // The life before may have left something out.
  tidier_.start();
  start_work();
  return {};
}

Result<Sequence> LsmEngine::apply(const WriteBatch& batch, Durability durability) {
  if (closed_) return fail(closed_error());
  if (batch.empty()) return log_.last_sequence();
  if (!KV_PLANTED(take_what_is_too_large)) KV_TRY(check_limits(batch));
  if (const Status ready = log_.ready(batch.encoded().size()); !ready) {
    if (ready.error().kind == ErrorKind::busy) begin_stall();
    return fail(ready.error());
  }
  KV_TRY(make_room());
  Sequence sequence = log_.last_sequence();
  const Sequence last = log_.append(batch, durability);
  Memtable& active = *view_->active;
  const auto add = [&](const WriteBatch::Operation& operation) {
    active.add({operation.key, ++sequence, operation.is_put ? EntryKind::value : EntryKind::removal,
                operation.value});
    if (!operation.is_put) ingestions_.note_removal(operation.key);
  };
  WriteBatch::for_each(batch.encoded(), std::cref(add));  // A reference needs no allocation.
  cache_->balance();
  counted_.bytes_written_user += batch.user_bytes();
  pace(batch.payload_bytes());
  return last;
}

std::unique_ptr<EngineIterator> LsmEngine::iterate(const KeyRange& range, bool reverse) {
  if (closed_) return std::make_unique<FailedIterator>(closed_error());
  return iterate_view(view_, *cache_, range, log_.last_sequence(), reverse);
}

std::shared_ptr<const EngineSnapshot> LsmEngine::snapshot() {
  return make_snapshot(view_, cache_, log_.last_sequence());
}

void LsmEngine::end_wait(const CompactionPace::Wait& wait, Instant now) {
  compactor_.pace().end_wait(wait, now);
  ++counted_.waits;
  counted_.wait_nanoseconds += static_cast<uint64_t>((now - wait.began).count());
}

void LsmEngine::start_work() {
  cache_->balance();
  remove_obsolete_files();
  if (closed_) return;
  if (resting_ || !log_.write_status()) return;
  start_flush();
  if (!flush_helps_merge_) compactor_.start(view_->version);
}

void LsmEngine::job_failed(const char* job, const Error& error, bool is_final) {
  // What is tried again each second is told once.
  const bool is_told = std::exchange(told_, error.kind) == error.kind;
  if (!is_told || is_final || error.kind == ErrorKind::corrupt)
    environment_.log.error("storage_job_failed", {{"job", job}, {"what", error.what}});
  if (error.kind == ErrorKind::corrupt) ++counted_.damaged_in_jobs;
  if (is_final) log_.fail_with(error);
}

void LsmEngine::rest_if_undone(const Error& error) {
  if (!Manifest::is_undone(error)) return;
  resting_ = error;
  resting_since_ = environment_.clock.now();
}

void LsmEngine::remove_obsolete_files() {
  remover_.remove_due(closed_ || tidier_.wants_room() || resting_ || !log_.is_sound() ||
                      compactor_.lack_of_room() != nullptr);
}

Status LsmEngine::close() {
  if (closed_) return {};
  closed_ = true;
  compactor_.stop();
  if (!KV_PLANTED(close_behind_gets)) cache_->give_up_gets();
  tasks_.finish_all();
  const Status drained = log_.drain();
  remove_obsolete_files();
  tasks_.finish_all();
  KV_TRY(drained);
  return manifest_.set_clean(log_.last_sequence());
}

// The engine on disk: how a memtable becomes tables of level 0.

void LsmEngine::rotate_memtable() {
  if (flush_hooks_.rows)
    view_->active->set_flush_rows(flush_hooks_.rows(view_->active->last_sequence()));
  auto next = std::make_shared<ReadView>(*view_);
  next->waiting.insert(next->waiting.begin(), next->active);
  next->active = std::make_shared<Memtable>(cache_->budget(), options_.memtable_bytes);
  flushes_active_soon_ = false;
  if (!KV_PLANTED(record_across_flush)) log_.end_record();
  if (KV_PLANTED(release_log_early)) log_.release(log_.last_sequence());
  view_ = std::move(next);
  filled_.push_back({std::exchange(active_bytes_, 0), environment_.clock.now()});
  note_debt();
}

void LsmEngine::start_flush() {
  if (flush_running_ || flush_at_ || ingestions_.blocks_flushes()) return;
  if (view_->waiting.empty() && flushes_active_soon_) rotate_memtable();
  if (view_->waiting.empty()) return;
  flush_running_ = true;
  auto flush = std::make_shared<Flush>(view_->waiting.back(), view_->version, table_directory_,
                                       manifest_, environment_.entropy());
  if (flush_lacks_room_) {
    auto newer = view_->waiting;
    newer.back() = view_->active;
    whole_from_ = log_.durable_sequence();
    flush->leave_out_overwritten(std::move(newer), whole_from_);
  }
  if (flush->flushed() < whole_from_ && !KV_PLANTED(whole_without_values)) flush->lacks_values();
  tasks_.run(
      Lane::background, [flush] { flush->run(); },
      [this, flush]() mutable {
        flush_running_ = false;
        flush->status() ? install_flush(*flush) : flush_failed(std::move(flush));
      });
}

void LsmEngine::flush_failed(std::shared_ptr<Flush> ended) {
  const Error error = ended->status().error();
  flush_lacks_room_ = error.kind == ErrorKind::no_space;
  flush_helps_merge_ = false;
  job_failed("flush", error, !Manifest::is_undone(error));
  // What it wrote goes with it, which takes a file system its time.
  tasks_.run(
      Lane::background, [ended = std::move(ended)] {}, [] {});
  // Where the log has more spares than the one that it would make again at once, it has room.
  if (error.kind == ErrorKind::no_space && log_.remove_spares(1)) return start_work();
  // The space of a dropped range returns only after a flush, which needs a little space itself.
  const auto has_drops = [](const auto& memtable) { return !memtable->drops().empty(); };
  if (flush_lacks_room_ &&
      (has_drops(view_->active) || std::ranges::any_of(view_->waiting, has_drops)))
    log_.remove_reserved_segments(kReservedSegmentsKept);
  rest_if_undone(error);
  room_made();
}

void LsmEngine::install_flush(Flush& flush) {
  told_.reset();
  flush_lacks_room_ = false;
  auto next = std::make_shared<ReadView>(*view_);
  next->waiting.pop_back();
  std::vector<TablePtr> added;
  for (const TableInfo& info : flush.tables()) {
    added.push_back(remover_.new_table(info));
    counted_.bytes_written_flush += info.file_bytes;
  }
  next->version = view_->version->changed(added, {});
  next->flushed = flush.flushed();
  install_flushed(std::move(next), flush.drops());
  // Giving a memtable's memory back takes milliseconds, which are not the loop's.
  tasks_.run(
      Lane::background, [memtable = flush.take_memtable()] {}, [this] { room_made(); });
  note_flushed();
  log_.release(flush.flushed());
  ++counted_.flushes;
  if (std::exchange(flush_helps_merge_, false)) compactor_.stop_asking();
  start_work();
  room_made();
}

/// Where the disk has no room for the log's next segment, those that a flush lets go of are some.
void LsmEngine::flush_if_log_lacks_room() {
  const Status& room = log_.space_status();
  if (room || room.error().kind != ErrorKind::no_space || !log_.write_status() || resting_) return;
  if (!view_->waiting.empty() || view_->active->empty() || log_.segment_count() <= 1) return;
  rotate_memtable();
  start_work();
}

/// A merge drops only what tables say is removed or replaced. Each such flush makes one table more
/// that waits for merges. So there are few, unless one may free much.
void LsmEngine::flush_if_merges_lack_room() {
  const Memtable& active = *view_->active;
  if (compactor_.lack_of_room() == nullptr || active.empty() || !view_->waiting.empty()) return;
  const bool may_help =
      !compactor_.asks_for_room() && flushes_for_merges_ < limits::flushes_for_merges_max;
  if (!may_help && !flush_frees_much()) return;
  ++flushes_for_merges_;
  flush_helps_merge_ = true;
  rotate_memtable();
}

/// Returns true if merges can then free much of what is there.
bool LsmEngine::flush_frees_much() const {
  const Memtable& active = *view_->active;
  const Version& version = *view_->version;
  const auto masks_tables = [&version](const RangeDrop& drop) { return may_mask(version, drop); };
  return std::ranges::any_of(active.drops(), masks_tables) ||
         CompactionPicker::are_many(active.removals(), version) ||
         CompactionPicker::may_free({active_bytes_, active.entries()},
                                    {version.bytes(), version.entries()}, tidier_.gain_wanted());
}

/// Returns true if one is worth it while nothing is written.
bool LsmEngine::is_flush_due() const {
  if (view_->active->empty()) return false;
  return log_.segment_count() > 1 || flush_frees_much() ||
         (flush_hooks_.are_wanted && flush_hooks_.are_wanted());
}

void LsmEngine::release_held_flush() {
  if (!flush_at_ || closed_) return;
  flush_at_.reset();
  start_work();
}

// The engine on disk: what comes of a compaction (compactor.h).

void LsmEngine::compaction_over(std::shared_ptr<Compaction> ended) {
  if (!ended->status()) return compaction_failed(std::move(ended));
  install_compaction(*ended);
  ended.reset();  // With it go the tables that it has replaced.
  start_work();
  room_made();
}

void LsmEngine::compaction_failed(std::shared_ptr<Compaction> ended) {
  const Error& error = ended->status().error();
  if (!ended->plan().is_of_sweep || !ended->asked_in_vain())
    job_failed("compaction", error, ended->is_in_doubt());
  if (error.kind != ErrorKind::no_space) {
    rest_if_undone(error);
  } else if (!ended->asked_in_vain() && !view_->version->drops().empty()) {
    // A dropped range that shares a table returns its space only once the rest is rewritten.
    log_.remove_reserved_segments(kReservedSegmentsKept);
  }
  // What it wrote goes with it, which takes a file system its time.
  tasks_.run(
      Lane::background, [ended = std::move(ended)] {}, [] {});
  start_work();
  room_made();
}

void LsmEngine::install_compaction(const Compaction& ended) {
  told_.reset();
  flushes_for_merges_ = 0;
  const std::vector<TablePtr> removed = ended.plan().inputs();
  std::vector<TablePtr> added;
  if (ended.is_move()) {
    for (size_t i = 0; i < removed.size(); ++i)
      added.push_back(std::make_shared<TableFile>(ended.added()[i], *removed[i]));
  } else {
    for (const TableInfo& info : ended.added()) added.push_back(remover_.new_table(info));
    remover_.retire(removed);
  }
  auto next = std::make_shared<ReadView>(*view_);
  next->version = view_->version->changed(added, removed);
  install_compacted(std::move(next), ended.drops_removed());
  note_version();
  ++counted_.compactions;
  counted_.bytes_written_compaction += ended.written_bytes();
}

// The LSM engine's part of dropped ranges: into the log, the active memtable and the view.

namespace {

/// Whether a table is of no use any more because of it.
bool frees_tables(const Version& version, const RangeDrop& drop) {
  const auto masks = RangeDrops::with(nullptr, drop);
  return version.any_in(drop.range, [&](const TablePtr& table) {
    const TableInfo& info = table->info();
    return masks->masks_all(info.first_key, info.last_key, info.sequence_max);
  });
}

}  // namespace

Result<Sequence> LsmEngine::drop_range(const KeyRange& range, Durability durability) {
  if (closed_) return fail(closed_error());
  if (is_empty(range)) return log_.last_sequence();
  KV_TRY(check_limits(range));
  KV_TRY(log_.ready());
  // It may be what frees a tree that bad tables have stopped.
  retry_if_due();
  KV_TRY(make_memtable_room());
  const RangeDrop drop{range, log_.append_drop(range, durability)};
  view_->active->add_drop(drop);
  ingestions_.note_drop(range);
  auto next = std::make_shared<ReadView>(*view_);
  next->drops = RangeDrops::with(view_->drops, drop);
  view_ = std::move(next);
  flushes_active_soon_ = flushes_active_soon_ || frees_tables(*view_->version, drop);
  start_work();
  return drop.sequence;
}

/// The oldest waiting memtable, with its drops, is part of the version now, or needs not be.
void LsmEngine::install_flushed(std::shared_ptr<ReadView> next,
                                const std::vector<RangeDrop>& drops) {
  if (!view_->waiting.back()->drops().empty()) {
    std::vector<RangeDrop> all = next->version->drops();
    all.insert(all.end(), drops.begin(), drops.end());
    next->version = next->version->with_drops(std::move(all));
    next->drops = merge_drops(*next);
    compactor_.on_drops();
  }
  view_ = std::move(next);
}

/// `obsolete`: drops that the manifest does not name any more.
void LsmEngine::install_compacted(std::shared_ptr<ReadView> next,
                                  const std::vector<Sequence>& obsolete) {
  if (!obsolete.empty()) {
    std::vector<RangeDrop> drops = next->version->drops();
    std::erase_if(drops, [&](const RangeDrop& drop) {
      return std::binary_search(obsolete.begin(), obsolete.end(), drop.sequence);
    });
    next->version = next->version->with_drops(std::move(drops));
    next->drops = merge_drops(*next);
  }
  view_ = std::move(next);
}

// Giving memory back.

void LsmEngine::withhold_memory(uint64_t bytes) {
  cache_->budget()->withhold(bytes);
  cache_->balance();
}

void LsmEngine::empty_cache() {
  cache_->drop_blocks();
}

/// Not behind a flush or a merge: they are what memory is short by.
void LsmEngine::trim_memory() {
  if (closed_ || std::exchange(trimming_, true)) return;
  tasks_.run(
      Lane::read,
      [] {
        BlockPool::instance().trim();
        kv::trim_memory();
      },
      [this] { trimming_ = false; });
}

// The LSM engine's counters, and what is measured when they are asked for.

EngineStats LsmEngine::stats() const {
  EngineStats stats = counted_;
  stats.compaction_rests = compactor_.is_resting();
  stats.compaction_share = compactor_.pace().share();
  stats.compaction_rest_nanoseconds = static_cast<uint64_t>(compactor_.pace().rested().count());
  const ReadCounters& reads = cache_->counters();
  stats.gets = reads.gets;
  stats.memtable_hits = reads.memtable_hits;
  stats.cache_hits = reads.cache_hits;
  stats.cache_misses = reads.cache_misses;
  stats.bloom_checks = reads.bloom_checks;
  stats.bloom_negatives = reads.bloom_negatives;
  stats.bloom_false_positives = reads.bloom_false_positives;
  stats.tables_opened = reads.tables_opened;
  stats.sections_read = reads.sections_read;
  stats.disk_reads = reads.disk_reads;
  stats.disk_reads_of_gets = reads.disk_reads_of_gets;
  stats.disk_read_bytes = reads.disk_read_bytes;
  for (size_t level = 0; level < kLevels; ++level) {
    LevelStats counted;
    counted.tables = view_->version->level(level).size();
    counted.bytes = view_->version->level_bytes(level);
    stats.disk_bytes += counted.bytes;
    stats.sstables += counted.tables;
    stats.by_level.push_back(counted);
    if (counted.tables > 0) stats.levels = level + 1;
  }
  stats.by_level.resize(stats.levels);
  count_memory(stats);
  report_pending_work(stats);
  stats.memtable_bytes = view_->active->memory_bytes();
  for (const auto& memtable : view_->waiting) stats.memtable_bytes += memtable->memory_bytes();
  stats.range_drops = view_->version->drops().size();
  stats.log_bytes = log_.log_bytes();
  stats.disk_bytes += stats.log_bytes;
  stats.bytes_written_log = log_.written_bytes();
  stats.syncs = log_.syncs();
  stats.groups = log_.groups();
  const WritePace::Delays& delays = pace_.delays();
  stats.delays = delays.count;
  stats.delay_nanoseconds = static_cast<uint64_t>(delays.total.count());
  stats.delay_nanoseconds_max = static_cast<uint64_t>(delays.longest.count());
  const Status takes = takes_writes();
  stats.refusing = takes ? "" : takes.error().what;
  stats.lacks_space = !takes && takes.error().kind == ErrorKind::no_space;
  stats.merges_lack_room = compactor_.lack_of_room() != nullptr &&
                           view_->version->level(0).size() >= limits::level0_tables_max;
  stats.damaged_at_open = report_.corruption.size();
  stats.write_rate = static_cast<uint64_t>(pace_.rate().value_or(0));
  return stats;
}

void LsmEngine::report_pending_work(EngineStats& stats) const {
  stats.flush_pending = flush_running_ || !view_->waiting.empty() || flushes_active_soon_;
  stats.compaction_pending =
      compactor_.is_running() || compactor_.is_paused() || reclaimer_.is_pending();
  stats.removal_pending = remover_.is_pending();
  reclaimer_.report(&stats);
  stats.tidying_pending = tidier_.is_tidying_pending();
}

/// Who only waits for a flush or a compaction is not refused.
Status LsmEngine::takes_writes() const {
  KV_TRY(log_.space_status());
  const char* why = log_.is_full() ? nullptr : wall();
  if (why == nullptr || flush_running_ || compactor_.is_running()) return {};
  if (resting_) return fail(*resting_);
  const Error* lack_of_room = compactor_.lack_of_room();
  return fail(lack_of_room != nullptr ? *lack_of_room : Error{ErrorKind::busy, why});
}

void LsmEngine::count_memory(EngineStats& stats) const {
  const MemoryBudget& budget = *cache_->budget();
  stats.memory_bytes = budget.bytes();
  stats.memory_withheld = budget.withheld();
  stats.memory_memtables = budget.used(MemoryHolder::memtables);
  stats.memory_filters = budget.used(MemoryHolder::filters);
  stats.memory_indexes = budget.used(MemoryHolder::indexes);
  stats.memory_cache = cache_->block_cache_bytes();
  stats.tables_open = cache_->open_tables();
}

}  // namespace kv
