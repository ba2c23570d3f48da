// kv-backup saves every keyspace with its settings, and the access list.
#pragma once

#include <optional>
#include <string>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"

namespace kv {

struct BackupOptions {
  std::string directory;
  std::optional<uint64_t> keep;
  bool verify = false, json = false;
};

ExitCode run_backup(const BackupOptions& options, const ClientFlags& flags,
                    const Messages& messages);

}  // namespace kv
