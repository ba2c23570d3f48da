#include "libkv/command/filter.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <span>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "libkv/base/descriptor.h"
#include "libkv/cli/units.h"

extern char** environ;

namespace kv {

namespace {

constexpr size_t kChunkBytes = 64 << 10;

std::unexpected<Error> cannot(const char* what, int error_number) {
  return fail(ErrorKind::io, std::string(what) + ": " + std::strerror(error_number));
}

struct Pipe {
  Descriptor reader, writer;
};

Result<Pipe> make_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0)
    return cannot("cannot create a pipe to the command", errno);
  return Pipe{Descriptor(ends[0]), Descriptor(ends[1])};
}

/// The shell's path and options. Debian 12's sh has no pipefail. With the other two options, bash
/// reads no start-up file, and its echo expands backslashes as that of sh does.
constexpr const char* kFilterShell[] = {"/bin/bash", "--posix", "-O", "xpg_echo", "-o", "pipefail"};
constexpr const char* kPlainShell[] = {"/bin/sh"};

constexpr const char* kPipelineAdvice =
    "; nothing was stored. Every stage of a pipeline must succeed: head can make the stage before "
    "it fail (use sed -n 1p), and grep fails without a match (use sed -n /PATTERN/p)";

/// Runs the command with these as stdin and stdout, and signals as a shell would give them.
Result<pid_t> start(std::span<const char* const> shell, const Filter& filter, int input,
                    int output) {
  // If the parent had SIGCHLD ignored, the kernel would discard the exit status.
  std::signal(SIGCHLD, SIG_DFL);
  std::vector<std::string> words(shell.begin(), shell.end());
  words.insert(words.end(), {"-c", filter.command, "sh"});
  words.insert(words.end(), filter.arguments.begin(), filter.arguments.end());
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);

  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t defaults;
  ::sigemptyset(&defaults);
  ::sigaddset(&defaults, SIGPIPE);
  ::posix_spawnattr_setsigdefault(&attributes, &defaults);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
  pid_t process = 0;
  const int failed =
      ::posix_spawn(&process, shell[0], &files, &attributes, pointers.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  if (failed != 0)
    return cannot((filter.name + " could not be started with " + shell[0]).c_str(), failed);
  return process;
}

/// Writes as much as the pipe takes. Who reads no more has had enough.
void feed(Descriptor& to, BytesView* input) {
  const ssize_t written = ::write(to.get(), input->data(), input->size());
  if (written < 0 && errno != EAGAIN && errno != EINTR) *input = {};
  if (written > 0) input->remove_prefix(static_cast<size_t>(written));
  if (input->empty()) to.close();
}

/// Feeds and reads at a time, as a filter may write before it has read all.
Result<std::string> converse(const Filter& filter, Descriptor to, Descriptor from,
                             BytesView input) {
  ::fcntl(to.get(), F_SETFL, O_NONBLOCK);
  if (input.empty()) to.close();
  std::string output;
  while (true) {
    std::array<pollfd, 2> waited{pollfd{from.get(), POLLIN, 0}, pollfd{to.get(), POLLOUT, 0}};
    if (::poll(waited.data(), waited.size(), -1) < 0 && errno != EINTR)
      return cannot("the filter", errno);
    if (to.valid() && waited[1].revents != 0) feed(to, &input);
    if (waited[0].revents == 0) continue;
    const size_t used = output.size();
    output.resize(used + kChunkBytes);
    const ssize_t count = ::read(from.get(), &output[used], kChunkBytes);
    output.resize(used + static_cast<size_t>(std::max<ssize_t>(count, 0)));
    if (count < 0 && errno != EINTR) return cannot("the filter's output", errno);
    if (count == 0) return output;
    if (output.size() > filter.output_bytes_max)
      return fail(ErrorKind::invalid, "the filter's output is over the limit of " +
                                          format_size(filter.output_bytes_max));
  }
}

Status wait_for(pid_t process, const std::string& name) {
  int status = 0;
  while (::waitpid(process, &status, 0) < 0)
    if (errno != EINTR) return cannot("the filter", errno);
  return check_wait_status(status, name);
}

}  // namespace

Status check_wait_status(int status, const std::string& name) {
  if (WIFSIGNALED(status))
    return fail(ErrorKind::io, name + " was ended by signal " + std::to_string(WTERMSIG(status)));
  if (WEXITSTATUS(status) != 0)
    return fail(ErrorKind::io,
                name + " ended with exit code " + std::to_string(WEXITSTATUS(status)));
  return {};
}

Result<pid_t> start_in_background(const Filter& filter) {
  const Descriptor null(::open("/dev/null", O_RDWR | O_CLOEXEC));
  if (!null.valid()) return cannot("/dev/null", errno);
  return start(kPlainShell, filter, null.get(), null.get());
}

Result<std::string> run_filter(const Filter& filter, BytesView input) {
  std::signal(SIGPIPE, SIG_IGN);
  KV_ASSIGN(Pipe to, make_pipe());
  KV_ASSIGN(Pipe from, make_pipe());
  KV_ASSIGN(const pid_t process, start(kFilterShell, filter, to.reader.get(), from.writer.get()));
  to.reader.close();
  from.writer.close();
  Result<std::string> output =
      converse(filter, std::move(to.writer), std::move(from.reader), input);
  const Status ended = wait_for(process, filter.name);
  if (output && !ended) return fail(ended.error().kind, ended.error().what + kPipelineAdvice);
  return output;
}

Status run_shell(const std::string& command, const std::string& name, int input,
                 const std::function<void()>& meanwhile) {
  KV_ASSIGN(Pipe nothing, make_pipe());
  nothing.writer.close();
  KV_ASSIGN(const pid_t process, start(kPlainShell, {.command = command, .name = name},
                                       input >= 0 ? input : nothing.reader.get(), STDOUT_FILENO));
  for (siginfo_t ended{};
       ::waitid(P_PID, static_cast<id_t>(process), &ended, WEXITED | WNOHANG | WNOWAIT) == 0 &&
       ended.si_pid == 0;)
    meanwhile();
  return wait_for(process, name);
}

}  // namespace kv
