// Logs the refusals and the weaker guarantees that an application may not notice, each with its
// cure. Some libraries hide errors, or report them as a miss or a busy lock. Each kind is logged at
// once, and then at most once a minute. Not thread-safe.
#pragma once

#include <array>

#include "libkv/base/log.h"
#include "libkv/gateway/redis/shared_state.h"

namespace kv::redis {

class HiddenErrorLog {
 public:
  /// Both must outlive it.
  HiddenErrorLog(const SharedState& shared, Log& log) : shared_(shared), log_(log) {}

  /// Logs what the counters have gained.
  void log_new(Instant now);

 private:
  class Throttle {
   public:
    /// Returns the gain of the counter since the last line, or 0 if no line is due.
    uint64_t take(uint64_t counter, Instant now);

   private:
    uint64_t logged_ = 0;
    Instant next_{};
  };

  const SharedState& shared_;
  Log& log_;
  std::array<Throttle, kLimits.size()> limits_;
  Throttle misconfigured_, too_large_;
};

}  // namespace kv::redis
