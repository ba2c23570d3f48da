#include "libkv/command/backup/restore_backup.h"

#include <cstdio>

#include "libkv/base/contains.h"
#include "libkv/cli/units.h"
#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/backup/backup_chain.h"
#include "libkv/command/backup/backup_directory.h"
#include "libkv/command/backup/restore_plan.h"
#include "libkv/command/bulk/key_scan.h"
#include "libkv/command/outcome.h"

namespace kv {

namespace {

Result<bool> has_no_keys(Session& session) {
  auto request = session.request<msg::ClientScan>();
  request.keys_only = request.strict = request.everywhere = true;
  request.coverage = msg::Coverage::incomplete;
  KV_ASSIGN(const auto page, KeyScan(session, {}, request, 1).next());
  return page.empty();
}

Result<std::vector<KeyspaceStep>> plan_keyspaces(Session& session, const Backup& backup,
                                                 const ClusterMap& present,
                                                 const std::optional<std::string>& only,
                                                 bool keeps_existing) {
  std::vector<KeyspaceStep> steps;
  for (const Keyspace& keyspace : backup.map.keyspaces) {
    if ((only && *only != keyspace.name) || !backup.saved.contains(keyspace.name)) continue;
    const Keyspace* there = present.keyspace(keyspace.name);

    KV_TRY(ChainVerifier().verify(backup, keyspace.name));
    session.use_keyspace(keyspace.name);
    // A protected keyspace cannot be created anew, even if it is empty.
    KV_ASSIGN(const bool is_empty,
              there != nullptr && !there->is_protected ? has_no_keys(session) : false);
    KV_ASSIGN(KeyspaceStep step, plan_keyspace(backup.map, keyspace.name, present, is_empty));
    if (keeps_existing && step.action == KeyspaceStep::Action::alter) {
      step.action = KeyspaceStep::Action::keep;
      step.text = "keyspace " + keyspace.name + " exists, and keeps its settings";
    }
    if (!keeps_existing && !is_empty && keyspace.kind == KeyspaceKind::cp && there != nullptr)
      step.text += "; locks and counters in it go back to the backup's values";
    step.protects = keyspace.is_protected &&
                    (there == nullptr || is_empty || (!keeps_existing && !there->is_protected));
    if (step.protects) step.text += "; it becomes protected";
    const uint64_t present_limit = there != nullptr ? there->bytes_max : 0;
    if (keyspace.bytes_max > present_limit && (there == nullptr || is_empty || !keeps_existing))
      step.bytes_max = keyspace.bytes_max;
    if (step.action == KeyspaceStep::Action::replace) step.wanted.bytes_max = present_limit;
    if (step.bytes_max == 0 && keyspace.bytes_max != 0 && present_limit == 0)
      step.text +=
          "; it does not get the backup's size limit of " + format_size(keyspace.bytes_max);
    if (present_limit != 0)
      step.text += "; its size limit of " + format_size(present_limit) + " applies to the restore";
    if (step.bytes_max != 0) step.text += "; its size limit becomes " + format_size(step.bytes_max);
    steps.push_back(std::move(step));
  }
  return steps;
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
  if (step.action == KeyspaceStep::Action::replace || step.action == KeyspaceStep::Action::create)
    KV_TRY(create_keyspace(session.client(), session.clock(), step.wanted,
                           session.settings().timeout, messages));
  if (step.protects) KV_TRY(change_keyspace(session, name, {.is_protected = true}, messages));
  return {};
}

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

ExitCode report_failed_keyspaces(const Backup& backup, const Messages& messages) {
  ExitCode code = ExitCode::done;
  for (const auto& [name, why] : backup.omitted) {
    if (why != Omission::failed) continue;
    messages.say(omission_text(name, why) +
                 ": restore it with --keyspace from an earlier one (see kv-backup --list)");
    code = ExitCode::no;
  }
  return code;
}

}  // namespace

Result<ExitCode> restore_backup(Session& session, const RestoreOptions& options,
                                const std::optional<std::string>& only, const Messages& messages) {
  KV_ASSIGN(const Backup backup, find_backup({*options.from, options.as_of, only, !only}));
  KV_ASSIGN(const HeldMap held, held_map(session));
  KV_ASSIGN(const auto steps,
            plan_keyspaces(session, backup, held.map, only, options.keep_existing));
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
  if (options.dry_run) return only ? ExitCode::done : report_failed_keyspaces(backup, messages);

  for (const KeyspaceStep& step : steps) {
    session.use_keyspace(step.wanted.name);
    KV_TRY(take_step(session, step, held.map, messages));
  }
  ExitCode code = ExitCode::done;
  for (const KeyspaceStep& step : steps) {
    const std::string& name = step.wanted.name;
    session.use_keyspace(name);
    RestoreOptions own = options;
    const Result<bool> is_empty = has_no_keys(session);
    own.is_into_empty = is_empty.value_or(false);
    if (own.resume) {
      *own.resume += "." + name + ".keys";
      // What an earlier run has restored may have been dropped since.
      KV_TRY(is_empty);
      if (*is_empty) static_cast<void>(std::remove(own.resume->c_str()));
    }
    KV_ASSIGN(const auto keys, open_chain(backup, name));
    code = combine(code, restore_keys(session, *keys, own, messages));
    if (step.bytes_max != 0 && code == ExitCode::done)
      KV_TRY(change_keyspace(session, step.wanted.name, {.bytes_max = step.bytes_max}, messages));
  }
  // Clients come last, so that none takes a keyspace that is half restored for the truth.
  if (code == ExitCode::done) KV_TRY(add_clients(session, clients.added, backup.map, messages));
  for (const KeyspaceStep& step : steps)
    for (const char* suffix : {".keys", ".keys.sum"})
      if (code == ExitCode::done && options.resume)
        static_cast<void>(std::remove((*options.resume + "." + step.wanted.name + suffix).c_str()));
  if (code != ExitCode::done) messages.say(incomplete_restore_text(code));
  return only ? code : combine(code, report_failed_keyspaces(backup, messages));
}

}  // namespace kv
