#include "libkv/command/backup/backup_command.h"

#include <sys/stat.h>

#include "libkv/command/admin/map_proposal.h"
#include "libkv/command/backup/backup_directory.h"
#include "libkv/command/backup/dump_command.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"

namespace kv {

namespace {

Report backup_report(const Backup& backup) {
  Report keyspaces = Report::array();
  for (const auto& [name, keys] : backup.keys)
    keyspaces.append(Report::object().set("name", name).set("keys", keys));
  Report report = Report::object().set("path", backup.path).set("time", backup.time);
  report.set("cluster", backup.map.cluster.to_hex()).set("clients", backup.map.clients.size());
  return report.set("keyspaces", std::move(keyspaces));
}

Result<Backup> verify_backup(const std::string& path, const Messages& messages) {
  KV_ASSIGN(Backup backup, find_backup(path));
  for (const auto& [name, keys] : backup.keys) {
    KV_TRY(verify_dump(backup, name));
    messages.say("keyspace " + name + " is whole, with " + std::to_string(keys) + " keys");
  }
  return backup;
}

Result<Backup> make_backup(const BackupOptions& options, const ClientFlags& flags,
                           const Messages& messages) {
  KV_ASSIGN(Session session, Session::open(flags));
  KV_ASSIGN(const HeldMap held, held_map(session));
  ::umask(S_IRWXG | S_IRWXO);
  KV_ASSIGN(const auto backup,
            NewBackup::begin(options.directory, held.map, session.cluster_time()));
  for (const Keyspace& keyspace : held.map.keyspaces) {
    session.use_keyspace(keyspace.name);
    const Status added = backup->add_dump(
        keyspace.name, [&](ByteSink& sink) { return write_dump(session, {}, sink, messages); });
    if (!added)
      return fail(added.error().kind,
                  "no backup was made: keyspace " + keyspace.name + ": " + added.error().what);
  }
  KV_ASSIGN(const HeldMap after, held_map(session));
  for (const Keyspace& keyspace : held.map.keyspaces) {
    const Keyspace* now = after.map.keyspace(keyspace.name);
    if (now != nullptr && now->id != keyspace.id)
      return fail(ErrorKind::unavailable, "no backup was made: keyspace " + keyspace.name +
                                              " was emptied or made anew meanwhile");
  }
  KV_ASSIGN(const std::string path, backup->commit());
  if (options.keep) {
    KV_ASSIGN(const std::vector<std::string> removed, backup->keep_newest(*options.keep));
    for (const std::string& old : removed) messages.say("removed " + old);
  }
  return find_backup(path);
}

}  // namespace

ExitCode run_backup(const BackupOptions& options, const ClientFlags& flags,
                    const Messages& messages) {
  if (options.directory.empty()) return tell_usage(messages, "DIR is empty");
  if (options.keep == 0u) return tell_usage(messages, "--keep 0 would remove the new backup, too");
  if (options.keep && options.verify)
    return tell_usage(messages, "--verify does not go with --keep");
  const Result<Backup> backup = options.verify ? verify_backup(options.directory, messages)
                                               : make_backup(options, flags, messages);
  if (!backup) return tell_failure(messages, backup.error());
  return print(messages, options.json ? json_line(backup_report(*backup)) : backup->path + "\n");
}

}  // namespace kv
