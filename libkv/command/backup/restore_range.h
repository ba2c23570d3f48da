// kv-restore --from with --key, --prefix or --exact: compares a range of keys with a backup, and
// writes the keys that differ. It changes no settings or clients. A second run continues an
// interrupted one.
#pragma once

#include "libkv/command/backup/restore_keys.h"

namespace kv {

/// Restores into the session's keyspace. REQUIRES: options.from is set.
Result<ExitCode> restore_range(Session& session, const RestoreOptions& options,
                               const Messages& messages);

}  // namespace kv
