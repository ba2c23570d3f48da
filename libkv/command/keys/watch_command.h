// kv-watch: prints a watcher's events (client/watcher.h) as JSON Lines, and runs a command after
// changes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"

namespace kv {

struct WatchOptions {
  std::vector<std::string> keys;
  std::optional<std::string> prefix;
  bool keys_only = false;
  bool once = false;
  std::optional<std::string> command;
  Replicas r;
  bool strict = false;
};

ExitCode run_watch(const WatchOptions& options, const ClientFlags& flags, const Messages& messages);

}  // namespace kv
