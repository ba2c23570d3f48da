#include "libkv/command/lock/guarded_command.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <system_error>

#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "libkv/base/posix_error.h"

namespace kv {

namespace {

using Deadline = GuardedCommand::Deadline;
using End = GuardedCommand::End;

constexpr int kCannotRun = 126, kNotFound = 127, kBySignal = 128;
/// The time between SIGTERM and SIGKILL when kv-lock has died.
constexpr Duration kOrphanGrace = 1s;

sigset_t set_of(std::initializer_list<int> signals) {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : signals) sigaddset(&set, signal);
  return set;
}

template <typename Message>
void send_message(int socket, const Message& message) {
  ::send(socket, &message, sizeof message, MSG_NOSIGNAL | MSG_DONTWAIT);
}

/// Returns nothing if the other process has ended.
template <typename Message>
std::optional<Message> receive_message(int socket) {
  Message message{};
  for (;;) {
    const ssize_t count = ::recv(socket, &message, sizeof message, 0);
    if (count == sizeof message) return message;
    // A process that ends with unread messages leaves ECONNRESET in front of its last ones.
    if (count >= 0 || (errno != EINTR && errno != ECONNRESET)) return std::nullopt;
  }
}

/// Returns whether the socket and the signalfd can be read.
std::pair<bool, bool> poll_both(int socket, int signals, Duration limit) {
  std::array<pollfd, 2> awaited{{{socket, POLLIN, 0}, {signals, POLLIN, 0}}};
  const Duration bounded = std::clamp<Duration>(limit, 0s, 1h);
  ::poll(awaited.data(), awaited.size(),
         static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(bounded).count()));
  return {awaited[0].revents != 0, awaited[1].revents != 0};
}

int take_signal(int signals) {
  signalfd_siginfo info{};
  return ::read(signals, &info, sizeof info) == sizeof info ? static_cast<int>(info.ssi_signo) : 0;
}

struct Launch {
  const std::vector<std::string>& words;
  const Messages& messages;
  sigset_t mask;  ///< The one that kv-lock was started with.
  bool takes_terminal;
};

[[noreturn]] void become_command(const Launch& launch, pid_t guard, int socket) {
  ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != guard) ::_exit(kCannotRun);
  send_message(socket, ::getpid());
  if (launch.takes_terminal) {
    ::tcsetpgrp(STDIN_FILENO, ::getpid());
    // The shell would not get its terminal back from a command that is suspended.
    std::signal(SIGTSTP, SIG_IGN);
  }
  std::signal(SIGPIPE, SIG_DFL);
  ::sigprocmask(SIG_SETMASK, &launch.mask, nullptr);
  std::vector<char*> arguments;
  for (const std::string& word : launch.words) arguments.push_back(const_cast<char*>(word.c_str()));
  arguments.push_back(nullptr);
  ::execvp(arguments[0], arguments.data());
  const int error = errno;
  launch.messages.say(launch.words[0], std::generic_category().message(error));
  ::_exit(error == ENOENT ? kNotFound : kCannotRun);
}

/// Returns the process groups of the guard's living descendants within this session. Programs such
/// as timeout(1) make groups of their own.
std::set<pid_t> groups_below(pid_t guard) {
  struct Process {
    pid_t id = 0, group = 0;
  };
  std::multimap<pid_t, Process> by_parent;
  const pid_t own_session = ::getsid(0);
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end;
       entry.increment(error)) {
    std::string stat;
    std::getline(std::ifstream(entry->path() / "stat"), stat, '\0');
    Process process;
    pid_t parent = 0, session = 0;
    char state = 0;
    std::istringstream(stat) >> process.id;
    std::istringstream(stat.substr(stat.rfind(')') + 1)) >> state >> parent >> process.group >>
        session;
    if (process.id > 0 && session == own_session && state != 'Z')
      by_parent.emplace(parent, process);
  }
  std::set<pid_t> groups;
  for (std::vector<pid_t> parents{guard}; !parents.empty();) {
    const auto child = by_parent.extract(parents.back());
    if (!child) parents.pop_back();
    if (!child) continue;
    parents.push_back(child.mapped().id);
    if (child.mapped().group != guard) groups.insert(child.mapped().group);
  }
  return groups;
}

/// A stopped process takes a signal only once it is continued.
void signal_command(pid_t guard, pid_t first_group, int signal) {
  std::set<pid_t> groups = groups_below(guard);
  groups.insert(first_group);
  for (const pid_t group : groups) {
    ::kill(-group, signal);
    ::kill(-group, SIGCONT);
  }
}

/// Returns when all of the command's processes have ended.
End watch_group(pid_t group, int socket, Deadline deadline, Clock& clock) {
  const sigset_t children = set_of({SIGCHLD});
  const int signals = ::signalfd(-1, &children, SFD_CLOEXEC);
  End end;
  for (;;) {
    int status = 0;
    pid_t ended = 0;
    while ((ended = ::waitpid(-1, &status, WNOHANG)) > 0)
      if (ended == group)
        end.code = WIFSIGNALED(status) ? kBySignal + WTERMSIG(status) : WEXITSTATUS(status);
    const bool has_children = ended == 0;
    const bool group_has_ended = ::kill(-group, 0) != 0 && errno == ESRCH;
    if (group_has_ended && (!has_children || groups_below(::getpid()).empty())) return end;
    const Instant now = clock.now();
    if (now >= deadline.term && !std::exchange(end.was_stopped, true))
      signal_command(::getpid(), group, SIGTERM);
    if (now >= deadline.kill) signal_command(::getpid(), group, SIGKILL);
    // A process may leave the session without a signal to anybody.
    Instant wake = std::min(now + 1s, end.was_stopped ? deadline.kill : deadline.term);
    if (wake <= now) wake = now + 20ms;
    const auto [has_message, has_signal] = poll_both(socket, signals, wake - now);
    if (has_signal) take_signal(signals);
    if (!has_message) continue;
    const std::optional<Deadline> next = receive_message<Deadline>(socket);
    if (next && !end.was_stopped) deadline = *next;
    if (next) continue;
    socket = -1;
    deadline = {now, std::min(deadline.kill, clock.now() + kOrphanGrace)};
  }
}

[[noreturn]] void become_guard(const Launch& launch, int socket, Deadline deadline, Clock& clock) {
  // Signals for kv-lock, by its name or its process group, must not reach the guard.
  ::setpgid(0, 0);
  ::prctl(PR_SET_NAME, "lock-guard");
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  std::signal(SIGCHLD, SIG_DFL);
  const pid_t guard = ::getpid();
  const pid_t command = ::fork();
  if (command == 0) become_command(launch, guard, socket);
  if (command < 0) ::_exit(1);
  ::setpgid(command, command);
  send_message(socket, watch_group(command, socket, deadline, clock));
  ::_exit(0);
}

}  // namespace

Result<std::unique_ptr<GuardedCommand>> GuardedCommand::start(const std::vector<std::string>& words,
                                                              Deadline deadline, Clock& clock,
                                                              const Messages& messages) {
  std::unique_ptr<GuardedCommand> command(new GuardedCommand(clock));
  command->has_terminal_ = ::tcgetpgrp(STDIN_FILENO) == ::getpgrp() && ::isatty(STDOUT_FILENO) != 0;
  Launch launch{words, messages, {}, command->has_terminal_};
  const sigset_t passed = set_of({SIGHUP, SIGINT, SIGQUIT, SIGTERM});
  const sigset_t blocked = set_of({SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGCHLD, SIGTTOU});
  ::sigprocmask(SIG_BLOCK, &blocked, &launch.mask);
  command->signals_ = ::signalfd(-1, &passed, SFD_CLOEXEC);
  std::array<int, 2> ends{};
  if (command->signals_ < 0 ||
      ::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail(posix_error(words[0], "start", errno));
  command->socket_ = ends[0];
  command->guard_ = ::fork();
  if (command->guard_ == 0) {
    ::close(ends[0]);
    become_guard(launch, ends[1], deadline, clock);
  }
  ::close(ends[1]);
  const std::optional<pid_t> group = receive_message<pid_t>(ends[0]);
  if (!group) return fail(ErrorKind::io, words[0] + ": no process could be started for it");
  command->group_ = *group;
  return command;
}

GuardedCommand::~GuardedCommand() {
  for (const int descriptor : {socket_, signals_})
    if (descriptor >= 0) ::close(descriptor);
}

void GuardedCommand::set_deadline(Deadline deadline) const {
  send_message(socket_, deadline);
}

std::optional<End> GuardedCommand::wait(Instant until) {
  do {
    const auto [has_ended, has_signal] = poll_both(socket_, signals_, until - clock_.now());
    if (has_ended) return collect();
    if (has_signal) signal_command(guard_, group_, take_signal(signals_));
  } while (clock_.now() < until);
  return std::nullopt;
}

End GuardedCommand::collect() {
  const std::optional<End> end = receive_message<End>(socket_);
  if (!end) ::kill(-group_, SIGKILL);
  ::waitpid(guard_, nullptr, 0);
  if (has_terminal_) ::tcsetpgrp(STDIN_FILENO, ::getpgrp());
  return end.value_or(End{kBySignal + SIGKILL, true});
}

}  // namespace kv
