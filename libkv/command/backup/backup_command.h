// kv-backup saves every keyspace with its settings, and the access list.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/base/contains.h"
#include "libkv/cli/client_options.h"
#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/command/backup/live_keys.h"

namespace kv {

struct BackupOptions {
  std::string directory;
  std::optional<uint64_t> keep;
  std::vector<std::string> keyspaces, excluded;
  bool incremental = false, verify = false, list = false, json = false, quiet = false;
  bool needs_whole_transactions = false;
  LiveScanOptions scan;  ///< With --r and --sloppy.

  bool chooses_keyspaces() const { return !keyspaces.empty() || !excluded.empty(); }
  bool is_chosen(const std::string& keyspace) const {
    return keyspaces.empty() ? !contains(excluded, keyspace) : contains(keyspaces, keyspace);
  }
};

ExitCode run_backup(const BackupOptions& options, const ClientFlags& flags,
                    const Messages& messages);

}  // namespace kv
