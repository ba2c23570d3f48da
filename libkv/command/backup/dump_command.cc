#include "libkv/command/backup/dump_command.h"

#include <bit>

#include <unistd.h>

#include "libkv/command/admin/keyspaces.h"
#include "libkv/command/ask_coordinators.h"
#include "libkv/command/backup/backup_chain.h"
#include "libkv/command/backup/backup_directory.h"
#include "libkv/command/backup/restore_mark.h"
#include "libkv/command/backup/save_keyspace.h"
#include "libkv/command/file_mode.h"
#include "libkv/command/keys/scan_command.h"
#include "libkv/command/outcome.h"
#include "libkv/command/report_path.h"
#include "libkv/frontend/missing_keyspace.h"

namespace kv {

namespace {

/// Returns the fields that a dump needs. It does not read the map, which only an admin may do.
Result<Keyspace> keyspace_to_dump(Session& session) {
  const ClientSettings& settings = session.settings();
  KV_ASSIGN(const Report all, list_keyspaces(session.client(), session.clock(), settings.timeout));
  const Result<Report> found = keyspace_of(all, settings.keyspace);
  if (!found) return fail(missing_keyspace(settings.keyspace));
  Keyspace keyspace{
      .id = static_cast<KeyspaceId>(number_at(*found, {"id"})),
      .name = settings.keyspace,
      .kind = text_at(*found, {"kind"}) == "cp" ? KeyspaceKind::cp : KeyspaceKind::ap,
      .groups = {text_at(*found, {"group_by"}), number_at(*found, {"group_fields"}, 1)}};
  keyspace.bytes_max = number_at(*found, {"bytes_max"});
  return keyspace;
}

Result<SavedFile> stream_keys(Session& session, const LiveScanOptions& scan, DumpWriter& writer,
                              const Messages& messages) {
  LiveKeys keys(session, scan);
  KV_TRY(writer.write_keys(keys));
  keys.scan().warn_if_doubtful(messages);
  return SavedFile{.summary = keys.summary(), .why_torn = {}, .gap = keys.scan().gap()};
}

/// A key may have to be read again until the end, so nothing is written before all are read.
Result<SavedFile> write_atomic_keys(Session& session, const Keyspace& keyspace,
                                    const LiveScanOptions& scan, DumpWriter& writer) {
  KV_ASSIGN(const Informed cluster, ask_first(session.client(), session.clock(), "cluster",
                                              Report(), session.settings().timeout));
  const auto bits =
      static_cast<unsigned>(std::countr_zero(number_at(cluster.report, {"partitions"})));
  UnnamedFiles files;
  Result<ReadKeyspace> read = read_keyspace(session, files, keyspace, bits, scan);
  if (!read && exit_code_of(read.error().kind) == ExitCode::local)
    read.error().what +=
        "; the dump of a cp keyspace needs a temporary copy: set TMPDIR to a writable directory "
        "with enough space";
  if (!read) return fail(read.error());
  KV_ASSIGN(const Keyspace present, keyspace_to_dump(session));
  if (present.id != keyspace.id)
    return fail(ErrorKind::unavailable,
                "keyspace " + keyspace.name + " was emptied or recreated meanwhile");
  SavedFile& saved = read->saved;
  if (!saved.why_torn.empty()) {
    saved.gap += std::string(saved.gap.empty() ? "" : "; ") +
                 "transactions cannot be kept atomic, because " + saved.why_torn;
    if (!scan.accepts_gaps()) return fail(ErrorKind::unavailable, saved.gap);
  }
  KV_TRY(writer.write_keys(*read->keys));
  return saved;
}

Result<ExitCode> dump_cluster(const DumpOptions& options, const ClientFlags& flags,
                              const Messages& messages) {
  KV_ASSIGN(Session session, Session::open(flags));
  KV_ASSIGN(const Keyspace keyspace, keyspace_to_dump(session));
  const Error unfinished{ErrorKind::unavailable, unfinished_restore_text(keyspace.name)};
  if (is_being_restored(&keyspace) && !options.scan.accepts_gaps()) return fail(unfinished);
  Output output;
  DumpWriter writer(output);
  Result<SavedFile> dumped = keyspace.kind == KeyspaceKind::cp
                                 ? write_atomic_keys(session, keyspace, options.scan, writer)
                                 : stream_keys(session, options.scan, writer, messages);
  if (!dumped) {
    if (dumped.error().kind == ErrorKind::unavailable && !options.scan.accepts_gaps())
      dumped.error().what +=
          "; kv-status names the cure, and --sloppy --r 1 dumps what can be read";
    return fail(dumped.error());
  }
  // A restore may also have begun during the scan.
  KV_ASSIGN(const Keyspace after, keyspace_to_dump(session));
  if (is_being_restored(&keyspace) || is_being_restored(&after)) {
    if (!options.scan.accepts_gaps()) return fail(unfinished);
    dumped->gap += (dumped->gap.empty() ? "" : "; ") + unfinished.what;
  }
  KV_TRY(writer.finish(!dumped->gap.empty()));
  if (!dumped->gap.empty()) messages.say("warning: the dump is incomplete: " + dumped->gap);
  KV_TRY(output.finish());
  messages.say(dumped->summary);
  return ExitCode::done;
}

/// Prints the lines that kv-scan --jsonl would have printed.
Result<ExitCode> print_as_scan(KeySource& keys, bool has_ttl, RecordWriter& writer,
                               const Messages& messages) {
  ScanOptions scan;
  scan.json_lines = true;
  uint64_t with_siblings = 0;
  for (;;) {
    KV_ASSIGN(const auto key, keys.next());
    if (!key) break;
    msg::KeyRecord found{key->key, {}, 0};
    for (const DumpedSibling& dumped : key->siblings) {
      Sibling sibling;
      sibling.value = dumped.value;
      sibling.expiry = dumped.expiry;
      found.record.siblings.push_back(std::move(sibling));
    }
    const Status shown = write_scanned(found, scan, {}, has_ttl, writer);
    if (!shown && shown.error().kind != ErrorKind::conflict) return fail(shown.error());
    if (!shown) ++with_siblings;
  }
  if (with_siblings == 0) return ExitCode::done;
  messages.say(std::to_string(with_siblings) +
               " of the keys have siblings, and are printed without a value: to see those, restore "
               "the dump into a scratch keyspace");
  return ExitCode::conflict;
}

struct OpenedBackup {
  std::unique_ptr<KeySource> keys;
  std::string name;  ///< Of the keyspace and the backup.
  std::shared_ptr<Descriptor> read_lock;
  bool is_incomplete = false;
  bool has_ttl = false;
};

Result<OpenedBackup> open_verified(const DumpOptions& options, const ClientFlags& flags,
                                   const Messages& messages) {
  KV_ASSIGN(const Settings settings, load_settings(setting_sources(flags)));
  const std::string keyspace(settings.text("client.keyspace"));
  KV_ASSIGN(const Backup backup, find_backup({*options.from, options.as_of, keyspace}));
  KV_TRY(ChainVerifier().verify(backup, keyspace));
  warn_if_incomplete(backup, messages, keyspace);
  KV_ASSIGN(auto keys, open_chain(backup, keyspace, options.scan.prefix.value_or("")));
  const Keyspace* saved = backup.map.keyspace(keyspace);
  return OpenedBackup{std::move(keys), "keyspace " + keyspace + " of backup " + backup.path,
                      backup.read_lock, backup.saved.at(keyspace).is_incomplete(),
                      saved != nullptr && saved->ttl != Duration::zero()};
}

Result<ExitCode> dump_backup(const DumpOptions& options, const ClientFlags& flags,
                             const Messages& messages) {
  KV_ASSIGN(const OpenedBackup backup, open_verified(options, flags, messages));
  Output output;
  DumpWriter writer(output);
  KV_TRY(writer.write_keys(*backup.keys));
  KV_TRY(writer.finish(backup.is_incomplete));
  KV_TRY(output.finish());
  messages.say("dumped " + std::to_string(writer.counts().keys) + " keys from " + backup.name);
  return backup.is_incomplete ? ExitCode::no : ExitCode::done;
}

Result<ExitCode> print_backup(const DumpOptions& options, const ClientFlags& flags,
                              const Messages& messages) {
  const Result<OpenedBackup> backup = open_verified(options, flags, messages);
  if (backup) messages.say("reading " + backup->name);
  Output output;
  RecordWriter writer(output, RecordFormat::json_lines);
  Result<ExitCode> code = backup.and_then([&](const OpenedBackup& opened) {
    return print_as_scan(*opened.keys, opened.has_ttl, writer, messages);
  });
  if (!code) writer.miss();
  if (code && backup->is_incomplete) code = combine(*code, ExitCode::no);
  KV_TRY(writer.finish());
  KV_TRY(output.finish());
  return code;
}

}  // namespace

ExitCode run_dump(const DumpOptions& options, const ClientFlags& flags, const Messages& messages) {
  if (!options.from && options.as_of) return tell_usage(messages, "--as-of needs --from");
  if (!options.from && options.json_lines)
    return tell_usage(messages, "--jsonl needs --from: to read the cluster, use kv-scan --jsonl");
  if (options.from && options.scan.accepts_gaps())
    return tell_usage(messages,
                      "--r and --sloppy cannot be used with --from, which reads no replicas");
  if (!options.json_lines && ::isatty(STDOUT_FILENO) != 0)
    return tell_usage(messages, "stdout is a terminal, and a dump is binary: use kv-dump >FILE");
  make_private_if_empty(STDOUT_FILENO);
  const auto run = options.json_lines ? print_backup : options.from ? dump_backup : dump_cluster;
  const Result<ExitCode> code = run(options, flags, messages);
  return code ? *code : tell_failure(messages, code.error());
}

}  // namespace kv
