// kv-restore puts back the keys of a dump, a whole backup, or a range of a backup.
#pragma once

#include "libkv/cli/client_options.h"
#include "libkv/command/backup/restore_keys.h"

namespace kv {

ExitCode run_restore(const RestoreOptions& options, const ClientFlags& flags,
                     const Messages& messages);

}  // namespace kv
