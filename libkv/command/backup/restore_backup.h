// kv-restore --from: makes a backup's keyspaces and clients, and restores its dumps. Every step
// does nothing if it is done already, so an interrupted restore can be run again.
#pragma once

#include "libkv/command/backup/restore_keys.h"

namespace kv {

/// REQUIRES: options.from is set. `only`: the one keyspace to restore, without the clients.
Result<ExitCode> restore_backup(Session& session, const RestoreOptions& options,
                                const std::optional<std::string>& only, const Messages& messages);

}  // namespace kv
