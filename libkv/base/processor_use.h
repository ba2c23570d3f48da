// Tells whether a thread is short of processor time.
#pragma once

#include "libkv/base/time.h"

namespace kv {

/// The totals since a thread's start.
struct ProcessorUse {
  Duration running{};
  Duration waiting{};  ///< It was ready to run, but others ran, or its control group was throttled.
};

/// Returns those of the process's main thread, or zeros if the kernel does not report them.
ProcessorUse processor_use();

/// Returns true if the thread has run for nearly all of the time between two readings, or has
/// waited for far longer than it ran. Threads that merely share a few cores wait about as long as
/// they run.
inline bool is_saturated(const ProcessorUse& before, const ProcessorUse& after, Duration time) {
  const Duration running = after.running - before.running;
  const Duration waiting = after.waiting - before.waiting;
  return running >= time - time / 8 || (waiting >= 4 * running && waiting >= time / 5);
}

}  // namespace kv
