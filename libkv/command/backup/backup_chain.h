// Reads and verifies the chain of files that a backup has for a keyspace: a full dump, and the
// deltas after it. All are sorted by key, so they are merged with one block of each in memory.
// Blocking file operations. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "libkv/command/backup/backup_manifest.h"
#include "libkv/command/backup/dump_format.h"

namespace kv {

/// Returns the keys with this prefix as the backup has them. It stops reading after the last one,
/// so only a ChainVerifier proves that the files are the right ones.
/// Errors, also of the source: corrupt, format, io; all name the file.
/// REQUIRES: the backup has saved the keyspace.
Result<std::unique_ptr<KeySource>> open_chain(const Backup& backup, const std::string& keyspace,
                                              std::string prefix = "");

/// The same for files of which each overrides the earlier ones. `kind` is that of the first file,
/// and of the result: a delta keeps the deleted keys.
Result<std::unique_ptr<KeySource>> open_chain(const std::vector<std::string>& paths, DumpKind kind,
                                              std::string prefix = "");

/// Reads each file once, however many backups have a link to it.
class ChainVerifier {
 public:
  struct File {
    uint64_t checksum = 0, keys = 0, bytes = 0;
  };

  /// Returns the files of the chain. Errors and requirements: as of open_chain().
  Result<std::vector<File>> verify(const Backup& backup, const std::string& keyspace);

 private:
  Result<File> verify_file(const Backup& backup, const std::string& keyspace, size_t index);

  /// By device, inode, and index in the chain.
  std::map<std::tuple<uint64_t, uint64_t, size_t>, File> sound_;
};

}  // namespace kv
