// kv-lock runs a command while it holds a lock of the whole cluster.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/cli/client_options.h"
#include "libkv/cli/message.h"

namespace kv {

/// kv-lock's own exit codes. All others are its command's.
enum class LockExit : int { held = 123, lost = 124, failed = 125 };

struct LockOptions {
  std::string key;
  std::vector<std::string> command;
  Duration ttl = 30s;
  std::optional<Duration> wait;  ///< None: without end.
  std::optional<Duration> hold;
  uint64_t conflict_exit_code = static_cast<uint64_t>(LockExit::held);
  bool nonblock = false, quiet = false;
};

int run_lock(const LockOptions& options, const ClientFlags& flags, const Messages& messages);

}  // namespace kv
