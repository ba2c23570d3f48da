// The log of a daemon: one line for each event on stderr, `TIME LEVEL event key=value …`. Each line
// is written whole, so that the lines of several daemons do not mix.
//
// A thread of its own does the writing, so a reader that hangs never stops the daemon. Lines that
// do not fit into the queue, or cannot be written, are dropped. Once the output works again, the
// event `log_lines_dropped` says how many. Thread-safe.
#pragma once

#include <memory>
#include <string_view>
#include <thread>

#include <unistd.h>

#include "libkv/base/log.h"

namespace kv {

class StderrLog final : public Log {
 public:
  static constexpr size_t kQueuedBytesMax = size_t{1} << 20;

  explicit StderrLog(int descriptor = STDERR_FILENO);
  /// Flushes the log. If that fails, the thread is left behind.
  ~StderrLog() override;
  void write(LogLevel level, std::string_view line) override;
  LogHealth health() const override;
  /// Waits until the queue is empty. Returns false if that takes more than two seconds.
  bool flush();

 private:
  struct Queue;
  std::shared_ptr<Queue> queue_;
  std::thread writer_;
};

/// Returns false if stderr has no room within a second. A daemon then exits without its message.
bool stderr_has_room();

}  // namespace kv
