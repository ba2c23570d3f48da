// What the engine does when nothing has been written for a while, so that what lies
// idle takes little room and is quick to read and to open:
//
//     the log    is flushed, if that gives whole segments back, frees much, or if rows wait for a
//                flush (flush_rows.h); spares are removed
//     level 0    is merged down, if that does not rewrite much for little
//     removals   sink to where they can be dropped, where a table has many of them
//     versions   that are much shorter than those below sink to them, as deleted records are
//     memory     that is kept for log records goes back to the system
//
// One step at a time, and none while other work runs. A write ends it, unless the disk is full:
// then it goes on beside them, and less is worth a merge. It starts sooner when merges fit again
// after a lack of room.
//
// A trickle of writes, such as those of a health check, does not keep the log and the memory from
// being tidied. Garbage in the tables is then left to reclaimer.h. Lives on the loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "libkv/storage/engine_options.h"
#include "libkv/storage/engines/compactor.h"
#include "libkv/storage/engines/read_view.h"
#include "libkv/storage/log/commit_log.h"

namespace kv {

class Tidier {
 public:
  struct EngineHooks {
    std::function<bool()> is_flushing;
    std::function<bool()> is_resting;  ///< Its jobs wait for room or for the manifest.
    std::function<bool()> is_flush_due;
    std::function<void()> flush;
    std::function<uint64_t()> written_bytes;  ///< Since the engine was opened.
  };

  /// All that is passed by reference must outlive it. `view` always points to the newest view.
  Tidier(Clock& clock, const EngineOptions& options, const std::shared_ptr<const ReadView>& view,
         CommitLog& log, Compactor& compactor, EngineHooks engine)
      : clock_(clock),
        options_(options),
        view_(view),
        log_(log),
        compactor_(compactor),
        engine_(std::move(engine)) {}

  void start();
  void on_tick(Instant now);
  Instant next_wake() const;
  void want_room(bool wants);  ///< As in Engine.

  bool wants_room() const { return wants_room_; }
  MergeGain gain_wanted() const;
  bool is_tidying_pending() const { return tidy_at_ || tidied_at_ != log_.last_sequence(); }

 private:
  void tidy_beside_trickle(Instant now);
  void tidy_on_tick(Instant now);
  bool tidy_one_thing();
  bool merges_fit_again() const { return lacked_room_at_ && compactor_.lack_of_room() == nullptr; }

  Clock& clock_;
  const EngineOptions& options_;
  const std::shared_ptr<const ReadView>& view_;
  CommitLog& log_;
  Compactor& compactor_;
  const EngineHooks engine_;
  bool wants_room_ = false;         // Values are refused until there is more.
  Sequence tidied_at_ = 0;          // What had been written when last looked.
  std::optional<Instant> tidy_at_;  // Absent: all is tidy.
  /// The time of the last tick, if a merge lacked room then.
  std::optional<Instant> lacked_room_at_;
  Instant trickle_checked_at_{};
  uint64_t written_at_check_ = 0;
};

}  // namespace kv
