// Compactions, one at a time: which comes next, its steps and the rests between them
// (compaction_pace.h), and how soon there is another after one that failed.
//
//   start(version) ─▶ plan ─▶ step (Lane::background) ─▶ rest ─▶ step ─▶ … ─▶ over(result)
//
// Lives on the loop's thread. Everything handed in must outlive it, `tasks` its calls alone.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "libkv/base/lane_tasks.h"
#include "libkv/storage/engines/compaction_pace.h"
#include "libkv/storage/engines/compaction_rate.h"
#include "libkv/storage/levels/compaction.h"
#include "libkv/storage/levels/compaction_picker.h"

namespace kv {

class Compactor {
 public:
  using VersionPtr = std::shared_ptr<const Version>;
  struct Hooks {
    /// What compactions owe, as a share of the bound from which writers are slowed.
    std::function<double()> debt;
    /// What clients have written since the engine was opened.
    std::function<uint64_t()> user_bytes;
    /// One is over, whatever became of it: the caller's to install, and to end where its files may
    /// be removed.
    std::function<void(std::shared_ptr<Compaction>)> over;
  };
  /// `manifest` is copied for each compaction as it is then.
  Compactor(Environment& environment, LaneTasks& tasks, const CompactionOptions& options,
            std::shared_ptr<TableCache> cache, std::shared_ptr<TableDirectory> directory,
            const Manifest& manifest, Hooks hooks);
  Compactor(const Compactor&) = delete;
  Compactor& operator=(const Compactor&) = delete;

  /// Begins what the version needs, if anything, unless one runs or has just failed.
  void start(const VersionPtr& version);
  /// The same for what is worth merging when nothing is written. Returns false if nothing is, or
  /// if that merge has already run out of space.
  bool start_idle(const VersionPtr& version, MergeGain wanted);
  /// From now on, and whenever nothing more urgent is due, merges all tables that have a sequence
  /// up to `through` into the deepest level, which leaves none of their garbage. A merge needs room
  /// for its output beside its input. So if the disk is full, each table is first pruned on its
  /// own.
  /// One that an admin has asked for does not wait for the tables that a move may still bring.
  void begin_sweep(Sequence through, bool disk_is_full, bool is_asked);
  bool is_sweeping() const { return sweep_.has_value(); }
  /// Returns why the last sweep has left garbage, or an empty string, and forgets it.
  std::string take_sweep_failure() { return std::exchange(sweep_failure_, {}); }
  bool is_running() const { return compaction_ != nullptr; }
  /// The next step comes now, if it waits for the end of a rest.
  void hurry();
  bool is_resting() const { return step_at_.has_value(); }
  /// True if the running compaction may add a table to the last level where that has none.
  bool writes_last_level() const { return is_running() && reaches_last_level(compaction_->plan()); }
  /// While it is locked, no such compaction begins.
  void lock_last_level(bool is_locked) { is_last_level_locked_ = is_locked; }
  void expect_ingestions() {
    ingestions_end_ = environment_.clock.now() + options_.ingestion_pause;
  }
  /// Takes no further step. What the one under way has written is removed when its step is over.
  void stop();

  /// None begins before: there was no room just now, or an input could not be read.
  bool is_paused() const { return paused_until_.has_value(); }
  Instant paused_until() const { return paused_until_.value_or(Instant::min()); }
  /// True: a pause has ended with this.
  bool end_pause(Instant now);
  /// Why the last one did not fit on the disk; null: it did.
  const Error* lack_of_room() const { return no_room_ ? &no_room_->error : nullptr; }

  /// Returns true if the next one asks for room before it writes, as the last one found none.
  bool asks_for_room() const { return no_room_ && environment_.clock.now() < no_room_->asks_until; }
  /// The next one does not ask: what it merges may have become smaller.
  void stop_asking();

  /// When on_tick() is due.
  Instant next_wake() const;
  void on_tick(Instant now);

  /// Without what the drops mask, damaged tables may now be readable, and a merge may now fit.
  void on_drops() {
    picker_.try_unreadable_again();
    stop_asking();
  }
  /// What the levels below 0 hold over their targets.
  uint64_t excess_bytes(const Version& version) const { return picker_.excess_bytes(version); }
  /// Is to hear of all waits for the disk.
  CompactionPace& pace() { return pace_; }
  const CompactionPace& pace() const { return pace_; }

 private:
  struct Sweep {
    Sequence through = 0;
    bool lacks_room = false, is_asked = false;
    std::optional<std::vector<uint64_t>> to_prune = {};  // The last one comes first.
    std::vector<uint64_t> did_not_fit = {};              // Tried again if `has_pruned` since.
    size_t failures_in_a_row = 0;
    bool has_pruned = false, is_turn_of_merge = false;
  };
  /// REQUIRES: is_sweeping().
  bool is_pruning() const {
    return sweep_->to_prune &&
           (!sweep_->to_prune->empty() || (sweep_->has_pruned && !sweep_->did_not_fit.empty()));
  }
  std::optional<CompactionPlan> choose_sweep(const Version& version);
  std::optional<CompactionPlan> choose(const Version& version);
  std::optional<CompactionPlan> choose_due(const Version& version);
  std::optional<CompactionPlan> choose_prune(const Version& version);
  void begin(CompactionPlan plan, const VersionPtr& version);
  static bool reaches_last_level(const CompactionPlan& plan) {
    return plan.level + 1 == kLastLevel;
  }
  bool expects_ingestions() const { return environment_.clock.now() < ingestions_end_; }
  bool must_wait(const CompactionPlan& plan) const {
    return reaches_last_level(plan) && expects_ingestions();
  }
  void step();
  void stepped();
  bool rests();
  void note_success(const Compaction& ended);
  void note_failure(const Compaction& ended);
  void note_sweep_without_room(const Compaction& ended);
  void note_no_room(const Error& error, const Compaction& ended);

  Environment& environment_;
  LaneTasks& tasks_;
  const CompactionOptions options_;
  const std::shared_ptr<TableCache> cache_;
  const std::shared_ptr<TableDirectory> directory_;
  const Manifest& manifest_;
  const Hooks hooks_;

  CompactionPicker picker_;
  std::optional<Sweep> sweep_;
  std::string sweep_failure_;
  std::weak_ptr<const Version> settled_;  // Of which there is nothing to compact.
  std::shared_ptr<Compaction> compaction_;
  CompactionPace pace_;
  CompactionRate rate_;
  uint64_t bytes_before_step_ = 0;
  std::optional<Instant> step_at_;  // The next step, until when it rests.
  bool stopped_ = false;
  bool merges_in_parts_ = false;  // From a merge that did not fit until none is due.
  bool is_last_level_locked_ = false;
  Instant ingestions_end_ = environment_.clock.now() + options_.ingestion_pause;
  bool awaits_end_of_ingestions_ = false;

  struct NoRoom {
    Error error;        // As the last one said.
    Duration asks_for;  // So long the next ones ask for room before they write; then one tries.
    Instant asks_until;
    bool is_misled;   // It was told that there is room, and there was none.
    bool tries_part;  // The next merge is a small one, although it does not ask for room.
    /// The first input of the merge that ran out of space while it wrote.
    std::optional<uint64_t> failed_table = {};
  };
  std::optional<NoRoom> no_room_;
  std::optional<Instant> paused_until_;
  Duration pause_{};  // The last one; longer each time it fails again.
};

}  // namespace kv
