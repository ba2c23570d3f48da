// Describes one backup of kv-backup (kv-format(5), BACKUPS).
//
//   DIR/000012-20261226T020000Z/MANIFEST      the keyspaces and their files, with checksums
//                               cluster.map   the keyspaces' settings, and the access list
//                               NAME.dump     a keyspace that is saved in full
//                               NAME.base     or an earlier full dump,
//                               NAME.1.delta  and the changes since then, oldest first
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/descriptor.h"
#include "libkv/cli/message.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// The MANIFEST records whether a keyspace's files keep each transaction whole.
enum class SavedTransactions : uint8_t {
  unrecorded,  ///< It had none, or a version before 0.5.0 has saved it.
  whole,
  torn,
};

struct SavedKeyspace {
  uint64_t keys = 0;
  /// The checksum of the full dump, and then of each delta. Version 0.3.0 recorded none.
  std::vector<std::optional<uint64_t>> files;
  SavedTransactions transactions = SavedTransactions::unrecorded;
  bool may_lack_writes = false;  ///< Members that could have acknowledged some were not read.
  bool is_unchecked = false;     ///< 0.7.0 saved it through a coordinator that could not tell.

  bool is_incomplete() const { return may_lack_writes || transactions == SavedTransactions::torn; }
  bool is_known_complete() const { return !is_incomplete() && !is_unchecked; }
};

/// Why a backup lacks a keyspace of its cluster map.
enum class Omission : uint8_t {
  failed,      ///< It could not be read.
  dropped,     ///< It was dropped during the backup.
  excluded,    ///< By --exclude.
  unselected,  ///< --keyspace has named others.
};
const char* to_string(Omission omission);
std::string omission_text(const std::string& keyspace, Omission why);

struct Backup {
  std::string path;
  WallTime time{};  ///< When it began.
  /// Orders backups. It equals `time`, unless the directory had a backup with a later rank, which
  /// means that a clock was wrong. It is then just after that rank.
  WallTime rank{};
  /// Equal for backups that were written into one directory. 0 in those of version 0.3.0.
  uint64_t series = 0;
  ClusterMap map;
  std::map<std::string, SavedKeyspace> saved;
  std::map<std::string, Omission> omitted;
  /// A shared lock on the MANIFEST, which keeps --keep from removing a backup that is being read.
  std::shared_ptr<Descriptor> read_lock;

  bool is_incremental() const;
  /// REQUIRES: `index` is that of one of the saved keyspace's files.
  std::string file_name(const std::string& keyspace, size_t index) const;
  std::string file_path(const std::string& keyspace, size_t index) const {
    return path + "/" + file_name(keyspace, index);
  }
  std::vector<std::string> file_paths(const std::string& keyspace) const;
  /// Returns true if it may contain a part of a transaction. REQUIRES: it has saved the keyspace.
  bool may_be_torn(const std::string& keyspace) const;
};

/// Warns of each keyspace that may lack writes or be torn, or of `only` that one.
void warn_if_incomplete(const Backup& backup, const Messages& messages,
                        const std::optional<std::string>& only = {});

/// Names the backup, its cluster and its time.
std::string backup_title(const Backup& backup);

/// REQUIRES: every file has its checksum.
std::string manifest_text(const Backup& backup, BytesView map_bytes);

/// Reads MANIFEST and cluster.map. Errors: corrupt, format, io.
Result<Backup> read_backup(const std::string& path);

}  // namespace kv
