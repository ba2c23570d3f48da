// Lists the backups of a directory, and chooses the one to read. Blocking file operations.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "libkv/command/backup/backup_manifest.h"

namespace kv {

struct ListedBackup {
  std::string path;
  uint64_t number = 0;
  WallTime time{};  ///< From its name if it cannot be read.
  WallTime rank{};
  Result<Backup> backup;
};

/// Returns true if `path` is one backup, and not a directory of backups.
bool is_backup(const std::string& path);

/// Returns the backups in a directory, newest first. If `path` is a backup, it returns that one.
/// Errors: invalid (there is no such directory), io.
Result<std::vector<ListedBackup>> list_backups(const std::string& path);

struct BackupQuery {
  std::string path;                       ///< A backup, or a directory of backups.
  std::optional<std::string> as_of = {};  ///< As typed. Backups that began later are ignored.
  /// The backup must have this keyspace. Backups that leave it out on purpose are ignored.
  std::optional<std::string> keyspace = {};
  /// A backup of selected keyspaces is refused if an earlier one has others.
  bool needs_all = false;
};

/// Returns the newest backup that the query allows. It never falls back to an older one because of
/// damage or a failure. Errors: invalid (there is none, or the newest is uncertain), corrupt,
/// format, io.
Result<Backup> find_backup(const BackupQuery& query);

}  // namespace kv
