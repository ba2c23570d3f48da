#include "libkv/command/keys/sync_command.h"

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include <fcntl.h>
#include <unistd.h>

#include "libkv/base/descriptor.h"
#include "libkv/cli/units.h"
#include "libkv/command/bulk/key_scan.h"
#include "libkv/command/keys/sync_plan.h"
#include "libkv/command/outcome.h"

namespace kv {

namespace {

/// Any file that cannot be read is an error, because its key would otherwise be deleted.
Result<WantedKeys> read_wanted_files(const std::filesystem::path& directory,
                                     const TxnOptions& options) {
  WantedKeys wanted;
  size_t bytes = 0;
  std::error_code error;
  std::filesystem::path path = directory;
  std::filesystem::recursive_directory_iterator entry(directory, error), end;
  for (; !error && entry != end; entry.increment(error)) {
    path = entry->path();
    const std::filesystem::file_type type = entry->symlink_status(error).type();
    if (error) break;
    // A repository's own files may hold credentials, and have its whole history.
    if (path.filename() == ".git") entry.disable_recursion_pending();
    if (path.filename() == ".git" || type == std::filesystem::file_type::directory) continue;
    if (type != std::filesystem::file_type::regular)
      return fail(
          ErrorKind::invalid,
          printable(path.native()) +
              ": is a symbolic link or a special file: replace it with a file, or remove it");
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
    if (!file.valid())
      return fail(ErrorKind::io, printable(path.native()) + ": " + std::strerror(errno));
    DescriptorSource source(file.get(), path);
    Result<std::string> value = read_all(source, limits::value_bytes_max_ceiling);
    if (!value)
      return fail(value.error().kind,
                  printable(path.native()) + ": " + without_path(path, value.error()));
    bytes += value->size();
    if (bytes > kWantedBytesMax)
      return fail(ErrorKind::invalid,
                  "the files are over the limit of " + format_size(kWantedBytesMax));
    wanted.lines.push_back(
        {SharedBytes(options.sync.value_or("") + path.lexically_relative(directory).native()),
         msg::TxnAction::put, SharedBytes(std::move(*value))});
    set_expiry(options.expiry, &wanted.lines.back());
  }
  if (error) return fail(ErrorKind::io, printable(path.native()) + ": " + error.message());
  return wanted;
}

Result<WantedKeys> read_wanted(Session& session, const TxnOptions& options) {
  if (!options.keys.empty()) return read_wanted_files(options.keys[0], options);
  KV_TRY(session.learn_cluster());
  DescriptorSource source(STDIN_FILENO, "stdin");
  return read_wanted_lines(source, options.expiry, session.origin());
}

/// Returns false if the user declines. Errors: invalid (there is no terminal).
Result<bool> confirm_deletes(const SyncPlan& plan, const Messages& messages) {
  constexpr size_t kShownMax = 10;
  std::string shown;
  size_t count = 0;
  for (const msg::TxnKey& change : plan.changes)
    if (change.action == msg::TxnAction::remove && ++count <= kShownMax)
      shown += (count > 1 ? ", " : "") + printable(change.key.view());
  if (count == 0) return true;
  if (count > kShownMax) shown += " and " + std::to_string(count - kShownMax) + " more";
  // stdin may have been the input.
  if (const Descriptor terminal(::open("/dev/tty", O_RDONLY | O_CLOEXEC)); terminal.valid())
    ::dup2(terminal.get(), STDIN_FILENO);
  if (!can_ask())
    return fail(ErrorKind::invalid, "nothing was stored, because deleting " + shown +
                                        " needs confirmation: pass --yes");
  return agree(messages, "delete " + shown + "?");
}

Status check_sync(const TxnOptions& options) {
  const auto usage = [](const char* what) { return fail(ErrorKind::invalid, what); };
  if (options.with || options.print)
    return usage("--sync cannot be combined with --with or --print");
  if (options.keys.size() != (options.json_lines ? 0 : 1))
    return usage("--sync needs either one directory, or --jsonl for lines on stdin");
  const std::string prefix = options.sync.value_or("");
  if (prefix.empty()) return usage("--sync needs a prefix that is not empty");
  // The prefix `config` would store the file `port` as `configport`, and delete `configuration`.
  if (!options.json_lines && std::isalnum(static_cast<unsigned char>(prefix.back())) != 0)
    return usage("the prefix of a directory must end with a separator, as config/ does");
  return check_expiry_options(options.expiry);
}

/// Reads the input and a snapshot of the prefix, compares them, asks before it deletes, and
/// commits.
Result<ExitCode> sync_prefix(const TxnOptions& options, const ClientFlags& flags,
                             const Messages& messages) {
  KV_TRY(check_sync(options));
  KV_ASSIGN(Session session, Session::open(flags));
  KV_ASSIGN(const WantedKeys wanted, read_wanted(session, options));
  KV_TRY(check_wanted(options.sync.value_or(""), wanted,
                      [&session] { return session.agreed_time(); }));
  KV_ASSIGN(const RangeSnapshot present,
            read_range_snapshot(session, {.keyspace = {}, .range = {options.sync, {}, {}}}));
  KV_ASSIGN(const SyncPlan plan, plan_sync(wanted, present.records));
  if (plan.newer_keys > 0)
    messages.say("keys that the export did not have were left alone: " +
                 std::to_string(plan.newer_keys));
  if (plan.changes.empty()) return ExitCode::done;

  auto txn = session.request<msg::ClientTxn>();
  txn.keys = plan.changes;
  if (const ExitCode printed = options.dry_run ? print(messages, plan.difference) : ExitCode::done;
      printed != ExitCode::done)
    return printed;
  if (const Status fits = check_transaction(txn, limits::value_bytes_max_ceiling); !fits)
    return fail(ErrorKind::invalid,
                "nothing was stored: " + fits.error().what + "; sync longer prefixes one by one");
  if (options.dry_run) {
    for (msg::TxnKey& key : txn.keys)
      key = {.key = key.key,
             .action = msg::TxnAction::check,
             .condition = key.condition,
             .version = key.version};
  } else if (!options.yes) {
    KV_ASSIGN(const bool agrees, confirm_deletes(plan, messages));
    if (!agrees) {
      messages.say("nothing was stored");
      return ExitCode::no;
    }
  }
  KV_TRY(transact(session, std::move(txn)));
  return ExitCode::done;
}

}  // namespace

ExitCode run_sync(const TxnOptions& options, const ClientFlags& flags, const Messages& messages) {
  const Result<ExitCode> code = sync_prefix(options, flags, messages);
  return code ? *code : tell_failure(messages, code.error());
}

}  // namespace kv
