// The storage engine's interface: ordered keys and opaque values, atomic batches in one sequence.
//
// Threading: every call is made on the loop's thread and none waits for anything but a file
// operation; what takes longer runs on the environment's executor and completes on the loop.
// A batch is visible to reads as soon as apply() returns, and durable when the listener says so:
// callers acknowledge only then.
//
// `open_lsm_engine` has commit log, memtables and SSTables. Tests have a second one, a map behind
// the same log (tests/kit).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/environment.h"
#include "libkv/base/result.h"
#include "libkv/meta/meta_store.h"
#include "libkv/storage/durability.h"
#include "libkv/storage/engine_iterator.h"
#include "libkv/storage/engine_options.h"
#include "libkv/storage/engine_snapshot.h"
#include "libkv/storage/engine_stats.h"
#include "libkv/storage/flush_rows.h"
#include "libkv/storage/key_range.h"
#include "libkv/storage/lookup.h"
#include "libkv/storage/recovery_report.h"
#include "libkv/storage/sequence.h"
#include "libkv/storage/write_batch.h"

namespace kv {

class TableIngest;

class Engine {
 public:
  virtual ~Engine() = default;

  /// Applies the batch; returns the sequence of its last operation. Visible at once.
  /// Errors: `busy` (stalled: flushes are behind; try again at room_at()), `no_space`,
  /// `unavailable` (somebody holds the manifest, which is tried again each second; or the engine is
  /// closed), `io` (after a failed sync every later call fails until restart), `invalid` (limits).
  virtual Result<Sequence> apply(const WriteBatch& batch, Durability durability) = 0;

  /// Removes every key of the range as of now, in a time that does not grow with their number:
  /// one operation, with the sequence that is returned. Snapshots and iterators from before still
  /// see them. What lay there leaves the disk in the background. Errors: those of apply(). A range
  /// that can hold no key is nothing to do.
  virtual Result<Sequence> drop_range(const KeyRange& range, Durability durability) = 0;

  /// Begins a table of keys in the range (table_ingest.h). Errors: `busy` (a drop of the
  /// range is still being carried out; try again), `invalid` (this engine has no tables), and those
  /// of apply().
  virtual Result<std::shared_ptr<TableIngest>> begin_ingest(const KeyRange& /*range*/) {
    return fail(ErrorKind::invalid, "this engine has no tables");
  }
  /// Adds the finished table atomically. Unless it fails at once, it calls `done` later, at the
  /// moment when the table is durable and becomes visible. Errors: `busy` (try again), `conflict`,
  /// `no_space`, `io`.
  virtual Status commit_ingest(const std::shared_ptr<TableIngest>& /*ingest*/,
                               std::function<void(const Status&)> /*done*/) {
    return fail(ErrorKind::invalid, "this engine has no tables");
  }

  /// When the next batch should come, so that writers are slowed before they are refused
  /// (write_pace.h). Not in the future: now. Instant::max(): apply() would say `busy` until the
  /// listener of on_room() is called. apply() does not insist on the former.
  virtual Instant room_at() { return Instant::min(); }
  /// Called on the loop when there is room again, or a reason to refuse whoever waits for it;
  /// perhaps nobody does. Perhaps within end_turn(), behind which its writes leave as well.
  virtual void on_room(std::function<void()> /*listener*/) {}
  /// When on_tick() is due; Instant::max(): by nothing that is known now. Asked after each turn.
  virtual Instant next_wake() const { return Instant::max(); }
  /// What is done by the clock: syncs that are due, another try where there was no room, the end of
  /// a compaction's rest, and tidying. Afterwards next_wake() > now.
  virtual void on_tick(Instant /*now*/) {}

  /// Every sequence up to this one is durable.
  virtual Sequence durable_sequence() const = 0;
  /// Called on the loop when the durable sequence has risen, or with the error that ended writing.
  virtual void on_durable(std::function<void(Result<Sequence>)> listener) = 0;
  /// Asks for a sync of everything applied so far, whatever its durability.
  virtual void sync() = 0;
  /// What is applied between the two leaves for the log as one group. Without them, every batch
  /// leaves as soon as the log is free. begin_turn() may be repeated.
  virtual void begin_turn() = 0;
  virtual void end_turn() = 0;

  /// The answer if no disk is needed, else nothing: use get().
  virtual std::optional<Result<Lookup>> get_if_cached(BytesView key) = 0;
  /// Completes on the loop, never before returning. corrupt: a block of this key's fails.
  virtual void get(BytesView key, std::function<void(Result<Lookup>)> done) = 0;

  /// The range as of now, forward or backward. Later writes do not show. The engine must outlive
  /// it.
  virtual std::unique_ptr<EngineIterator> iterate(const KeyRange& range, bool reverse = false) = 0;

  /// Everything as of now.
  virtual std::shared_ptr<const EngineSnapshot> snapshot() = 0;
  /// From now on flushes write these rows, too. An engine without tables never asks for them.
  virtual void on_flush(FlushHooks /*hooks*/) {}

  /// From now on so much of the memory budget is not to be had: the block cache does without it.
  virtual void withhold_memory(uint64_t /*bytes*/) {}
  /// Until the next call, the block cache admits blocks only while that takes less than `bytes`
  /// more from the system.
  virtual void limit_cache_growth(uint64_t /*bytes*/) {}
  /// Gives the system, in the background, what is kept of memory that nobody uses: by the engine,
  /// and by the process's allocator.
  virtual void trim_memory() {}
  /// Drops the tables' blocks from the block cache and the page cache, so that the next reads see
  /// what the disk holds. Blocking; on any thread.
  virtual void empty_cache() {}

  /// `wants`: values are refused for want of room on the disk. As long as they are, deleted and
  /// replaced values leave it at once, though that rewrites much for little.
  virtual void want_room(bool /*wants*/) {}
  /// True if no new log segment fits on the disk, so that writes use up the reserved ones.
  virtual bool uses_reserved_segments() const { return false; }
  /// Tells how many bytes of keys and values are live, which the engine cannot know without reading
  /// them. All else that it holds is garbage, and on_tick() reclaims it once there is much
  /// (engines/reclaimer.h). Call it now and then.
  virtual void note_live_bytes(uint64_t /*bytes*/) {}
  /// Flushes the log, and reclaims the garbage unless there is very little. EngineStats tells when
  /// that has ended.
  virtual void reclaim_now() {}

  virtual EngineStats stats() const = 0;
  virtual const RecoveryReport& recovery() const = 0;

  /// Syncs, leaves the clean flag, and refuses everything afterwards. Waits for running work; gets
  /// that have not begun are answered `unavailable`.
  virtual Status close() = 0;
};

/// Opens or creates the data directory and recovers what the log holds.
/// REQUIRES: the caller holds the directory's lock; `environment` and `meta` outlive the engine.
/// Errors: corrupt, format, io, no_space.
Result<std::unique_ptr<Engine>> open_lsm_engine(Environment& environment, MetaStore& meta,
                                                const std::string& directory,
                                                const EngineOptions& options);

}  // namespace kv
