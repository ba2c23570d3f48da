// Removes garbage from the disk while writes go on: values that were replaced, removed or dropped.
//
// A removal is small, so the sizes of the levels say nothing of what merging them would free. The
// engine's user knows how many bytes are live, and the rest is garbage. Once that is a fifth of
// all:
//
//   flush the memtable ─▶ merge every table into the deepest level (Compactor::begin_sweep)
//
// That rewrites about four bytes for each one that it frees, and takes at most a fifth of the time,
// unless half of all is garbage. On a full disk, much less garbage is worth a sweep.
//
// Lives on the loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "libkv/storage/engine_options.h"
#include "libkv/storage/engine_stats.h"
#include "libkv/storage/engines/compactor.h"
#include "libkv/storage/engines/read_view.h"
#include "libkv/storage/log/commit_log.h"

namespace kv {

class Reclaimer {
 public:
  struct EngineHooks {
    /// Rotates the active memtable, unless it is empty.
    std::function<void()> rotate;
    std::function<void()> start_work;
    /// Returns the bytes of all keys and values that were written since the engine was opened.
    std::function<uint64_t()> written_bytes;
  };

  /// All that is passed by reference must outlive it. `view` always points to the newest view.
  Reclaimer(const EngineOptions& options, const std::shared_ptr<const ReadView>& view,
            CommitLog& log, Compactor& compactor, EngineHooks engine)
      : options_(options),
        view_(view),
        log_(log),
        compactor_(compactor),
        engine_(std::move(engine)) {}

  // These are as in Engine.
  void note_live_bytes(uint64_t bytes);
  void reclaim_now() { is_asked_ = true; }
  void want_room(bool wants);

  /// Call it several times a second.
  void on_tick(Instant now);
  /// Returns true if a reclaim runs, or will without a further write.
  bool is_pending() const { return phase_ != Phase::none || is_asked_ || is_worth_it(); }
  void report(EngineStats* stats) const;

 private:
  enum class Phase : uint8_t { none, flushing, sweeping };
  uint64_t raw_bytes() const;
  uint64_t garbage() const;
  bool is_short_of_room() const { return wants_room_ || compactor_.lack_of_room() != nullptr; }
  bool has_garbage(uint64_t one_in, uint64_t least) const;
  bool is_worth_it() const;
  bool is_due(Instant now);
  void begin(Instant now);
  void end(Instant now);

  const EngineOptions& options_;
  const std::shared_ptr<const ReadView>& view_;
  CommitLog& log_;
  Compactor& compactor_;
  const EngineHooks engine_;

  std::optional<uint64_t> live_bytes_;
  uint64_t written_at_note_ = 0;  // Later writes count as live.
  /// The garbage that the last sweep has left, because of damage, a full disk or a wrong estimate.
  uint64_t stuck_bytes_ = 0;
  Instant stuck_until_{};

  Phase phase_ = Phase::none;
  bool wants_room_ = false, is_asked_ = false, runs_as_asked_ = false, sweeps_ = false;
  std::optional<Instant> worth_since_;
  Sequence through_ = 0;
  uint64_t live_at_begin_ = 0, written_at_begin_ = 0;
  Instant began_{}, ended_{};
  uint64_t reclaims_ = 0;
  std::string failure_;  // Of the last one.
};

}  // namespace kv
