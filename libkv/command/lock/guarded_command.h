// Runs a command that must end by a deadline, whatever becomes of the process that started it.
//
//   kv-lock ── deadlines, by a socket ──▶ guard ──▶ the command
//
// The guard is a second process, so it also stops the command if kv-lock is killed, paused or
// blocked. It waits for the descendants in kv-lock's session, and at the deadline stops those in
// other sessions, too. If the guard is killed, kv-lock kills them.
//
// With a controlling terminal, the command stays in kv-lock's process group, as under flock(1), so
// that the terminal treats it as a part of the same job. Otherwise it gets a group of its own.
// Not thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <sys/types.h>

#include "libkv/base/environment.h"
#include "libkv/cli/message.h"
#include "libkv/command/descendants.h"
#include "libkv/command/lock/group_witness.h"

namespace kv {

class GuardedCommand {
 public:
  /// When the processes get SIGTERM, and when SIGKILL.
  struct Deadline {
    Instant term{}, kill{};
  };
  struct End {
    int code = 0;  ///< As a shell reports it: 126 cannot run, 127 not found, 128 + a signal.
    bool was_stopped = false;  ///< By the deadline.
    pid_t survivor = 0;        ///< A process in another session that could not be stopped.
    /// The user has interrupted the command with this signal. kv-lock must end by it, too, because
    /// a shell goes on with its script otherwise.
    int interrupt = 0;
  };

  /// From now on, the usual signals for this process are passed to the command.
  /// Errors: io.
  static Result<std::unique_ptr<GuardedCommand>> start(const std::vector<std::string>& words,
                                                       Deadline deadline, Clock& clock,
                                                       const Messages& messages);
  ~GuardedCommand();
  GuardedCommand(const GuardedCommand&) = delete;
  GuardedCommand& operator=(const GuardedCommand&) = delete;

  /// Has no effect once the command has been told to stop.
  void set_deadline(Deadline deadline) const;
  /// Returns nothing if any of the command's processes still runs at `until`, or after this
  /// process was suspended by job control. A child process runs `while_suspended` during that time,
  /// and is then killed.
  std::optional<End> wait(Instant until, const std::function<void()>& while_suspended);

 private:
  explicit GuardedCommand(Clock& clock) : clock_(clock) {}
  void forward(int signal, bool was_typed);
  End collect();

  Clock& clock_;
  int socket_ = -1, signals_ = -1, suspensions_ = -1;
  pid_t guard_ = 0, command_ = 0;
  int interrupt_ = 0;  ///< The last SIGINT or SIGQUIT.
  bool interrupt_was_typed_ = false;
  bool was_asked_to_end_ = false;  ///< SIGHUP does not count, because it may ask for a reload.
  std::optional<GroupWitness> witness_;  ///< Set if the command is in this process group.
  std::set<pid_t> signalled_groups_;     ///< Those in other sessions that were asked to end.
  std::vector<Descendant> inherited_;    ///< Children of the shell that has become kv-lock.
};

}  // namespace kv
