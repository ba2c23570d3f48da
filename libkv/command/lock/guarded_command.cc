#include "libkv/command/lock/guarded_command.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "libkv/base/descriptor.h"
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

/// Returns which of the descriptors can be read. Negative ones are ignored.
std::array<bool, 3> poll_descriptors(int first, int second, int third, Duration limit) {
  std::array<pollfd, 3> awaited{{{first, POLLIN, 0}, {second, POLLIN, 0}, {third, POLLIN, 0}}};
  const Duration bounded = std::clamp<Duration>(limit, 0s, 1h);
  ::poll(awaited.data(), awaited.size(),
         static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(bounded).count()));
  return {awaited[0].revents != 0, awaited[1].revents != 0, awaited[2].revents != 0};
}

std::optional<signalfd_siginfo> take_signal(int signals) {
  signalfd_siginfo info{};
  if (::read(signals, &info, sizeof info) != sizeof info) return std::nullopt;
  return info;
}

sigset_t suspending_signals() {
  return set_of({SIGTSTP, SIGTTIN, SIGTTOU});
}

struct Launch {
  const std::vector<std::string>& words;
  const Messages& messages;
  sigset_t mask{};  ///< The one that kv-lock was started with.
  pid_t session = ::getsid(0), shared_group = ::getpgrp();  ///< Both are kv-lock's.
  bool has_terminal = Descriptor(::open("/dev/tty", O_RDONLY | O_NONBLOCK)).valid();
};

[[noreturn]] void become_command(const Launch& launch, pid_t guard, int socket) {
  if (!launch.has_terminal) ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != guard) ::_exit(kCannotRun);
  send_message(socket, ::getpid());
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

/// Kills the chosen descendants of this process. Returns one that has survived, or 0.
pid_t kill_descendants(pid_t shared_group,
                       const std::function<bool(const Descendant&)>& is_chosen) {
  constexpr int kAttempts = 100, kPauseMilliseconds = 10;
  for (int attempt = 0;; ++attempt) {
    std::vector<Descendant> left = descendants_of(::getpid(), 0);
    std::erase_if(left, std::not_fn(is_chosen));
    if (left.empty()) return 0;
    if (attempt == kAttempts) return left.front().id;
    signal_processes(left, shared_group, SIGKILL);
    ::poll(nullptr, 0, kPauseMilliseconds);
  }
}

class Guard {
 public:
  Guard(const Launch& launch, pid_t command) : launch_(launch), command_(command) {}

  /// Returns when all of the command's processes in the session have ended.
  End watch(int socket, Deadline deadline, Clock& clock) {
    const sigset_t children = set_of({SIGCHLD});
    const int signals = ::signalfd(-1, &children, SFD_CLOEXEC);
    bool was_stopped = false;
    while (!have_all_ended()) {
      const Instant now = clock.now();
      if (now >= deadline.term && !std::exchange(was_stopped, true)) signal_all(SIGTERM);
      if (now >= deadline.kill) signal_all(SIGKILL);
      // A process may leave the session without a signal to anybody.
      Instant wake = std::min(now + 1s, was_stopped ? deadline.kill : deadline.term);
      if (wake <= now) wake = now + 20ms;
      const auto [has_message, has_signal, unused] =
          poll_descriptors(socket, signals, -1, wake - now);
      if (has_signal) take_signal(signals);
      if (!has_message) continue;
      const std::optional<Deadline> next = receive_message<Deadline>(socket);
      if (next && !was_stopped) deadline = *next;
      if (next) continue;
      socket = -1;
      deadline = {now, std::min(deadline.kill, clock.now() + kOrphanGrace)};
    }
    if (!was_stopped) return {*code_};
    return {*code_, true, kill_descendants(launch_.shared_group, [](const auto&) { return true; })};
  }

 private:
  void signal_all(int signal) const {
    std::vector<Descendant> all = descendants_of(::getpid(), launch_.session);
    // /proc may be missing, or hide the processes of other users.
    if (!code_) all.push_back({command_, ::getpgid(command_)});
    if (::kill(-command_, 0) == 0) all.push_back({command_, command_});
    signal_processes(all, launch_.shared_group, signal);
  }

  bool have_all_ended() {
    // A listing of /proc can miss a process whose parent exits meanwhile, so it counts only if no
    // child has ended since it began.
    for (bool found_none = false;; found_none = true) {
      int status = 0;
      pid_t ended = 0;
      for (; (ended = ::waitpid(-1, &status, WNOHANG)) > 0; found_none = false)
        if (ended == command_)
          code_ = WIFSIGNALED(status) ? kBySignal + WTERMSIG(status) : WEXITSTATUS(status);
      if (!code_ || ::kill(-command_, 0) == 0 || errno != ESRCH) return false;
      if (ended < 0 || found_none) return true;
      if (std::ranges::any_of(descendants_of(::getpid(), launch_.session),
                              &Descendant::is_in_session))
        return false;
    }
  }

  const Launch& launch_;
  const pid_t command_;
  std::optional<int> code_;
};

[[noreturn]] void become_guard(const Launch& launch, int socket, Deadline deadline, Clock& clock) {
  // Signals for kv-lock, by its name or its process group, must not reach the guard.
  ::prctl(PR_SET_NAME, "lock-guard");
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  std::signal(SIGCHLD, SIG_DFL);
  const pid_t guard = ::getpid();
  const pid_t command = ::fork();
  if (command == 0) become_command(launch, guard, socket);
  if (command < 0) ::_exit(1);
  // The kernel would take a parent in another group of the same session for a shell with job
  // control, and would let Ctrl-Z suspend a job that nobody can resume.
  ::setsid();
  send_message(socket, Guard(launch, command).watch(socket, deadline, clock));
  ::_exit(0);
}

/// Takes the pending signal of job control, and returns when this process is continued.
void suspend_process(const std::function<void()>& meanwhile) {
  const pid_t parent = ::getpid(), child = ::fork();
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() == parent) meanwhile();
    // It must not exit before it is killed, or its id might be another process's by then.
    while (::getppid() == parent) ::pause();
    ::_exit(0);
  }
  const sigset_t suspending = suspending_signals();
  ::sigprocmask(SIG_UNBLOCK, &suspending, nullptr);
  ::sigprocmask(SIG_BLOCK, &suspending, nullptr);
  if (child < 0) return;
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
}

}  // namespace

Result<std::unique_ptr<GuardedCommand>> GuardedCommand::start(const std::vector<std::string>& words,
                                                              Deadline deadline, Clock& clock,
                                                              const Messages& messages) {
  std::unique_ptr<GuardedCommand> command(new GuardedCommand(clock));
  Launch launch{words, messages};
  if (::waitpid(-1, nullptr, WNOHANG) >= 0) command->inherited_ = descendants_of(::getpid(), 0);
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  const sigset_t passed = set_of({SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGALRM});
  const sigset_t suspending = suspending_signals(), children = set_of({SIGCHLD});
  ::sigprocmask(SIG_BLOCK, &passed, &launch.mask);
  ::sigprocmask(SIG_BLOCK, &suspending, nullptr);
  ::sigprocmask(SIG_BLOCK, &children, nullptr);
  command->signals_ = ::signalfd(-1, &passed, SFD_CLOEXEC | SFD_NONBLOCK);
  command->suspensions_ = ::signalfd(-1, &suspending, SFD_CLOEXEC);
  if (launch.has_terminal) command->witness_.emplace();
  std::array<int, 2> ends{};
  if (command->signals_ < 0 || command->suspensions_ < 0 ||
      ::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail(posix_error(words[0], "start", errno));
  command->socket_ = ends[0];
  command->guard_ = ::fork();
  if (command->guard_ == 0) {
    ::close(ends[0]);
    become_guard(launch, ends[1], deadline, clock);
  }
  ::close(ends[1]);
  const std::optional<pid_t> started = receive_message<pid_t>(ends[0]);
  if (!started) return fail(ErrorKind::io, words[0] + ": no process could be started for it");
  command->command_ = *started;
  return command;
}

GuardedCommand::~GuardedCommand() {
  for (const int descriptor : {socket_, signals_, suspensions_})
    if (descriptor >= 0) ::close(descriptor);
}

void GuardedCommand::set_deadline(Deadline deadline) const {
  send_message(socket_, deadline);
}

std::optional<End> GuardedCommand::wait(Instant until,
                                        const std::function<void()>& while_suspended) {
  do {
    const auto [has_ended, has_signal, is_suspended] =
        poll_descriptors(socket_, signals_, suspensions_, until - clock_.now());
    while (const std::optional<signalfd_siginfo> info = take_signal(signals_)) {
      const auto signal = static_cast<int>(info->ssi_signo);
      forward(signal, info->ssi_code == SI_KERNEL && (signal == SIGINT || signal == SIGQUIT));
    }
    if (has_ended) return collect();
    if (is_suspended) {
      suspend_process(while_suspended);
      break;
    }
  } while (clock_.now() < until);
  return std::nullopt;
}

void GuardedCommand::forward(int signal, bool was_typed) {
  const bool reached_group = (witness_ && witness_->take(signal)) || was_typed;
  const auto has_got_it = [&](const Descendant& each) {
    return reached_group && each.group == ::getpgrp();
  };
  std::vector<Descendant> targets = descendants_of(guard_, ::getsid(0));
  // /proc may be missing, or hide the processes of other users.
  const Descendant command{command_, ::getpgid(command_), ::getsid(command_) == ::getsid(0)};
  if (command.is_in_session) targets.push_back(command);
  const bool command_runs = std::ranges::count(targets, command_, &Descendant::id) > 0;
  if (signal == SIGUSR1 || signal == SIGUSR2 || signal == SIGALRM) {
    // Children that do not expect it would be killed.
    if (command_runs && !has_got_it(command)) ::kill(command_, signal);
    return;
  }
  std::erase_if(targets,
                [&](const Descendant& each) { return each.is_daemon && each.group != command_; });
  // A shell's background jobs ignore Ctrl-C, and would keep the terminal busy.
  if (was_typed && interrupt_was_typed_ && !command_runs)
    return signal_processes(targets, ::getpgrp(), SIGTERM);
  if (signal == SIGINT || signal == SIGQUIT) {
    interrupt_ = signal;
    interrupt_was_typed_ = was_typed;
  }
  was_asked_to_end_ = was_asked_to_end_ || signal != SIGHUP;
  for (const Descendant& each : targets) {
    if (!each.is_in_session) signalled_groups_.insert(each.group);
    if (has_got_it(each)) ::kill(each.id, SIGCONT);
  }
  std::erase_if(targets, has_got_it);
  signal_processes(targets, ::getpgrp(), signal);
}

End GuardedCommand::collect() {
  std::optional<End> end = receive_message<End>(socket_);
  ::waitpid(guard_, nullptr, 0);
  if (!end) {
    ::kill(-command_, SIGKILL);
    const auto is_own = [this](const Descendant& each) {
      return std::ranges::count(inherited_, each.id, &Descendant::id) == 0;
    };
    return {kBySignal + SIGKILL, true, kill_descendants(::getpgrp(), is_own)};
  }
  // su gives up on a job that is slow to end, which must not run on under the next holder.
  const bool was_ended = was_asked_to_end_ ? end->code != 0 : end->code == kBySignal + SIGHUP;
  if (was_ended && !end->was_stopped && !signalled_groups_.empty())
    end->survivor = kill_descendants(::getpgrp(), [this](const Descendant& each) {
      return signalled_groups_.contains(each.group);
    });
  // Programs such as ssh catch Ctrl-C, and exit with a code of their own. One that succeeds after
  // Ctrl-C has used it for something else, as an editor does.
  if (interrupt_was_typed_ && end->code != 0) end->interrupt = interrupt_;
  if (interrupt_ == SIGINT && end->code == kBySignal + SIGINT) end->interrupt = SIGINT;
  return *end;
}

}  // namespace kv
