// kv-watch: prints a watcher's events (client/watcher.h) as JSON Lines, and runs a command after
// changes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/client/watcher.h"

namespace kv {

struct WatchOptions {
  std::vector<std::string> keys;
  std::optional<std::string> prefix;
  bool keys_only = false;
  bool once = false;
  std::optional<std::string> command;
  // These need a command.
  bool initial = false, renewals = false, retry = false, feeds_stdin = false;
  Replicas r;
  bool strict = false;
};

/// Returns the event as a line of JSON.
std::string watch_line(const WatchEvent& event, bool keys_only);

ExitCode run_watch(const WatchOptions& options, const ClientFlags& flags, const Messages& messages);

}  // namespace kv
