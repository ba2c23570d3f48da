// Saves one keyspace for kv-backup or kv-dump. A backup's file is a full dump, or a delta on top of
// earlier files.
//
// If the keyspace has transactions, the scan runs beside a TransactionChase. The keys and
// partitions that are read again go to temporary deltas, which are merged with the scan in the end.
#pragma once

#include <string>
#include <vector>

#include "libkv/command/backup/backup_store.h"
#include "libkv/command/backup/live_keys.h"
#include "libkv/command/session.h"

namespace kv {

struct SaveRequest {
  const Keyspace& keyspace;
  unsigned partition_bits = 0;
  std::vector<std::string> earlier_files;  ///< If there are any, the new file is a delta.
  std::string path;                        ///< The first scan is written here.
  LiveScanOptions scan;
};

struct SavedFile {
  uint64_t checksum = 0;
  uint64_t keys = 0;  ///< Of the keyspace.
  std::string summary;
  /// Why the file may contain a part of a transaction. Empty if it does not.
  std::string why_torn;
  /// Why it may lack acknowledged writes. Empty if it does not.
  std::string gap;
};

/// REQUIRES: the session uses the keyspace, and the store has begun a backup.
/// Errors: the scan's, and the store's.
Result<SavedFile> save_keyspace(Session& session, BackupStore& store, const SaveRequest& request);

struct ReadKeyspace {
  SavedFile saved;  ///< Its checksum and its number of keys are those of the first scan.
  std::unique_ptr<KeySource> keys;
};

/// Reads the keyspace in the same way, but only into temporary files, which `keys` holds open.
/// REQUIRES: the session uses the keyspace. Errors: the scan's, and those of `files`.
Result<ReadKeyspace> read_keyspace(Session& session, SaveFiles& files, const Keyspace& keyspace,
                                   unsigned partition_bits, const LiveScanOptions& scan);

}  // namespace kv
