// Tells whether a thread is short of processor time.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "libkv/base/time.h"

namespace kv {

/// The totals since a thread's start.
struct ProcessorUse {
  Duration running{};
  Duration waiting{};  ///< It was ready to run, but others ran, or its control group was throttled.
  /// The periods in which its control group has run under a quota, and those in which it used that
  /// up.
  uint64_t periods = 0, throttled_periods = 0;
};

/// By the thread's id.
using ThreadUses = std::map<std::string, ProcessorUse>;

/// Returns those of the process's threads. They are zeros if the kernel does not report them.
/// Not thread-safe.
ThreadUses processor_use();

/// Returns true if the thread has run for nearly all of the time between two readings, if a quota
/// has mostly held it back, or if it has waited for far longer than it ran. Threads that merely
/// share a few cores wait up to five times as long as they run.
inline bool is_saturated(const ProcessorUse& before, const ProcessorUse& after, Duration time) {
  const Duration running = after.running - before.running;
  const Duration waiting = after.waiting - before.waiting;
  const bool is_throttled =
      after.periods > before.periods && after.throttled_periods >= before.throttled_periods &&
      2 * (after.throttled_periods - before.throttled_periods) >= after.periods - before.periods;
  return running >= time - time / 8 || (is_throttled && waiting >= time / 10) ||
         (waiting >= 8 * running && waiting >= time / 5);
}

/// Returns true if that holds for any thread. With many connections, libzmq's is the busiest.
inline bool is_saturated(const ThreadUses& before, const ThreadUses& after, Duration time) {
  for (const auto& [thread, use] : after) {
    const auto earlier = before.find(thread);
    if (is_saturated(earlier != before.end() ? earlier->second : ProcessorUse(), use, time))
      return true;
  }
  return false;
}

}  // namespace kv
