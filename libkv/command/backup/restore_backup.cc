#include "libkv/command/backup/restore_backup.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "libkv/base/contains.h"
#include "libkv/cli/units.h"
#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/backup/backup_chain.h"
#include "libkv/command/backup/backup_directory.h"
#include "libkv/command/backup/restore_mark.h"
#include "libkv/command/backup/restore_plan.h"
#include "libkv/command/bulk/key_scan.h"
#include "libkv/command/bulk/resume_file.h"
#include "libkv/command/outcome.h"

namespace kv {

namespace {

/// Plans the protection and the size limit. Neither is ever removed or lowered.
void plan_guards(const Keyspace& saved, const Keyspace* there, bool gets_settings,
                 KeyspaceStep* step) {
  const bool is_unfinished = is_being_restored(there);
  const bool gets_guards = gets_settings || is_unfinished;
  step->protects = saved.is_protected && gets_guards && (there == nullptr || !there->is_protected);
  if (step->protects) step->text += "; it becomes protected";
  const uint64_t present = chosen_bytes_max(there), saved_limit = chosen_bytes_max(&saved);
  const uint64_t limit = gets_guards ? std::max(present, saved_limit) : present;
  step->final_bytes_max = limit;
  // The mark takes the place of a limit, so a keyspace that has one cannot carry it.
  const bool is_marked = present == 0 && (!step->has_keys || is_unfinished || limit != 0);
  step->wanted.bytes_max = is_marked ? kRestoringBytesMax : limit;
  if (limit == 0 && saved_limit != 0)
    step->text += "; it does not get the backup's size limit of " + format_size(saved_limit);
  if (limit != present) step->text += "; its size limit becomes " + format_size(limit);
  if (present != 0)
    step->text += "; its size limit of " + format_size(limit) + " applies to the restore";
}

Result<std::vector<KeyspaceStep>> plan_keyspaces(Session& session, const Backup& backup,
                                                 const ClusterMap& present,
                                                 const std::optional<std::string>& only,
                                                 const RestoreOptions& options) {
  std::vector<KeyspaceStep> steps;
  for (const Keyspace& keyspace : backup.map.keyspaces) {
    if ((only && *only != keyspace.name) || !backup.saved.contains(keyspace.name)) continue;
    const Keyspace* there = present.keyspace(keyspace.name);

    KV_TRY(ChainVerifier().verify(backup, keyspace.name));
    session.use_keyspace(keyspace.name);
    KV_ASSIGN(const bool is_empty, there != nullptr ? has_no_keys(session) : true);
    // A protected keyspace cannot be created anew, even if it is empty.
    const bool is_replaceable = there != nullptr && is_empty && !there->is_protected;
    KV_ASSIGN(KeyspaceStep step, plan_keyspace(backup.map, keyspace.name, present, is_replaceable));
    step.has_keys = !is_empty;
    const bool gets_settings = is_empty || options.restores_settings;
    const bool differs = step.action == KeyspaceStep::Action::alter ||
                         (there != nullptr && !is_being_restored(there) &&
                          ((keyspace.is_protected && !there->is_protected) ||
                           chosen_bytes_max(&keyspace) > there->bytes_max));
    if (!gets_settings && differs) {
      step.action = KeyspaceStep::Action::keep;
      step.text = "keyspace " + keyspace.name + " has keys, and keeps its settings" +
                  " (--restore-settings gives it the backup's)";
    }
    if (!options.keep_existing && !is_empty && keyspace.kind == KeyspaceKind::cp)
      step.text += "; locks and counters in it go back to the backup's values";
    plan_guards(keyspace, there, gets_settings, &step);
    steps.push_back(std::move(step));
  }
  return steps;
}

/// Changes the size limit only if it is still `from`, because an admin may have set another.
Status replace_size_limit(Session& session, const std::string& name, uint64_t from, uint64_t to,
                          const Messages& messages) {
  if (from == to) return {};
  std::optional<uint64_t> other;
  const auto replace = [&](const ClusterMap& map) -> Result<ClusterMap> {
    const Keyspace* keyspace = map.keyspace(name);
    if (keyspace == nullptr || keyspace->bytes_max == from)
      return with_changed_keyspace(map, name, {.bytes_max = to});
    other = keyspace->bytes_max;
    return fail(ErrorKind::conflict, "the size limit has changed");
  };
  KV_ASSIGN(HeldMap held, held_map(session));
  const Result<MapChanged> changed = change_map(session, std::move(held), messages, replace);
  if (!changed && !other) return fail(changed.error());
  if (other.value_or(to) != to)
    messages.say("the size limit of keyspace " + name + " was changed meanwhile, and stays so");
  return {};
}

Status take_step(Session& session, const KeyspaceStep& step, const ClusterMap& present,
                 const Messages& messages) {
  const std::string& name = step.wanted.name;
  if (step.action == KeyspaceStep::Action::alter)
    KV_TRY(change_keyspace(session, name, step.change, messages));
  if (step.action == KeyspaceStep::Action::replace) {
    // Time has passed since the plan.
    KV_ASSIGN(const bool is_empty, has_no_keys(session));
    if (!is_empty)
      return fail(ErrorKind::unavailable,
                  "keyspace " + name + " has got keys meanwhile: run this again");
    KV_TRY(drop_keyspace(session, name, present.keyspace(name)->id, messages));
  }
  const bool creates =
      step.action == KeyspaceStep::Action::replace || step.action == KeyspaceStep::Action::create;
  if (creates)
    KV_TRY(create_keyspace(session.client(), session.clock(), step.wanted,
                           session.settings().timeout, messages));
  if (!creates)
    KV_TRY(replace_size_limit(session, name, present.keyspace(name)->bytes_max,
                              step.wanted.bytes_max, messages));
  if (step.protects) KV_TRY(change_keyspace(session, name, {.is_protected = true}, messages));
  return {};
}

/// The files of --resume for one keyspace: its position, and the backup to which that belongs.
class KeyspacePosition {
 public:
  KeyspacePosition(const std::string& resume, const std::string& keyspace)
      : path_(resume + "." + keyspace + ".keys"), origin_path_(path_ + ".from") {}

  const std::string& path() const { return path_; }

  /// Two backups can begin with the same keys, so the position's own checksum does not suffice.
  Status check_origin(const Backup& backup) const {
    std::ifstream file(origin_path_);
    std::string identity, place;
    std::error_code error;
    if (!std::filesystem::exists(path_, error) || !std::getline(file, identity) ||
        !std::getline(file, place) || identity == identity_of(backup))
      return {};
    return fail(ErrorKind::invalid,
                "this restore began with the backup " + place + ", not with " + backup.path +
                    ", so nothing was done: give that backup to --from, or remove " + path_ +
                    " to start again");
  }

  Status save_origin(const Backup& backup) const {
    std::error_code error;
    const std::string temporary = origin_path_ + ".new";
    std::ofstream file(temporary);
    file << identity_of(backup) << '\n'
         << std::filesystem::absolute(backup.path, error).string() << '\n';
    file.close();
    if (file) std::filesystem::rename(temporary, origin_path_, error);
    if (file && !error) return {};
    return fail(ErrorKind::io,
                origin_path_ + ": cannot be written: give --resume a file in a writable directory");
  }

  Status remove() const {
    KV_TRY(ResumeFile::remove(path_));
    // Without a position, this file has no effect.
    std::error_code ignored;
    std::filesystem::remove(origin_path_, ignored);
    return {};
  }

 private:
  /// It stays the same if the backup is moved or copied.
  static std::string identity_of(const Backup& backup) {
    return backup.map.cluster.to_hex() + " " +
           std::to_string(backup.time.time_since_epoch().count());
  }

  const std::string path_, origin_path_;
};

/// A client may be limited to a keyspace that was dropped before the backup, so this does not check
/// the names, as with_client() would.
Status add_clients(Session& session, const std::vector<ClientAccess>& clients,
                   const ClusterMap& saved, const Messages& messages) {
  if (clients.empty() && saved.revoked_keys.empty()) return {};
  KV_ASSIGN(const HeldMap held, held_map(session));
  const bool takes_revoked = saved.cluster != held.map.cluster;
  if (clients.empty() && !takes_revoked) return {};
  const auto with_clients = [&](ClusterMap next) -> Result<ClusterMap> {
    ++next.epoch;
    next.reason = "clients restored";
    for (const ClientAccess& client : clients)
      if (!contains(next.clients, client) && !next.has_revoked(client.key))
        next.clients.push_back(client);
    // The cluster's own revoked keys stay. The voters remove duplicates and keys that are in use.
    const size_t room = takes_revoked ? ClusterMap::kRevokedKeysMax - next.revoked_keys.size() : 0;
    const auto count = static_cast<ptrdiff_t>(std::min(room, saved.revoked_keys.size()));
    next.revoked_keys.insert(next.revoked_keys.end(), saved.revoked_keys.end() - count,
                             saved.revoked_keys.end());
    KV_TRY(check(next));
    return next;
  };
  KV_TRY(change_map(session, held, messages, with_clients));
  return {};
}

/// Returns `no` if the backup lacks a keyspace that is wanted, or may lack writes of one.
ExitCode report_gaps(const Backup& backup, const std::optional<std::string>& only,
                     const Messages& messages) {
  ExitCode code = ExitCode::done;
  for (const auto& [name, saved] : backup.saved)
    if (only.value_or(name) == name && saved.is_incomplete()) code = ExitCode::no;
  for (const auto& [name, why] : backup.omitted) {
    if (only || why != Omission::failed) continue;
    messages.say(omission_text(name, why) +
                 ": restore it with --keyspace from an earlier one (see kv-backup --list)");
    code = ExitCode::no;
  }
  return code;
}

/// A forgotten --keyspace must not set all keyspaces of a running cluster back.
Result<bool> may_overwrite(const std::vector<KeyspaceStep>& steps, const Messages& messages) {
  std::string names;
  for (const KeyspaceStep& step : steps)
    if (step.has_keys) names += (names.empty() ? "" : ", ") + step.wanted.name;
  if (names.empty()) return true;
  if (can_ask()) return agree(messages, "overwrite keys in " + names + "?");
  return fail(ErrorKind::invalid, "this would overwrite keys in " + names +
                                      ", and there is no terminal to ask: agree with --yes, or "
                                      "restore less with --keyspace or --keep-existing");
}

}  // namespace

Result<ExitCode> restore_backup(Session& session, const RestoreOptions& options,
                                const std::optional<std::string>& only, const Messages& messages) {
  KV_ASSIGN(const Backup backup, find_backup({*options.from, options.as_of, only, !only}));
  KV_ASSIGN(const HeldMap held, held_map(session));
  KV_ASSIGN(const auto steps, plan_keyspaces(session, backup, held.map, only, options));
  for (const KeyspaceStep& step : steps)
    if (options.resume && step.has_keys)
      KV_TRY(KeyspacePosition(*options.resume, step.wanted.name).check_origin(backup));
  const ClientSteps clients = only ? ClientSteps() : plan_clients(backup.map, held.map);
  std::string plan = backup_title(backup) + ":\n";
  for (const KeyspaceStep& step : steps)
    plan += "  " + step.text + "; it gets " +
            std::to_string(backup.saved.at(step.wanted.name).keys) + " keys\n";
  for (const auto& [name, why] : backup.omitted)
    if (!only) plan += "  " + omission_text(name, why) + "\n";
  for (const std::string& text : clients.texts) plan += "  " + text + "\n";
  Output output;
  KV_TRY(output.write(plan));
  KV_TRY(output.flush());
  warn_if_incomplete(backup, messages, only);
  for (const KeyspaceStep& step : steps) {
    const Keyspace* there = held.map.keyspace(step.wanted.name);
    if (there == nullptr || !there->is_read_only) continue;
    if (!options.dry_run) return fail(ErrorKind::denied, read_only_text(there->name));
    messages.say(read_only_text(there->name));
  }
  if (options.dry_run) return report_gaps(backup, only, messages);
  if (!only && !options.yes && !options.keep_existing) {
    KV_ASSIGN(const bool is_agreed, may_overwrite(steps, messages));
    if (!is_agreed) {
      messages.say("nothing was restored");
      return ExitCode::no;
    }
  }

  for (const KeyspaceStep& step : steps) {
    session.use_keyspace(step.wanted.name);
    KV_TRY(take_step(session, step, held.map, messages));
  }
  ExitCode code = ExitCode::done;
  for (const KeyspaceStep& step : steps) {
    const std::string& name = step.wanted.name;
    session.use_keyspace(name);
    RestoreOptions own = options;
    own.keeps_position = true;  // Another keyspace may yet fail.
    const Result<bool> is_empty = has_no_keys(session);
    own.is_into_empty = is_empty.value_or(false);
    if (own.resume) {
      const KeyspacePosition position(*options.resume, name);
      own.resume = position.path();
      KV_TRY(is_empty);  // A position holds only if the keyspace has keys.
      if (*is_empty) KV_TRY(position.remove());
      KV_TRY(position.save_origin(backup));
    }
    KV_ASSIGN(const auto keys, open_chain(backup, name));
    const ExitCode restored = restore_keys(session, *keys, own, messages);
    if (restored == ExitCode::done)
      KV_TRY(
          replace_size_limit(session, name, step.wanted.bytes_max, step.final_bytes_max, messages));
    code = combine(code, restored);
  }
  // Clients come last, so that none takes a keyspace that is half restored for the truth.
  if (code == ExitCode::done) KV_TRY(add_clients(session, clients.added, backup.map, messages));
  if (code == ExitCode::done && options.resume && !options.keeps_position)
    for (const KeyspaceStep& step : steps)
      KV_TRY(KeyspacePosition(*options.resume, step.wanted.name).remove());
  if (code != ExitCode::done)
    messages.say(incomplete_restore_text(code) +
                 std::string(only || options.keep_existing || options.yes ? "" : ", with --yes"));
  return combine(code, report_gaps(backup, only, messages));
}

}  // namespace kv
