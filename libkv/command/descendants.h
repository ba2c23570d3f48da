// Finds the descendants of a process in /proc, and sends them signals.
#pragma once

#include <vector>

#include <sys/types.h>

namespace kv {

struct Descendant {
  pid_t id = 0, group = 0;
  bool is_in_session = false;
  /// Neither it nor an ancestor below the root is in the session. A job under su(1) has a session
  /// of its own, but is no daemon as long as su runs.
  bool is_daemon = false;
};

/// Returns the living descendants of `root`, which must be a subreaper if orphans are to be found.
/// Parents come before their children.
std::vector<Descendant> descendants_of(pid_t root, pid_t session);

/// Signals their whole process groups in this order, so that no child that is being forked escapes.
/// Members of `shared_group`, which also has other processes, are signalled one by one. Stopped
/// processes are continued, so that they take the signal.
void signal_processes(const std::vector<Descendant>& processes, pid_t shared_group, int signal);

}  // namespace kv
