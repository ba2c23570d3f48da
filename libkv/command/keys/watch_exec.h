// Decides when the command of kv-watch --exec runs, and collects the lines for its stdin.
// Not thread-safe.
#pragma once

#include <cstdio>
#include <functional>
#include <memory>
#include <optional>

#include "libkv/base/environment.h"
#include "libkv/command/keys/watch_command.h"

namespace kv {

class WatchExec {
 public:
  /// All three must outlive this.
  WatchExec(const WatchOptions& options, Clock& clock, const Messages& messages)
      : options_(options), clock_(clock), messages_(messages) {}

  /// Returns true if the event runs the command, or ends --once.
  bool counts_as_change(const WatchEvent& event) const {
    return event.is_change && (!event.is_renewal || !options_.command || options_.renewals);
  }
  /// `line` is what kv-watch has printed for the event. Errors: io.
  Status note(const WatchEvent& event, BytesView line);
  /// Runs the command if it is due. `is_quiet`: all known changes are printed. Returns true if
  /// --once ends the watch. `keep_watching` is called while the command runs, and waits for a
  /// moment. If it returns false, the command runs once more. Errors: io (the command of --once
  /// failed).
  Result<bool> run_if_due(bool is_quiet, const std::function<bool()>& keep_watching);

 private:
  struct CloseFile {
    void operator()(std::FILE* file) const { static_cast<void>(std::fclose(file)); }
  };
  Status keep_line(BytesView line);

  const WatchOptions& options_;
  Clock& clock_;
  const Messages& messages_;
  /// The lines that no run has handled. They are in a file, because they may be a whole keyspace.
  std::unique_ptr<std::FILE, CloseFile> lines_;
  bool has_begun_ = false;  ///< The initial state is complete.
  bool is_synced_ = false;
  bool has_seen_change_ = false;
  bool has_paused_ = false;  ///< The watch has paused during the last run.
  std::optional<Instant> due_;
  Instant retry_at_{};
  Duration retry_pause_{};
};

}  // namespace kv
