// Runs a command that must end by a deadline, whatever becomes of the process that started it.
//
//   kv-lock ── deadlines, by a socket ──▶ guard ──▶ the command, in a process group of its own
//
// The guard is a second process, so it also stops the command if kv-lock is killed, paused or
// blocked. It looks after all descendants but daemons, which have a session of their own. If the
// guard is killed, kv-lock kills the command. Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "libkv/base/environment.h"
#include "libkv/cli/message.h"

namespace kv {

class GuardedCommand {
 public:
  /// When the process group gets SIGTERM, and when SIGKILL.
  struct Deadline {
    Instant term{}, kill{};
  };
  struct End {
    int code = 0;  ///< As a shell reports it: 126 cannot run, 127 not found, 128 + a signal.
    bool was_stopped = false;  ///< By the deadline.
  };

  /// From now on, SIGHUP, SIGINT, SIGQUIT and SIGTERM for this process are passed to the command.
  /// Errors: io.
  static Result<std::unique_ptr<GuardedCommand>> start(const std::vector<std::string>& words,
                                                       Deadline deadline, Clock& clock,
                                                       const Messages& messages);
  ~GuardedCommand();
  GuardedCommand(const GuardedCommand&) = delete;
  GuardedCommand& operator=(const GuardedCommand&) = delete;

  /// Has no effect once the command has been told to stop.
  void set_deadline(Deadline deadline) const;
  /// Returns nothing if any of the command's processes still runs at `until`.
  std::optional<End> wait(Instant until);

 private:
  explicit GuardedCommand(Clock& clock) : clock_(clock) {}
  End collect();

  Clock& clock_;
  int socket_ = -1, signals_ = -1;
  pid_t guard_ = 0, group_ = 0;
  bool has_terminal_ = false;  ///< The command is in the foreground.
};

}  // namespace kv
