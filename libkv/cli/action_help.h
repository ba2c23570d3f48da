// Help for commands whose first argument is an action: `kv-member add --help` explains only `add`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/cli/exit_code.h"
#include "libkv/cli/program.h"

namespace kv {

struct ActionHelp {
  std::string name;
  std::string arguments;  ///< As they follow the name, such as `N=ENDPOINT`.
  std::string summary;    ///< One line without a period.
  std::string details = {};
  /// The program's options that apply, each as its name, or as its name, a colon, a space and its
  /// meaning here. The options that no action lists apply to all.
  std::vector<std::string> options = {};
  std::vector<Example> examples = {};
};

/// Returns the help of the action among `words`, or else the program's with a list of its actions.
std::string help_text(const Program& program, const std::vector<ActionHelp>& actions,
                      const std::vector<std::string>& words);

/// As parse_command_line() in options.h, but with that help.
std::optional<ExitCode> parse_command_line(const Program& program,
                                           const std::vector<ActionHelp>& actions, int argc,
                                           const char* const* argv);

}  // namespace kv
