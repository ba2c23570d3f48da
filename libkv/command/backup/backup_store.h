// Adds backups to a directory, and removes them. Blocking file operations. Not thread-safe.
//
// A backup is written in DIR/.kv-backup-partial, and is renamed once all of it is durable. One that
// is removed is first renamed to that name. Readers therefore see all of a backup, or nothing.
//
// Files that root creates are given to the owner of the directory, whose own runs would otherwise
// be unable to lock the directory, or to link and remove those files.
//
// The directory may be on NFS, SMB or FUSE. These keep or refuse to remove a file that is open, and
// NFS may report a failure for a rename or link that has taken place (rename(2), BUGS).
//
// Errors of all functions: no_space, io.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <sys/types.h>

#include "libkv/base/posix_environment.h"
#include "libkv/cli/output.h"
#include "libkv/command/backup/backup_directory.h"
#include "libkv/command/backup/save_files.h"

namespace kv {

class BackupStore final : public SaveFiles {
 public:
  /// Creates the directory if necessary, and locks it. More errors: locked, invalid.
  static Result<std::unique_ptr<BackupStore>> open(const std::string& directory);
  /// Removes a backup that was not committed.
  ~BackupStore() override;
  BackupStore(const BackupStore&) = delete;
  BackupStore& operator=(const BackupStore&) = delete;

  /// Returns a new backup without keyspaces. `others` are the backups in the directory.
  Result<Backup> begin(ClusterMap map, WallTime now, const std::vector<ListedBackup>& others);
  /// Fails if the file system ignores case, and `backup` has saved a keyspace of a similar name.
  Status check_name(const std::string& keyspace, const Backup& backup) const;
  /// Returns an unused path in the new backup.
  Result<std::string> temporary_path() override {
    return partial() + "/.temporary-" + std::to_string(++temporaries_);
  }
  void remove_temporary(const std::string& path) override { ::unlink(path.c_str()); }
  Status rename(const std::string& from, const std::string& to);
  static Status link(const std::string& from, const std::string& to);
  /// Creates and syncs a file of the new backup.
  Status write_file(const std::string& path,
                    const std::function<Status(ByteSink&)>& write) const override;
  /// Writes the MANIFEST, and gives the backup its final path.
  Status commit(Backup* backup);

  /// Removes an existing backup, and a new one that was not committed.
  /// More errors: locked (it is being read).
  Status remove(const std::string& path);
  static bool is_being_read(const std::string& path);

 private:
  explicit BackupStore(std::string directory) : directory_(std::move(directory)) {}
  std::string partial() const { return directory_ + "/.kv-backup-partial"; }
  Status remove_partial();
  Status sync_directory(const std::string& path);
  void give_to_owner(int descriptor) const;
  void give_to_owner(const std::string& path) const;

  const std::string directory_;
  PosixFileSystem files_;
  std::unique_ptr<DirectoryLock> lock_;
  std::optional<std::pair<uid_t, gid_t>> owner_;  ///< Set if root writes for another user.
  uint64_t next_number_ = 1, temporaries_ = 0;
};

}  // namespace kv
