#include "libkv/command/backup/restore_range.h"

#include <algorithm>

#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/backup/backup_chain.h"
#include "libkv/command/backup/backup_directory.h"
#include "libkv/command/backup/key_comparison.h"
#include "libkv/command/backup/live_keys.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/frontend/put_ttl.h"

namespace kv {

namespace {

/// A restore writes either all changed keys, or only those that it deletes or makes smaller.
enum class Pass { all, shrinking };

/// Yields the keys that a restore must write. A key without siblings must be deleted.
class RangeChanges final : public KeySource {
 public:
  RangeChanges(Session& session, KeySource& saved, const RestoreOptions& options, Pass pass)
      : session_(session),
        options_(options),
        pass_(pass),
        live_(session,
              {.prefix = options.prefix, .shows_progress = false, .is_for_comparison = true}),
        comparison_(saved, live_) {}

  Result<std::optional<DumpedKey>> next() override {
    for (;;) {
      KV_ASSIGN(auto key, comparison_.next());
      // One key is compared as a prefix, in which it comes first.
      if (!key || (!options_.keys.empty() && key->saved.key.view() != options_.prefix))
        return std::nullopt;
      KV_TRY(drop_expired(session_, &key->saved));
      has_saved_key_ = has_saved_key_ || !key->saved.siblings.empty();
      uint64_t& count = count_for(*key);
      ++count;
      if (&count != &to_restore_ && &count != &to_delete_) continue;
      const bool shrinks = &count == &to_delete_ ||
                           (!key->live.siblings.empty() && key->saved.bytes() < key->live.bytes());
      if (pass_ == Pass::all || shrinks) return own_copy(std::move(key->saved));
    }
  }

  bool has_found_keys() const {
    return to_restore_ + to_delete_ + unchanged_ + expired_ + kept_ > 0;
  }

  bool has_saved_key() const { return has_saved_key_; }

  std::string text() const {
    std::string text =
        std::to_string(to_restore_) + (options_.dry_run ? " to restore, " : " restored, ") +
        std::to_string(to_delete_) + (options_.dry_run ? " to delete, " : " deleted, ") +
        std::to_string(unchanged_) + " unchanged";
    if (expired_ > 0) text += ", " + std::to_string(expired_) + " expired";
    if (kept_ > 0) text += ", " + std::to_string(kept_) + " kept";
    if (kept_ > 0 && !options_.keep_existing) text += " that --exact would delete";
    return text;
  }

 private:
  uint64_t& count_for(const ComparedKey& key) {
    const auto& saved = key.saved.siblings;
    const auto& live = key.live.siblings;
    if (live.empty()) return saved.empty() ? expired_ : to_restore_;
    if (saved.empty()) return options_.exact ? to_delete_ : kept_;
    const auto is_same = [](const DumpedSibling& a, const DumpedSibling& b) {
      return a.value == b.value &&
             a.expiry.value_or(kNeverExpires) == b.expiry.value_or(kNeverExpires);
    };
    if (std::ranges::equal(saved, live, is_same)) return unchanged_;
    return options_.keep_existing ? kept_ : to_restore_;
  }

  Session& session_;
  const RestoreOptions& options_;
  const Pass pass_;
  LiveKeys live_;
  KeyComparison comparison_;
  uint64_t to_restore_ = 0, to_delete_ = 0, unchanged_ = 0, expired_ = 0, kept_ = 0;
  bool has_saved_key_ = false;
};

/// Returns the keyspace, if it can be restored into.
Result<Report> range_target(Session& session, const RestoreOptions& options,
                            const Messages& messages) {
  const std::string& name = session.settings().keyspace;
  KV_ASSIGN(const Report all,
            list_keyspaces(session.client(), session.clock(), session.settings().timeout));
  Result<Report> keyspace = keyspace_of(all, name);
  if (!keyspace)
    return fail(ErrorKind::invalid,
                "no keyspace " + printable(name) +
                    ": create it, or restore all of it without --key, --prefix and --exact");
  if (!flag_at(*keyspace, {"read_only"})) return keyspace;
  if (!options.dry_run) return fail(ErrorKind::denied, read_only_text(name));
  messages.say(read_only_text(name));
  return keyspace;
}

Result<ExitCode> restore_prefix(Session& session, const Backup& backup,
                                const RestoreOptions& options, bool has_limit, Output& output,
                                const Messages& messages) {
  const std::string& name = session.settings().keyspace;
  KV_ASSIGN(const auto saved, open_chain(backup, name, options.prefix.value_or("")));
  // Under a size limit, the keys that make room must go before those that need it.
  const bool makes_room_first = !options.dry_run && has_limit;
  RangeChanges changes(session, *saved, options, makes_room_first ? Pass::shrinking : Pass::all);
  for (bool has_more = options.dry_run; has_more;) {
    KV_ASSIGN(const auto key, changes.next());
    has_more = key.has_value();
  }
  ExitCode code =
      options.dry_run ? ExitCode::done : restore_keys(session, changes, options, messages);
  if (makes_room_first && code == ExitCode::done) {
    KV_ASSIGN(const auto again, open_chain(backup, name, options.prefix.value_or("")));
    RangeChanges rest(session, *again, options, Pass::all);
    code = restore_keys(session, rest, options, messages);
  }
  if (code != ExitCode::done) {
    messages.say(incomplete_restore_text(code));
    return code;
  }
  const bool is_key = !options.keys.empty();
  if (is_key && !options.exact && !changes.has_saved_key()) {
    messages.say(options.prefix.value_or(""),
                 "the backup lacks this key, or its saved value has expired: see --as-of");
    return ExitCode::no;
  }
  if (!is_key && options.prefix && !changes.has_found_keys())
    messages.say(
        "warning: neither the backup nor the keyspace has a key with this prefix, which is taken "
        "literally");
  const std::string range =
      options.prefix ? (is_key ? ", key '" : ", prefix '") + printable(*options.prefix) + "'" : "";
  KV_TRY(output.write("  keyspace " + name + range + ": " + changes.text() + "\n"));
  KV_TRY(output.flush());
  return ExitCode::done;
}

}  // namespace

Result<ExitCode> restore_range(Session& session, const RestoreOptions& options,
                               const Messages& messages) {
  const std::string& name = session.settings().keyspace;
  KV_ASSIGN(const Backup backup, find_backup({*options.from, options.as_of, name}));
  if (options.exact && backup.saved.at(name).may_lack_writes && !is_backup(*options.from))
    return fail(ErrorKind::invalid,
                "keyspace " + name + " in " + backup.path +
                    " is incomplete, so --exact could delete keys that it only lacks: name this "
                    "backup or a complete one with --from (see kv-backup --list)");
  KV_ASSIGN(const Report keyspace, range_target(session, options, messages));
  KV_TRY(ChainVerifier().verify(backup, name));
  Output output;
  KV_TRY(output.write(backup_title(backup) + ":\n"));
  KV_TRY(output.flush());
  warn_if_incomplete(backup, messages, name);
  const bool has_limit = number_at(keyspace, {"bytes_max"}) != 0;
  ExitCode code = backup.saved.at(name).is_incomplete() ? ExitCode::no : ExitCode::done;
  if (options.keys.empty()) {
    KV_ASSIGN(const ExitCode restored,
              restore_prefix(session, backup, options, has_limit, output, messages));
    return combine(code, restored);
  }
  for (RestoreOptions one = options; const std::string& key : options.keys) {
    one.prefix = key;
    KV_ASSIGN(const ExitCode restored,
              restore_prefix(session, backup, one, has_limit, output, messages));
    code = combine(code, restored);
  }
  return code;
}

}  // namespace kv
