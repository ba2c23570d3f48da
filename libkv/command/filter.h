// A Unix filter as a function: a shell command that is given bytes and gives bytes back. Blocks
// until it has ended. Not thread-safe, as it ignores SIGPIPE for the process.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"

namespace kv {

struct Filter {
  std::string command;                      ///< Given to the shell with -c.
  std::vector<std::string> arguments = {};  ///< Its "$@".
  size_t output_bytes_max = 0;
  std::string name = "the filter";  ///< For the message that it has failed.
};

/// The filter's output for `input`, which it need not read to the end. Its stderr is this
/// process's. It runs under bash with pipefail, so it fails if any stage of its pipeline does.
/// Errors: io (it failed, and how; it could not be started), invalid (more output than
/// allowed; it is ended by SIGPIPE then, or runs on without a reader).
Result<std::string> run_filter(const Filter& filter, BytesView input);

/// Some filters print nothing and exit 0 if their input is not what they expect.
inline Error empty_output_error() {
  return {ErrorKind::invalid,
          "the filter has printed nothing, so nothing was stored: use --allow-empty if the value "
          "may be empty"};
}

/// Runs a command under sh, with this process's stdout and stderr, and waits for it. Its stdin is
/// the descriptor `input`, or empty if that is negative. It calls `meanwhile` again and again,
/// which must wait for a moment. Errors: io, with `name` in the message.
Status run_shell(const std::string& command, const std::string& name, int input,
                 const std::function<void()>& meanwhile);

/// Starts the command under sh, with /dev/null as stdin and stdout. The caller must wait for the
/// process.
Result<pid_t> start_in_background(const Filter& filter);

/// Turns a status of waitpid(2) other than success into an io error, with `name` in the message.
Status check_wait_status(int status, const std::string& name);

}  // namespace kv
