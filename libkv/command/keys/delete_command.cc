#include "libkv/command/keys/delete_command.h"

#include <algorithm>

#include "libkv/command/bulk/key_scan.h"
#include "libkv/command/context_file.h"
#include "libkv/command/keys/bulk_put.h"
#include "libkv/command/outcome.h"
#include "libkv/frontend/answers.h"

namespace kv {

namespace {

bool reads_stdin(const DeleteOptions& options) {
  return options.keys.size() == 1 && options.keys[0] == "-";
}

/// The format in which the keys come on stdin; none: they do not.
std::optional<RecordFormat> stream_format(const DeleteOptions& options) {
  if (options.null) return RecordFormat::nul;
  if (options.json_lines) return RecordFormat::json_lines;
  if (options.tsv) return RecordFormat::tsv;
  if (reads_stdin(options)) return RecordFormat::lines;
  return std::nullopt;
}

Status check_prefix(const DeleteOptions& options) {
  if (stream_format(options) || !options.keys.empty())
    return fail(
        ErrorKind::invalid,
        "--prefix cannot be combined with keys from arguments or stdin: give one or the other");
  if (options.context || options.resume)
    return fail(ErrorKind::invalid, "--prefix cannot be combined with --context or --resume");
  // An unset variable in a script is not to empty the keyspace.
  if (options.prefix->empty())
    return fail(ErrorKind::invalid, "--prefix is empty: to delete all keys, use kv-keyspace empty");
  return {};
}

Status check(const DeleteOptions& options) {
  if (options.context && options.condition.any())
    return fail(ErrorKind::invalid,
                "--context cannot be combined with --if-absent, --if-present or --if-context");
  if (options.keeps_position && !options.resume)
    return fail(ErrorKind::invalid, "--keep-position needs --resume");
  if (options.keys_only && !stream_format(options))
    return fail(ErrorKind::invalid, "--keys describes stdin: add -0, or remove --keys");
  if (options.prefix) return check_prefix(options);
  if (options.is_dry_run) return fail(ErrorKind::invalid, "--dry-run is for --prefix");
  if (options.yes) return fail(ErrorKind::invalid, "--yes is for --prefix");
  if (options.null + options.json_lines + options.tsv > 1)
    return fail(ErrorKind::invalid, "-0, --jsonl and --tsv exclude each other");
  const bool is_stream = stream_format(options).has_value();
  if (is_stream && !options.keys.empty() && !reads_stdin(options))
    return fail(
        ErrorKind::invalid,
        "-0, --jsonl and --tsv read the keys from stdin: remove the keys from the command line");
  if (options.null && !options.keys_only)
    return fail(ErrorKind::invalid,
                "-0 cannot tell keys from values, so nothing was deleted: add --keys if stdin has "
                "only keys, as in kv-scan --keys -0 | kv-del --keys -0");
  if (!is_stream && options.keys.empty()) return fail(ErrorKind::invalid, "no key");
  if (!is_stream && std::ranges::count(options.keys, "-") > 0)
    return fail(ErrorKind::invalid,
                "- reads the keys from stdin, and cannot be combined with other keys: give one or "
                "the other");
  if (!is_stream && (options.rejects || options.resume))
    return fail(ErrorKind::invalid,
                "--rejects and --resume are for a stream: -, -0, --jsonl, --tsv");
  return {};
}

Result<BulkPutOptions> bulk_options(const DeleteOptions& options) {
  BulkPutOptions bulk;
  bulk.tombstones = true;
  bulk.w = options.w.count;
  bulk.strict = options.strict;
  bulk.rejects = options.rejects;
  bulk.resume = options.resume;
  bulk.names_keys = options.prefix.has_value();
  bulk.keeps_position = options.keeps_position;
  bulk.is_quiet = options.is_quiet;
  bulk.refuses_pairs = stream_format(options) == RecordFormat::lines;
  KV_ASSIGN(bulk.condition, read_condition(options.condition));
  if (options.context) {
    KV_ASSIGN(bulk.context, read_context(*options.context));
  }
  return bulk;
}

ExitCode delete_one(Session& session, const std::string& key, const BulkPutOptions& options,
                    const Messages& messages) {
  msg::ClientPut put = session.request<msg::ClientPut>();
  put.put = session.client().next_put_id();
  put.key = SharedBytes::copy_of(key);
  put.tombstone = true;
  put.w = options.w;
  put.strict = options.strict;
  options.condition.set_on(&put);
  if (options.context) {
    put.mode = PutMode::over_context;
    put.context = *options.context;
  }
  const msg::PutDone done = session.client().put(std::move(put));
  if (done.answer == Answer::ok) return ExitCode::done;
  const Error error = error_of_change(done.answer, done.detail);
  messages.say(key, error);
  return exit_code_of(error.kind);
}

KeyScan scan_of(Session& session, const std::string& prefix) {
  msg::ClientScan request = session.request<msg::ClientScan>();
  request.keys_only = true;
  request.everywhere = true;
  return KeyScan(session, {.prefix = prefix, .from = {}, .to = {}}, request);
}

/// The keys of a scan, as if they were read.
class ScannedKeys final : public RecordReader {
 public:
  explicit ScannedKeys(KeyScan scan) : scan_(std::move(scan)) {}

  Result<std::optional<ReadRecord>> next() override {
    if (next_ == page_.size()) {
      KV_ASSIGN(page_, scan_.next());
      next_ = 0;
    }
    if (page_.empty()) return std::nullopt;
    ++place_;
    return KeyValue{.key = page_[next_++].key.view(), .value = {}};
  }
  uint64_t place() const override { return place_; }
  std::string place_text(uint64_t place) const override { return "key " + std::to_string(place); }

 private:
  KeyScan scan_;
  std::vector<msg::KeyRecord> page_;
  size_t next_ = 0;
  uint64_t place_ = 0;
};

Result<ExitCode> delete_prefix(Session& session, const DeleteOptions& options,
                               const Messages& messages) {
  const std::string& prefix = *options.prefix;
  KV_ASSIGN(const BulkPutOptions bulk, bulk_options(options));
  if (!options.yes || options.is_dry_run) {
    if (!options.is_dry_run && !can_ask())
      return fail(ErrorKind::invalid,
                  "--prefix needs a confirmation, but there is no terminal; --yes agrees");
    KeyScan counted = scan_of(session, prefix);
    const auto count = count_keys(session, counted);
    if (!count) return tell_failure(messages, count.error());
    const std::string plan = "delete " + std::to_string(*count) +
                             (*count == 1 ? " key that begins" : " keys that begin") + " with " +
                             printable(prefix) + " in keyspace " + session.settings().keyspace;
    if (options.is_dry_run) return print(messages, "would " + plan + "\n");
    if (*count == 0) return ExitCode::done;
    if (!agree(messages, plan + "?")) {
      messages.say("nothing was deleted");
      return ExitCode::no;
    }
  }
  ScannedKeys keys(scan_of(session, prefix));
  const Instant began = session.clock().now();
  const auto figures = bulk_put(session, keys, bulk, messages);
  if (!figures) return tell_failure(messages, figures.error());
  if (!options.is_quiet) messages.say(summary(*figures, session.clock().now() - began));
  return figures->code;
}

Result<ExitCode> delete_keys(const DeleteOptions& options, const ClientFlags& flags,
                             const Messages& messages) {
  KV_TRY(check(options));
  KV_ASSIGN(Session session, Session::open(flags));
  if (options.prefix) return delete_prefix(session, options, messages);
  KV_ASSIGN(const BulkPutOptions bulk, bulk_options(options));
  if (const auto format = stream_format(options))
    return bulk_put_stdin(session, *format, bulk, messages);
  ExitCode code = ExitCode::done;
  for (const std::string& key : options.keys)
    code = combine(code, delete_one(session, key, bulk, messages));
  return code;
}

}  // namespace

ExitCode run_delete(const DeleteOptions& options, const ClientFlags& flags,
                    const Messages& messages) {
  const Result<ExitCode> code = delete_keys(options, flags, messages);
  if (code) return *code;
  messages.say(code.error().what);
  return exit_code_of(code.error().kind);
}

}  // namespace kv
