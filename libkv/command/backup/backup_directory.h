// The files of kv-backup (kv-format(5), BACKUPS). Blocking file operations.
//
//   DIR/000012-20261226T020000Z/MANIFEST      the keyspaces and their numbers of keys; checksums
//                               cluster.map   their settings, and the access list
//                               NAME.dump     for each keyspace
//
// A backup is written below DIR/.kv-backup-partial, and gets its name by a rename once all of it is
// durable.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "libkv/base/posix_environment.h"
#include "libkv/cli/output.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

struct Backup {
  std::string path;
  std::string time;  ///< When it began.
  ClusterMap map;
  std::map<std::string, uint64_t> keys;  ///< By keyspace.

  std::string dump_path(const std::string& keyspace) const {
    return path + "/" + keyspace + ".dump";
  }
};

/// `path` is a backup, or a directory of backups, of which the newest is taken.
/// Errors: invalid (there is none, or they are of several clusters), corrupt, format, io.
Result<Backup> find_backup(const std::string& path);

/// Calls `read` with a descriptor of the keyspace's dump. Errors: corrupt (it is missing), io.
Status with_dump(const Backup& backup, const std::string& keyspace,
                 const std::function<Status(int descriptor)>& read);
/// Reads the dump through. Errors: corrupt, format, io; all name the file.
Status verify_dump(const Backup& backup, const std::string& keyspace);

/// A backup that is being written. One that is not committed is removed.
class NewBackup {
 public:
  /// Locks `directory`, which is created if necessary. Errors: locked, invalid, io.
  static Result<std::unique_ptr<NewBackup>> begin(const std::string& directory, ClusterMap map,
                                                  WallTime now);
  ~NewBackup();
  NewBackup(const NewBackup&) = delete;
  NewBackup& operator=(const NewBackup&) = delete;

  /// `write` returns the number of keys that it has written.
  Status add_dump(const std::string& keyspace,
                  const std::function<Result<uint64_t>(ByteSink&)>& write);
  /// Returns the backup's path.
  Result<std::string> commit();
  /// Removes all but the newest `count` backups of this cluster, and returns their paths. Those of
  /// other clusters stay, so that a new, empty cluster cannot displace them. REQUIRES: committed.
  Result<std::vector<std::string>> keep_newest(uint64_t count);

 private:
  explicit NewBackup(std::string directory) : directory_(std::move(directory)) {}
  std::string partial() const { return directory_ + "/.kv-backup-partial"; }

  const std::string directory_;
  PosixFileSystem files_;
  std::unique_ptr<DirectoryLock> lock_;
  Backup backup_;
};

}  // namespace kv
