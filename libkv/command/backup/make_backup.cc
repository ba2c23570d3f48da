#include "libkv/command/backup/make_backup.h"

#include <algorithm>

#include <sys/stat.h>
#include <unistd.h>

#include "libkv/base/contains.h"
#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/backup/backup_retention.h"
#include "libkv/command/backup/backup_store.h"
#include "libkv/command/backup/restore_mark.h"
#include "libkv/command/backup/save_keyspace.h"
#include "libkv/command/outcome.h"

namespace kv {

namespace {

/// Bounds the memory and the open files of a reader, and the backups that one damaged file spoils.
constexpr size_t kDeltasMax = 60;
constexpr const char* kCure = "; see kv-status, and make another backup";

bool is_long_chain(const std::vector<ChainVerifier::File>& files) {
  // Below this size, the files' headers would decide.
  constexpr uint64_t kSmallBytes = 64 << 10;
  uint64_t delta_bytes = 0;
  for (size_t i = 1; i < files.size(); ++i) delta_bytes += files[i].bytes;
  return files.size() > kDeltasMax || delta_bytes > std::max(files[0].bytes, kSmallBytes);
}

class BackupRun {
 public:
  BackupRun(Session& session, BackupStore& store, const BackupOptions& options,
            const Messages& messages)
      : session_(session), store_(store), options_(options), messages_(messages) {}

  Result<MadeBackup> run(const ClusterMap& map) {
    Status written = write_backup(map);
    const bool needs_room =
        !written && written.error().kind == ErrorKind::no_space && options_.keep;
    if (needs_room && !can_be_complete(map)) {
      written.error().what +=
          "; --keep has removed nothing, because a new backup would be incomplete";
    } else if (needs_room) {
      // A complete run would remove these, too. One whole backup stays in any case.
      KV_ASSIGN(const size_t removed,
                remove_surplus(map, std::max<uint64_t>(*options_.keep - 1, 1), true));
      if (removed > 0) written = write_backup(map);
      if (removed == 0)
        written.error().what +=
            "; the backups that --keep retains need all data that is there, so free other space, "
            "or use another directory";
    }
    if (!written) return fail(written.error().kind, "no backup was made: " + written.error().what);
    ExitCode code = ExitCode::done;
    for (const auto& [name, error] : failures_)
      code = combine(code, tell_failure(messages_, {error.kind, lack_text(name, error)}));
    for (const auto& [name, why] : gaps_) {
      if (!backup_.saved.contains(name)) continue;
      std::string text = "the backup of keyspace " + name;
      text.append(" is incomplete: ").append(why);
      if (options_.scan.accepts_gaps()) {
        messages_.say("warning: " + text);
      } else {
        code = combine(code, tell_failure(messages_, {ErrorKind::unavailable, text + kCure}));
      }
    }
    if (const auto removed = options_.keep ? remove_surplus(map, *options_.keep, false) : 0;
        !removed)
      code = combine(code, tell_failure(messages_, removed.error()));
    return MadeBackup{std::move(backup_), code};
  }

 private:
  static std::string lack_text(const std::string& name, const Error& error) {
    return "the backup lacks keyspace " + name + ": " + error.what +
           "; if it needs no backup, use --exclude " + name;
  }

  void inform(const std::string& text) const {
    if (!options_.quiet) messages_.say(text);
  }

  /// Reads the first page of each chosen keyspace, which involves all of its partitions.
  bool can_be_complete(const ClusterMap& map) {
    return std::ranges::all_of(map.keyspaces, [this](const Keyspace& keyspace) {
      if (!options_.is_chosen(keyspace.name)) return true;
      if (is_being_restored(&keyspace)) return false;
      session_.use_keyspace(keyspace.name);
      LiveKeys keys(session_, {.shows_progress = false});
      return keys.next().has_value();
    });
  }

  Result<size_t> remove_surplus(const ClusterMap& map, uint64_t count, bool disk_is_full) {
    KV_ASSIGN(const auto all, list_backups(options_.directory));
    std::vector<std::string> paths = surplus_backups(all, map, count, verifier_, messages_);
    if (disk_is_full) {
      std::erase_if(paths, BackupStore::is_being_read);
      spare_linked_backups(all, &paths);
    }
    for (const std::string& path : paths) {
      const Status removed = store_.remove(path);
      if (!removed && removed.error().kind != ErrorKind::locked) return fail(removed.error());
      if (!removed) {
        inform(removed.error().what);
      } else if (disk_is_full) {
        messages_.say("warning: the disk is full, so " + path +
                      " was removed before the new backup");
      } else {
        inform("removed " + path);
      }
    }
    // New files may reuse the inode numbers.
    verifier_ = {};
    return paths.size();
  }

  Status write_backup(const ClusterMap& map) {
    failures_.clear();
    gaps_.clear();
    KV_ASSIGN(earlier_, list_backups(options_.directory));
    KV_ASSIGN(backup_, store_.begin(map, session_.cluster_time(), earlier_));
    for (const Keyspace& keyspace : map.keyspaces) {
      const std::string& name = keyspace.name;
      if (contains(options_.excluded, name)) {
        omit(name, Omission::excluded);
      } else if (!options_.keyspaces.empty() && !contains(options_.keyspaces, name)) {
        omit(name, Omission::unselected);
      } else {
        KV_TRY(store_.check_name(name, backup_));
        KV_TRY(save_or_omit(keyspace));
      }
    }

    if (backup_.saved.empty() && !failures_.empty()) {
      const auto& [name, error] = *failures_.begin();
      return fail(error.kind, "keyspace " + name + ": " + error.what);
    }
    return store_.commit(&backup_);
  }

  /// Fails only for what would also prevent the backup of the other keyspaces.
  Status save_or_omit(const Keyspace& keyspace) {
    const std::string& name = keyspace.name;
    if (is_being_restored(&keyspace)) {
      note_unfinished(name);
      return {};
    }
    Status saved = save(keyspace);
    const ExitCode code = saved ? ExitCode::done : exit_code_of(saved.error().kind);
    if (code == ExitCode::local || code == ExitCode::denied) return saved;
    const Result<HeldMap> after = held_map(session_);
    const Keyspace* now = after ? after->map.keyspace(name) : &keyspace;
    if (now != nullptr && now->id != keyspace.id) {
      note_failure(name, {ErrorKind::unavailable, "it was emptied or recreated meanwhile"});
    } else if (is_being_restored(now)) {
      note_unfinished(name);
    } else if (now == nullptr && !saved) {
      omit(name, Omission::dropped);
      inform("keyspace " + name + " was dropped meanwhile, and is not in the backup");
    } else if (!saved || !after) {
      note_failure(name, saved ? after.error() : saved.error());
    }
    return {};
  }

  void note_failure(const std::string& name, const Error& error) {
    omit(name, Omission::failed);
    failures_[name] = error;
  }

  /// Its keys are not saved at all, because they would stand in for the backup that has them all.
  void note_unfinished(const std::string& name) {
    note_failure(name, {ErrorKind::unavailable, unfinished_restore_text(name)});
  }

  void omit(const std::string& name, Omission why) {
    discard_files(name);
    backup_.omitted[name] = why;
  }

  void discard_files(const std::string& name) {
    for (size_t i = 0; i < backup_.saved[name].files.size(); ++i)
      ::unlink(backup_.file_path(name, i).c_str());
    backup_.saved.erase(name);
  }

  Status save(const Keyspace& keyspace) {
    const std::string& name = keyspace.name;
    if (const Status linked = options_.incremental ? link_last_chain(name) : Status(); !linked) {
      discard_files(name);
      messages_.say("warning: keyspace " + name + " is saved in full: " + linked.error().what);
    }
    SavedKeyspace& saved = backup_.saved[name];
    if (saved.files.empty()) saved.files.resize(1);
    std::vector<std::string> earlier = backup_.file_paths(name);
    const std::string path = earlier.back();
    earlier.pop_back();
    session_.use_keyspace(name);
    LiveScanOptions scan = options_.scan;
    scan.shows_progress = !options_.quiet;
    scan.reads_what_is_left = true;
    KV_ASSIGN(const SavedFile file,
              save_keyspace(session_, store_,
                            {keyspace, backup_.map.partition_bits, earlier, path, scan}));
    saved.keys = file.keys;
    saved.files.back() = file.checksum;
    saved.may_lack_writes = !file.gap.empty();
    if (saved.may_lack_writes) gaps_[name] = file.gap;
    inform(file.summary);
    if (keyspace.kind == KeyspaceKind::cp) saved.transactions = SavedTransactions::whole;
    return file.why_torn.empty() ? Status() : note_torn(name, file.why_torn);
  }

  /// Returns an error if the keyspace must not be saved like that.
  Status note_torn(const std::string& name, const std::string& why) {
    if (options_.needs_whole_transactions)
      return fail(ErrorKind::unavailable, "its transactions cannot be kept whole, because " + why);
    backup_.saved.at(name).transactions = SavedTransactions::torn;
    gaps_[name] += std::string(gaps_[name].empty() ? "" : "; ") +
                   "it may contain only a part of some transactions, because " + why;
    return {};
  }

  /// Links the files of the keyspace's last backup, and leaves a place for a delta after them. Does
  /// nothing if there is no such backup, or if its chain is long enough.
  Status link_last_chain(const std::string& name) {
    const auto found = std::ranges::find_if(earlier_, [&](const ListedBackup& each) {
      return !each.backup ||
             (each.backup->map.cluster == backup_.map.cluster && each.backup->saved.contains(name));
    });
    if (found == earlier_.end()) return {};
    if (!found->backup) return fail(found->backup.error());
    const Backup& last = *found->backup;
    KV_ASSIGN(const auto files, verifier_.verify(last, name));
    if (is_long_chain(files)) return {};
    backup_.saved[name].files.resize(files.size() + 1);
    for (size_t i = 0; i < files.size(); ++i) {
      backup_.saved[name].files[i] = files[i].checksum;
      KV_TRY(BackupStore::link(last.file_path(name, i), backup_.file_path(name, i)));
    }
    return {};
  }

  Session& session_;
  BackupStore& store_;
  const BackupOptions& options_;
  const Messages& messages_;
  ChainVerifier verifier_;
  std::vector<ListedBackup> earlier_;
  Backup backup_;
  std::map<std::string, Error> failures_;    ///< By keyspace.
  std::map<std::string, std::string> gaps_;  ///< Why a saved keyspace is incomplete.
};

}  // namespace

Result<MadeBackup> make_backup(Session& session, const BackupOptions& options,
                               const Messages& messages) {
  KV_ASSIGN(const HeldMap held, held_map(session));
  // One name that is wrong, or whose keyspace was dropped, must not prevent the others' backup.
  ExitCode code = ExitCode::done;
  for (const std::string& name : options.keyspaces)
    if (held.map.keyspace(name) == nullptr)
      code = tell_usage(messages, "--keyspace " + printable(name) + ": there is no such keyspace");
  for (const std::string& name : options.excluded)
    if (held.map.keyspace(name) == nullptr && !options.quiet)
      messages.say("--exclude " + printable(name) + ": there is no such keyspace");
  const auto is_chosen = [&options](const Keyspace& each) { return options.is_chosen(each.name); };
  if (options.chooses_keyspaces() && std::ranges::none_of(held.map.keyspaces, is_chosen))
    return fail(ErrorKind::invalid, "no backup was made: the options leave no keyspace to save");
  ::umask(S_IRWXG | S_IRWXO);
  KV_ASSIGN(const auto store, BackupStore::open(options.directory));
  KV_ASSIGN(MadeBackup made, BackupRun(session, *store, options, messages).run(held.map));
  made.code = combine(made.code, code);
  return made;
}

}  // namespace kv
