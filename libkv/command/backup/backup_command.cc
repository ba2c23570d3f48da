#include "libkv/command/backup/backup_command.h"

#include <filesystem>

#include "libkv/cli/units.h"
#include "libkv/command/backup/backup_chain.h"
#include "libkv/command/backup/backup_directory.h"
#include "libkv/command/backup/make_backup.h"
#include "libkv/command/keys/shown_record.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/command/text_table.h"

namespace kv {

namespace {

/// Returns the size of the dumps and deltas that the backup has written itself.
uint64_t new_bytes_of(const Backup& backup) {
  uint64_t bytes = 0;
  for (const auto& [name, saved] : backup.saved) {
    std::error_code error;
    const uint64_t size =
        std::filesystem::file_size(backup.file_path(name, saved.files.size() - 1), error);
    bytes += error ? 0 : size;
  }
  return bytes;
}

Report backup_report(const Backup& backup) {
  Report keyspaces = Report::array(), lacks = Report::array();
  for (const auto& [name, saved] : backup.saved) {
    Report keyspace = Report::object().set("name", name).set("keys", saved.keys);
    keyspace.set("complete", saved.is_known_complete());
    if (backup.may_be_torn(name) || saved.transactions == SavedTransactions::whole)
      keyspace.set("whole_transactions", !backup.may_be_torn(name));
    keyspaces.append(std::move(keyspace));
  }
  for (const auto& [name, why] : backup.omitted)
    lacks.append(Report::object().set("name", name).set("reason", to_string(why)));
  Report report = Report::object().set("path", backup.path).set("time", time_text(backup.time));
  report.set("cluster", backup.map.cluster.to_hex()).set("clients", backup.map.clients.size());
  report.set("keyspaces", std::move(keyspaces)).set("lacks", std::move(lacks));
  return report.set("incremental", backup.is_incremental()).set("new_bytes", new_bytes_of(backup));
}

std::vector<std::string> backup_row(const ListedBackup& listed) {
  const std::string time = time_text(listed.time).substr(0, 19) + "Z";
  if (!listed.backup) return {listed.path, time, "unreadable", "-", "-", "-", "-"};
  const Backup& backup = *listed.backup;
  uint64_t keys = 0;
  for (const auto& [name, saved] : backup.saved) keys += saved.keys;
  std::string lacks;
  for (const auto& [name, why] : backup.omitted)
    lacks.append(lacks.empty() ? "" : ",").append(name).append(":").append(to_string(why));
  for (const auto& [name, saved] : backup.saved) {
    if (saved.may_lack_writes)
      lacks.append(lacks.empty() ? "" : ",").append(name).append(":incomplete");
    if (saved.is_unchecked)
      lacks.append(lacks.empty() ? "" : ",").append(name).append(":unchecked");
    if (saved.transactions == SavedTransactions::torn)
      lacks.append(lacks.empty() ? "" : ",").append(name).append(":whole-transactions");
  }
  return {listed.path,
          time,
          backup.is_incremental() ? "incremental" : "full",
          std::to_string(backup.saved.size()),
          std::to_string(keys),
          size_text(new_bytes_of(backup)),
          lacks.empty() ? "-" : lacks};
}

Result<ExitCode> print_backup_list(const BackupOptions& options, const Messages& messages) {
  KV_ASSIGN(const auto all, list_backups(options.directory));
  ExitCode code = ExitCode::done;
  Report reports = Report::array();
  TextTable table({"BACKUP", "BEGUN", "KIND", "KEYSPACES", "KEYS", "NEW", "LACKS"});
  for (auto each = all.rbegin(); each != all.rend(); ++each) {
    table.add(backup_row(*each));
    if (each->backup) {
      reports.append(backup_report(*each->backup));
      warn_if_incomplete(*each->backup, messages);
    } else {
      reports.append(
          Report::object().set("path", each->path).set("error", each->backup.error().what));
      code = combine(code, tell_failure(messages, each->backup.error()));
    }
  }
  return combine(code, print(messages, options.json ? json_line(reports) : table.text()));
}

Result<MadeBackup> verify_backup(const BackupOptions& options, const Messages& messages) {
  KV_ASSIGN(Backup backup, find_backup({options.directory}));
  ExitCode code = ExitCode::done;
  for (const auto& [name, saved] : backup.saved) {
    KV_TRY(ChainVerifier().verify(backup, name));
    const bool is_whole = saved.is_known_complete() && !backup.may_be_torn(name);
    if (saved.is_incomplete() || (backup.may_be_torn(name) && options.needs_whole_transactions))
      code = ExitCode::no;
    if (!options.quiet)
      messages.say("keyspace " + name + (is_whole ? " is whole" : " is undamaged") + ", with " +
                   std::to_string(saved.keys) + " keys");
  }
  warn_if_incomplete(backup, messages);
  for (const auto& [name, why] : backup.omitted) {
    if (why == Omission::failed) code = ExitCode::no;
    if (why == Omission::failed || !options.quiet) messages.say(omission_text(name, why));
  }
  return MadeBackup{std::move(backup), code};
}

Status check_backup_options(const BackupOptions& options) {
  const auto usage = [](const char* what) { return fail(ErrorKind::invalid, what); };
  if (options.directory.empty()) return usage("DIR is empty");
  if (options.keep == 0u) return usage("--keep 0 would remove the new backup, too");
  if (options.verify && options.list) return usage("--verify and --list exclude each other");
  if (options.quiet && options.list) return usage("--quiet and --list exclude each other");
  if (options.needs_whole_transactions && options.list)
    return usage("--whole-transactions and --list exclude each other");
  if (!options.keyspaces.empty() && !options.excluded.empty())
    return usage("--keyspace and --exclude exclude each other");
  if ((options.verify || options.list) &&
      (options.keep || options.incremental || options.chooses_keyspaces() ||
       options.scan.accepts_gaps()))
    return usage(
        "--verify and --list make no backup, so they take no --keep, --incremental, --keyspace, "
        "--exclude, --r or --sloppy");
  return {};
}

Result<ExitCode> perform_backup(const BackupOptions& options, const ClientFlags& flags,
                                const Messages& messages) {
  KV_TRY(check_backup_options(options));
  if (options.list) return print_backup_list(options, messages);
  const auto make = [&](Session session) { return make_backup(session, options, messages); };
  KV_ASSIGN(const MadeBackup made, options.verify ? verify_backup(options, messages)
                                                  : Session::open(flags).and_then(make));
  if (options.quiet && !options.json) return made.code;
  return combine(made.code, print(messages, options.json ? json_line(backup_report(made.backup))
                                                         : made.backup.path + "\n"));
}

}  // namespace

ExitCode run_backup(const BackupOptions& options, const ClientFlags& flags,
                    const Messages& messages) {
  const Result<ExitCode> code = perform_backup(options, flags, messages);
  return code ? *code : tell_failure(messages, code.error());
}

}  // namespace kv
