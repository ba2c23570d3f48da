// Saves the keyspaces of a cluster as a new backup, and removes the backups that it replaces.
//
// An incremental backup writes a keyspace's differences from the last backup as a delta. It has
// hard links to the files before that delta, so every backup is whole by itself.
#pragma once

#include "libkv/command/backup/backup_command.h"
#include "libkv/command/backup/backup_manifest.h"
#include "libkv/command/session.h"

namespace kv {

struct MadeBackup {
  Backup backup;
  ExitCode code = ExitCode::done;  ///< Of the failures that did not prevent the backup.
};

/// An error means that no backup was made.
Result<MadeBackup> make_backup(Session& session, const BackupOptions& options,
                               const Messages& messages);

}  // namespace kv
