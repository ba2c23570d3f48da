#include "libkv/command/keys/put_command.h"

#include <new>

#include <sys/stat.h>
#include <unistd.h>

#include "libkv/cli/byte_source.h"
#include "libkv/cli/csv_reader.h"
#include "libkv/cli/units.h"
#include "libkv/command/context_file.h"
#include "libkv/command/keys/bulk_put.h"
#include "libkv/command/keys/put_files.h"
#include "libkv/frontend/answers.h"
#include "libkv/frontend/missing_keyspace.h"

namespace kv {

namespace {

ExitCode failed(const Messages& messages, const Error& error) {
  messages.say(error.what);
  return exit_code_of(error.kind);
}

/// True if the path names a file that is larger than any cluster takes, so that reading it is a
/// waste.
bool is_hopeless(const std::string& path) {
  struct stat status;
  return ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) &&
         static_cast<uint64_t>(status.st_size) > limits::value_bytes_max_ceiling;
}

/// The cluster's own limit may be above `limit`, which is the one that is set here, so whatever any
/// cluster takes is read, and the cluster judges.
Result<std::string> read_value(const PutOptions& options, uint64_t limit) {
  if (options.exact_value) return *options.exact_value;
  const std::string too_large =
      "the value is over the limit of " + format_size(limit) + " (KV_VALUE_BYTES_MAX changes it)";
  if (options.file && is_hopeless(*options.file))
    return fail(ErrorKind::invalid, *options.file + ": " + too_large);
  if (options.file) return read_file(*options.file, limits::value_bytes_max_ceiling);
  if (options.value && *options.value != "-") return *options.value;
  if (!options.value && ::isatty(0) != 0)
    return fail(ErrorKind::invalid,
                "no value: give it as an argument, with --file, or on stdin (use - to type it on "
                "the terminal)");
  if (!options.value && ::lseek(0, 0, SEEK_CUR) > 0)
    return fail(ErrorKind::invalid,
                "no value, and stdin is partly read, as in a loop: use --value, or - to store the "
                "rest of stdin");
  DescriptorSource source(0, "stdin");
  auto value = read_all(source, limits::value_bytes_max_ceiling);
  if (!value && value.error().kind == ErrorKind::invalid)
    return fail(ErrorKind::invalid, too_large);
  return value;
}

/// A pipe whose producer has failed is empty, and so is stdin under cron.
Status check_empty_value(const PutOptions& options) {
  const bool is_argument = options.exact_value || options.value.value_or("-") != "-";
  struct stat status {};
  const int known = options.file ? ::stat(options.file->c_str(), &status) : ::fstat(0, &status);
  if (is_argument || options.allows_empty || (known == 0 && S_ISREG(status.st_mode))) return {};
  return fail(ErrorKind::invalid,
              options.file.value_or("stdin") +
                  " is empty, so nothing was stored: use --allow-empty if the value may be empty" +
                  (options.expiry.is_set() ? ", or kv-update to change only its expiry" : ""));
}

Status check_one(const PutOptions& options) {
  if (options.rejects || options.resume)
    return fail(ErrorKind::invalid,
                "--rejects and --resume are for a stream: -0, --jsonl, --tsv, --csv");
  if (!options.key)
    return fail(ErrorKind::invalid,
                "no key: give one, or name the format of the records on stdin, such as --tsv");
  if (options.value && options.file)
    return fail(ErrorKind::invalid, "the value is given twice: as an argument and by --file");
  if (options.exact_value && (options.value || options.file))
    return fail(ErrorKind::invalid,
                "the value is given twice: use only one of VALUE, --value and --file");
  return {};
}

Result<msg::ClientPut> compose_put(Session& session, const PutOptions& options) {
  KV_ASSIGN(std::string value, read_value(options, session.settings().value_bytes_max));
  if (value.empty()) KV_TRY(check_empty_value(options));
  msg::ClientPut put = session.request<msg::ClientPut>();
  put.put = session.client().next_put_id();
  put.key = SharedBytes::copy_of(*options.key);
  put.value = SharedBytes(std::move(value));
  set_expiry(options.expiry, &put);
  put.w = options.w.count;
  put.strict = options.strict;
  KV_ASSIGN(const Condition condition, read_condition(options.condition));
  condition.set_on(&put);
  if (options.sibling) put.mode = PutMode::sibling;
  if (options.context) {
    KV_ASSIGN(put.context, read_context(*options.context));
    put.mode = PutMode::over_context;
  }
  return put;
}

Result<ExitCode> put_one(Session& session, const PutOptions& options, const Messages& messages) {
  KV_TRY(check_one(options));
  KV_ASSIGN(msg::ClientPut put, compose_put(session, options));
  std::unique_ptr<ContextFile> context_to;
  if (options.context_to) {
    KV_ASSIGN(context_to, ContextFile::open(*options.context_to));
  }
  const msg::PutDone done = session.client().put(std::move(put));
  if (done.answer != Answer::ok) {
    const Error error = lacks_keyspace(done.answer, done.detail)
                            ? missing_keyspace(session.settings().keyspace)
                            : error_of_change(done.answer, done.detail);
    messages.say(*options.key, error);
    return exit_code_of(error.kind);
  }
  if (!context_to) return ExitCode::done;
  if (const Status saved = context_to->save(done.context); !saved)
    return fail(saved.error().kind,
                saved.error().what + ": the value is stored, but its context could not be saved");
  return ExitCode::done;
}

/// A value takes its size in memory more than once, and the largest ones have 64 MiB.
Result<ExitCode> put_one_in_memory(Session& session, const PutOptions& options,
                                   const Messages& messages) {
  try {
    return put_one(session, options, messages);
  } catch (const std::bad_alloc&) {
    return fail(ErrorKind::io, "there is not enough memory here for the value");
  }
}

ExitCode put_stream(Session& session, const PutOptions& options, const Messages& messages) {
  if (options.key)
    return failed(messages, Error{ErrorKind::invalid,
                                  "the records are read from stdin, not from arguments: use <" +
                                      printable(*options.key) + " if that is a file"});
  if (options.file || options.context_to)
    return failed(messages, Error{ErrorKind::invalid, "--file and --context-to are for one key"});
  if (options.exact_value)
    return failed(messages, Error{ErrorKind::invalid, "--value is for one key"});
  const RecordFormat format = options.json_lines ? RecordFormat::json_lines
                              : options.tsv      ? RecordFormat::tsv
                              : options.is_csv   ? RecordFormat::csv
                                                 : RecordFormat::nul;
  BulkPutOptions bulk;
  bulk.expiry = options.expiry;
  bulk.keeps_position = options.keeps_position;
  bulk.is_quiet = options.is_quiet;
  bulk.w = options.w.count;
  bulk.strict = options.strict;
  bulk.csv = options.csv;
  bulk.keeps_expiry = options.keep_expiry;
  bulk.rejects = options.rejects;
  bulk.resume = options.resume;
  const Result<Condition> condition = read_condition(options.condition);
  if (!condition) return failed(messages, condition.error());
  bulk.condition = *condition;
  if (options.sibling) bulk.mode = PutMode::sibling;
  if (options.context) {
    Result<CausalContext> context = read_context(*options.context);
    if (!context) return failed(messages, context.error());
    bulk.context = std::move(*context);
  }
  return bulk_put_stdin(session, format, bulk, messages);
}

Status check_format(const PutOptions& options, int formats) {
  const auto usage = [](const char* what) { return fail(ErrorKind::invalid, what); };
  if (formats > 1) return usage("-0, --jsonl, --tsv and --csv exclude each other");
  const CsvOptions& csv = options.csv;
  if (!options.is_csv && (csv.header || csv.verbatim || csv.short_rows || csv.backslashes ||
                          csv.separator || csv.encoding))
    return usage(
        "--header, --verbatim, --short-rows, --backslashes, --separator and --encoding need --csv");
  if (!options.is_csv && !(options.json_lines && csv.key_column) &&
      (csv.key_column || csv.key_prefix || csv.value_column))
    return usage(
        "--key-column, --key-prefix and --value-column need --csv, or --jsonl with --key-column");
  if (csv.key_column && (options.keep_expiry || options.files))
    return usage("--key-column excludes --keep-expiry and --files");
  if (options.is_csv && options.files) return usage("--files and --csv exclude each other");
  if (options.keep_expiry && !options.json_lines) return usage("--keep-expiry needs --jsonl");
  if (options.keep_expiry && options.expiry.never)
    return usage("--keep-expiry and --no-expiry exclude each other");
  if (options.keeps_position && !options.resume) return usage("--keep-position needs --resume");
  return check_csv_options(options.csv);
}

}  // namespace

ExitCode run_put(const PutOptions& options, const ClientFlags& flags, const Messages& messages) {
  if (const Status fine = check_files(options); !fine) return failed(messages, fine.error());
  if (const Status fine = check_expiry_options(options.expiry); !fine)
    return failed(messages, fine.error());
  if (options.sibling && options.context)
    return failed(messages,
                  Error{ErrorKind::invalid, "--sibling and --context contradict each other"});
  if (options.context && options.condition.any())
    return failed(
        messages,
        Error{ErrorKind::invalid,
              "--context cannot be combined with --if-absent, --if-present or --if-context"});
  const int formats = options.null + options.json_lines + options.tsv + options.is_csv;
  if (const Status fine = check_format(options, formats); !fine)
    return failed(messages, fine.error());
  Result<Session> session = Session::open(flags);
  if (!session) return failed(messages, session.error());
  if (options.files) return put_files(*session, options, messages);
  if (formats == 1) return put_stream(*session, options, messages);
  const Result<ExitCode> code = put_one_in_memory(*session, options, messages);
  return code ? *code : failed(messages, code.error());
}

}  // namespace kv
