// kv-dump writes a keyspace of the cluster or of a backup as one stream for kv-restore.
#pragma once

#include <optional>
#include <string>

#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/command/backup/live_keys.h"

namespace kv {

struct DumpOptions {
  LiveScanOptions scan;
  std::optional<std::string> from, as_of;  ///< A backup to read in place of the cluster.
  bool json_lines = false;
};

ExitCode run_dump(const DumpOptions& options, const ClientFlags& flags, const Messages& messages);

}  // namespace kv
