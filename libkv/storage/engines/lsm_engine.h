// The engine on disk: commit log → memtable → SSTables (engine.h says what it promises).
//
//   apply ──▶ commit log group ──▶ Lane::log_sync ──▶ on_durable
//     └─────▶ active memtable ─(full)─▶ waiting memtables ─▶ flush ─▶ level 0 ─▶ compaction ─▶ …
//                                                 Lane::background
// State changes on the loop only: jobs on lanes get what they need by shared_ptr, and their results
// are installed when they complete. Readers hold a ReadView and never wait for any of it.
//
//   lsm_open.cc        opening: the manifest, and what the log brings
//   lsm_engine.cc      all that has no file of its own: a write's way, flushes, compactions, drops
//   lsm_ingest.cc      tables that enter without the log
//   lsm_reads.cc       reads by key
//   lsm_pace.cc        who may write when
//
// Compactor, Tidier, Reclaimer, Ingestions and TableRemover own the state of the other background
// work.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "libkv/base/lane_tasks.h"
#include "libkv/storage/engine.h"
#include "libkv/storage/engines/block_reads.h"
#include "libkv/storage/engines/compactor.h"
#include "libkv/storage/engines/flush.h"
#include "libkv/storage/engines/ingestions.h"
#include "libkv/storage/engines/read_view.h"
#include "libkv/storage/engines/reclaimer.h"
#include "libkv/storage/engines/table_remover.h"
#include "libkv/storage/engines/tidier.h"
#include "libkv/storage/engines/write_pace.h"
#include "libkv/storage/levels/manifest.h"
#include "libkv/storage/log/commit_log.h"

namespace kv {

class LsmEngine final : public Engine {
 public:
  /// What recovery (lsm_open.cc) hands over.
  struct Parts {
    std::string directory;
    EngineOptions options;
    Manifest manifest;
    std::shared_ptr<TableCache> cache;
    std::shared_ptr<ObsoleteTables> obsolete;
    std::shared_ptr<TableDirectory> table_directory;
    std::shared_ptr<const ReadView> view;
    CommitLog::Options log;
    RecoveryReport report;
  };
  LsmEngine(Environment& environment, Parts parts);
  /// Prepares the log and starts what work is due. Once, before anything else.
  Status start(Sequence flushed);

  Result<Sequence> apply(const WriteBatch& batch, Durability durability) override;
  Instant room_at() override;
  void on_room(std::function<void()> listener) override;
  Instant next_wake() const override;
  void on_tick(Instant now) override;
  Result<Sequence> drop_range(const KeyRange& range, Durability durability) override;
  Result<std::shared_ptr<TableIngest>> begin_ingest(const KeyRange& range) override;
  Status commit_ingest(const std::shared_ptr<TableIngest>& ingest,
                       std::function<void(const Status&)> done) override;
  Sequence durable_sequence() const override { return log_.durable_sequence(); }
  void on_durable(std::function<void(Result<Sequence>)> listener) override {
    log_.on_durable(std::move(listener));
  }
  void sync() override { log_.sync(); }
  void begin_turn() override { log_.begin_turn(); }
  void end_turn() override { log_.end_turn(); }
  std::optional<Result<Lookup>> get_if_cached(BytesView key) override;
  void get(BytesView key, std::function<void(Result<Lookup>)> done) override;
  std::unique_ptr<EngineIterator> iterate(const KeyRange& range, bool reverse) override;
  std::shared_ptr<const EngineSnapshot> snapshot() override;
  void on_flush(FlushHooks hooks) override { flush_hooks_ = std::move(hooks); }
  void withhold_memory(uint64_t bytes) override;
  void limit_cache_growth(uint64_t bytes) override { cache_->limit_block_growth(bytes); }
  void trim_memory() override;
  void empty_cache() override;
  void want_room(bool wants) override {
    tidier_.want_room(wants);
    reclaimer_.want_room(wants);
  }
  bool uses_reserved_segments() const override { return log_.uses_reserved_segments(); }
  void note_live_bytes(uint64_t bytes) override { reclaimer_.note_live_bytes(bytes); }
  void reclaim_now() override { reclaimer_.reclaim_now(); }
  EngineStats stats() const override;
  const RecoveryReport& recovery() const override { return report_; }
  Status close() override;

 private:
  // lsm_reads.cc: keys whose blocks are not in memory.
  struct PendingGet;
  void tell_later(std::function<void(Result<Lookup>)> done, Result<Lookup> answer);
  bool await_piece(const std::shared_ptr<PendingGet>& pending);
  void go_on(const std::shared_ptr<PendingGet>& pending, const BlockReads::Outcome& read);
  static Result<Lookup> look_up_on_lane(const ReadView& view, TableCache& cache, BytesView key,
                                        Sequence at);
  void get_on_lane(const std::shared_ptr<PendingGet>& pending);

  // Flushes.
  void rotate_memtable();
  void start_flush();
  void flush_failed(std::shared_ptr<Flush> ended);
  void install_flush(Flush& flush);
  void flush_if_log_lacks_room();
  void flush_if_merges_lack_room();
  void release_held_flush();
  bool flush_frees_much() const;
  bool is_flush_due() const;

  // Compactions.
  void compaction_over(std::shared_ptr<Compaction> ended);
  void compaction_failed(std::shared_ptr<Compaction> ended);
  void install_compaction(const Compaction& ended);

  // lsm_pace.cc
  bool must_wait() const;
  Status make_room();
  bool may_pass_walls() const;
  bool may_rotate() const;
  Status make_memtable_room();
  Status refuse(const char* why);
  void retry_if_due();
  const char* wall() const;
  void begin_stall();
  void end_stall();
  void room_made();
  void pace(uint64_t bytes);
  void note_debt();
  void note_version();
  void choose_block_size();
  void note_flushed();

  // Drops of ranges.
  void install_flushed(std::shared_ptr<ReadView> next, const std::vector<RangeDrop>& drops);
  void install_compacted(std::shared_ptr<ReadView> next, const std::vector<Sequence>& obsolete);

  // The counters.
  void count_memory(EngineStats& stats) const;
  void report_pending_work(EngineStats& stats) const;
  Status takes_writes() const;

  void end_wait(const CompactionPace::Wait& wait, Instant now);
  void start_work();
  /// Tells of a job's failure. `is_final`: it ends writing.
  void job_failed(const char* job, const Error& error, bool is_final);
  /// Nothing has changed: there was no room, or the manifest was busy. It is tried again soon.
  void rest_if_undone(const Error& error);
  void remove_obsolete_files();
  static Error closed_error() { return {ErrorKind::unavailable, "the engine is closed"}; }

  Environment& environment_;
  const std::string directory_;
  const EngineOptions options_;
  Manifest manifest_;
  std::shared_ptr<TableCache> cache_;
  TableRemover remover_;
  std::shared_ptr<TableDirectory> table_directory_;
  std::shared_ptr<const ReadView> view_;
  CommitLog log_;
  const std::shared_ptr<std::atomic<Sequence>> durable_ =
      std::make_shared<std::atomic<Sequence>>(0);  // Of the log; for any thread.
  RecoveryReport report_;

  FlushHooks flush_hooks_;
  /// Before this one is flushed, the tables may lack values that flushes have left out.
  Sequence whole_from_ = 0;
  Instant sync_began_{};
  bool closed_ = false;
  bool flushes_active_soon_ = false;  // That frees dropped tables, or ends a report of damage.
  bool flush_running_ = false;
  bool flush_lacks_room_ = false;   // The last flush found the disk full.
  bool flush_helps_merge_ = false;  // A merge that lacks room waits for what it may remove.
  size_t flushes_for_merges_ = 0;   // Since one was made.
  /// The log is damaged, and a flush would let go of what tells of it: none before this, unless
  /// what the caller makes of it is synced, or somebody waits for a flush.
  std::optional<Instant> flush_at_;
  bool trimming_ = false;
  std::optional<Error> resting_;  // Why jobs rest: no room, or somebody reads the manifest.
  Instant resting_since_{};
  std::optional<ErrorKind> told_;  // Of the last job that failed; none once one did not.
  CompactionPace::Wait log_wait_;
  const uint64_t log_bytes_soft_;  // From here on a forming group is a debt.
  WritePace pace_;
  struct Filled {
    uint64_t bytes;
    Instant at;
  };
  std::deque<Filled> filled_;  // Of the waiting memtables, oldest first; not of recovered ones.
  uint64_t active_bytes_ = 0;  // Of keys and values that the active memtable took.
  uint64_t excess_bytes_ = 0;  // What the levels below 0 have over their targets.
  std::optional<Instant> stalled_since_;
  std::function<void()> room_listener_;
  EngineStats counted_;
  BlockReads block_reads_;
  Compactor compactor_;
  Tidier tidier_;
  Reclaimer reclaimer_;
  Ingestions ingestions_{tasks_, manifest_};
  LaneTasks tasks_;  // Last: nothing runs any more when the rest is destroyed.
};

}  // namespace kv
