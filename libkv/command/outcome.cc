#include "libkv/command/outcome.h"

#include <unistd.h>

#include "libkv/cli/output.h"

namespace kv {

ExitCode print(const Messages& messages, BytesView text) {
  if (std::string* transcript = messages.transcript()) {
    transcript->append(text);
    return ExitCode::done;
  }
  Output output;
  // A failed write is kept, and returned by finish().
  static_cast<void>(output.write(text));
  if (const Status finished = output.finish(); !finished)
    return tell_failure(messages, finished.error());
  return ExitCode::done;
}

ExitCode tell_failure(const Messages& messages, const Error& error) {
  // Bad input speaks for itself; of everything else the class says whether to try again.
  const bool plain = error.kind == ErrorKind::invalid || error.kind == ErrorKind::not_found ||
                     error.kind == ErrorKind::io;
  messages.say(plain ? error.what : std::string(to_string(error.kind)) + ": " + error.what);
  return exit_code_of(error.kind);
}

ExitCode tell_usage(const Messages& messages, const std::string& what) {
  messages.say(what);
  return ExitCode::usage;
}

bool can_ask() {
  return ::isatty(0) != 0 && ::isatty(2) != 0;
}

bool agree(const Messages& messages, const std::string& question) {
  messages.ask(question + " [y/N] ");
  std::string answer;
  for (char c = 0; ::read(0, &c, 1) == 1 && c != '\n';) answer += c;
  return answer == "y" || answer == "yes" || answer == "Y";
}

}  // namespace kv
