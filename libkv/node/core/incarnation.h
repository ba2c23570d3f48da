// The node's incarnation: a random number that changes whenever the node may have lost something
// that others have seen.
//
// A birth mark counts only under the incarnation it was set in (model/mint.h). So a new incarnation
// is drawn before the first mint after any start at which the log may have lost something that was
// exposed. Three things tell:
//   - the engine's recovery was not clean, or met corruption, or found an empty directory;
//   - the clean flag that the last stop left does not name the log's last sequence: one of the two
//     was restored or rolled back;
//   - the voters do not know this incarnation with a lower start number: a whole disk was rolled
//     back, which no file betrays. Until they have said, or a bounded wait is over, nothing mints.
//
// What outlives the process stands in four rows (formats/incarnation_rows.h).
//
//     kept ─▶ to be judged ── known ─▶ ready ── amnesia met ─▶ due ─▶ being drawn ─▶ ready
//                  └── unknown, or no word in time ───────────▶┘ ▲        │ failed
//                                                                └────────┘
//
// Lives on the loop's thread, which does not wait for the metadata's file: but for start(), rows to
// be written are handed out, and their writer tells how that ended.
#pragma once

#include <cstdint>
#include <functional>

#include "libkv/base/environment.h"
#include "libkv/base/result.h"
#include "libkv/base/time.h"
#include "libkv/meta/meta_store.h"
#include "libkv/storage/recovery_report.h"
#include "libkv/storage/sequence.h"

namespace kv {

class Incarnation {
 public:
  using Entropy = std::function<uint64_t()>;

  /// Raises the start number and takes the clean flag away, durably. A kept incarnation is ready
  /// when judged, or another one is due at `deadline`; a new one is ready at once.
  /// Errors: the metadata's.
  static Result<Incarnation> start(MetaStore& meta, const RecoveryReport& recovery, Entropy entropy,
                                   Instant deadline);

  uint64_t value() const { return value_; }
  uint64_t start_number() const { return start_number_; }

  /// Drawn since this start: the voters are to record it, not to judge it.
  bool is_new() const { return is_new_; }
  /// Whether the node may mint under it.
  bool is_ready() const { return state_ == State::ready; }
  /// Whether another one is to be drawn: begin_draw().
  bool is_due() const { return state_ == State::due; }

  /// The voters' word; it means something while that is awaited.
  void judge(bool known);
  /// No word in time counts as "not known".
  void on_time(Instant now);
  /// The node has met its own amnesia. False if another one is due already. REQUIRES: not stopped.
  bool on_amnesia();

  /// Draws another one, which counts once its row is written. REQUIRES: is_due().
  MetaTransaction begin_draw();
  /// It is, or it could not be: then one is due as before. True if the new one counts now.
  bool end_draw(bool is_written);

  /// Nothing is minted any more. The clean flag, or nothing: where another one was due, the next
  /// start must draw it. REQUIRES: all up to `last` is durable.
  MetaTransaction stop(Sequence last);

 private:
  enum class State { to_be_judged, ready, due, being_drawn, stopped };
  bool is_good() const { return state_ == State::to_be_judged || state_ == State::ready; }

  Incarnation(Entropy entropy, Instant deadline)
      : entropy_(std::move(entropy)), deadline_(deadline) {}

  Entropy entropy_;
  Instant deadline_;
  State state_ = State::to_be_judged;
  uint64_t value_ = 0;
  uint64_t drawn_ = 0;  // While its row is being written.
  uint64_t start_number_ = 0;

  bool is_new_ = false;
};

}  // namespace kv
