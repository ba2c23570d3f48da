// Writes saved keys into a keyspace, for all forms of kv-restore. Pipelined, in bounded memory.
//
// Each key is looked at first, and written only if it is not yet as the dump has it, so that a
// restore that is repeated, or resumed, changes nothing more. In a keyspace that was empty, a
// single value needs no get.
//
//   get ─┬─ the same siblings ────────────────────────────▶ unchanged
//        ├─ something, and --keep-existing ───────────────▶ kept
//        ├─ the dump has one value: a plain put ──────────▶ restored
//        └─ the dump has siblings: a put for each, all     ▶ restored
//           with the context of the get. None covers
//           another, and all cover what was there.
//
// The contexts and dots of the dumped cluster mean nothing here, so that none is in a dump.
#pragma once

#include <optional>
#include <string>

#include "libkv/cli/exit_code.h"
#include "libkv/cli/message.h"
#include "libkv/cli/program.h"
#include "libkv/command/backup/dump_format.h"
#include "libkv/command/session.h"

namespace kv {

struct RestoreOptions {
  std::optional<std::string> from;  ///< A backup (restore_backup.h), in place of stdin.
  std::optional<std::string> as_of, prefix;
  std::vector<std::string> keys;
  bool exact = false;
  bool dry_run = false;
  bool keep_existing = false;
  bool restores_settings = false;  ///< Also of keyspaces that have keys.
  bool yes = false;
  std::optional<std::string> resume;
  bool keeps_position = false;
  Replicas w;
  bool strict = false;
  /// The keyspace had no key just before, so puts need no get first.
  bool is_into_empty = false;

  bool is_range() const { return prefix || exact || !keys.empty(); }  ///< See restore_range.h.
};

/// Returns true if no replica that answers has a key of the session's keyspace.
Result<bool> has_no_keys(Session& session);

inline const char* incomplete_restore_text(ExitCode code) {
  return code == ExitCode::denied
             ? "the restore is incomplete: if a size limit has refused keys, raise it with "
               "kv-keyspace alter; otherwise see the errors above; then run the same command again"
             : "the restore is incomplete: if the cluster has failed, see kv-status; then run the "
               "same command again";
}

/// Removes the siblings that have expired by the cluster's time. Errors: unavailable.
Status drop_expired(Session& session, DumpedKey* key);

/// Restores the keys into the session's keyspace, and deletes those without siblings. Reports its
/// failures and its summary.
ExitCode restore_keys(Session& session, KeySource& keys, const RestoreOptions& options,
                      const Messages& messages);

/// The same for a dump, which may arrive slowly.
ExitCode restore_dump(Session& session, DescriptorSource& dump, const RestoreOptions& options,
                      const Messages& messages);

}  // namespace kv
