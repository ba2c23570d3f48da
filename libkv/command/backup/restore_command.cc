#include "libkv/command/backup/restore_command.h"

#include <filesystem>

#include <unistd.h>

#include "libkv/base/contains.h"
#include "libkv/command/backup/restore_backup.h"
#include "libkv/command/backup/restore_range.h"
#include "libkv/command/outcome.h"

namespace kv {

namespace {

Status check_restore_options(const RestoreOptions& options, const ClientFlags& flags) {
  const auto usage = [](const char* what) { return fail(ErrorKind::invalid, what); };
  if (std::error_code error; options.from && std::filesystem::is_regular_file(*options.from, error))
    return fail(ErrorKind::invalid,
                *options.from + " is a file, but --from needs a directory of kv-backup: " +
                    "restore a dump with kv-restore --keyspace NAME <" + *options.from);
  if (options.dry_run && !options.from) return usage("--dry-run needs --from");
  if ((options.as_of || options.is_range()) && !options.from)
    return usage("--as-of, --key, --prefix and --exact need --from");
  if (!options.from && ::isatty(STDIN_FILENO) != 0)
    return usage("stdin is a terminal: give a dump with <FILE, or a backup with --from");
  if (!options.from && flags.keyspace.value_or("").empty())
    return usage(
        "a dump does not record its keyspace: name the one to restore into with --keyspace, which "
        "KV_KEYSPACE and kv.toml do not replace");
  if (options.keeps_position && !options.resume) return usage("--keep-position needs --resume");
  if (options.restores_settings && (!options.from || options.is_range()))
    return usage("--restore-settings needs --from, without --key, --prefix or --exact");
  if (!options.is_range()) return {};
  if (options.prefix && !options.keys.empty())
    return usage("--key and --prefix exclude each other");
  if (contains(options.keys, std::string())) return usage("--key is empty");
  if (!flags.keyspace)
    return usage("--key, --prefix and --exact need --keyspace, even for the default keyspace");
  // An unset variable in a script must not set a whole keyspace back.
  if (options.prefix && options.prefix->empty())
    return usage("--prefix is empty: to restore the whole keyspace, leave the option out");
  if (options.exact && options.keep_existing)
    return usage("--exact and --keep-existing exclude each other");
  if (options.resume)
    return usage(
        "--key, --prefix and --exact need no --resume: a second run skips the keys that are "
        "restored");
  return {};
}

}  // namespace

ExitCode run_restore(const RestoreOptions& options, const ClientFlags& flags,
                     const Messages& messages) {
  if (const Status fine = check_restore_options(options, flags); !fine)
    return tell_failure(messages, fine.error());
  Result<Session> session = Session::open(flags);
  if (!session) return tell_failure(messages, session.error());
  if (options.from) {
    const Result<ExitCode> code = options.is_range()
                                      ? restore_range(*session, options, messages)
                                      : restore_backup(*session, options, flags.keyspace, messages);
    return code ? *code : tell_failure(messages, code.error());
  }
  DescriptorSource source(0, "stdin");
  return restore_dump(*session, source, options, messages);
}

}  // namespace kv
