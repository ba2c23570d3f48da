#include "libkv/command/keys/scan_command.h"

#include "libkv/cli/output.h"
#include "libkv/command/bulk/unordered_scan.h"
#include "libkv/command/keys/shown_record.h"
#include "libkv/command/keys/snapshot_lines.h"
#include "libkv/command/outcome.h"
#include "libkv/command/session.h"
#include "libkv/model/value_outline.h"

namespace kv {

namespace {

/// One value a key is all that -0 and --tsv can hold: kv-put would store siblings over each other.
Error refuse_siblings(const msg::KeyRecord& found, const ScanOptions& options) {
  return {ErrorKind::conflict, std::to_string(found.record.siblings.size()) + " siblings, which " +
                                   (options.null  ? "-0"
                                    : options.csv ? "--csv"
                                                  : "--tsv") +
                                   " cannot show: use --jsonl --siblings"};
}

msg::ClientScan request_for(Session& session, const ScanOptions& options) {
  msg::ClientScan request = session.request<msg::ClientScan>();
  request.reverse = options.reverse && !options.count;
  request.keys_only = options.keys_only || options.count;
  request.outlined = options.meta;
  request.shows_equal = options.meta;
  request.r = options.r.count;
  request.strict = options.strict;
  return request;
}

/// Returns the whole snapshot as its only page.
class SnapshotPage final : public RecordPages {
 public:
  SnapshotPage(Session& session, const ScanOptions& options)
      : session_(session), options_(options) {}

  Result<std::vector<msg::KeyRecord>> next() override {
    if (std::exchange(is_over_, true)) return {};
    KV_ASSIGN(RangeSnapshot snapshot,
              read_range_snapshot(session_, {.keyspace = {},
                                             .range = options_.range,
                                             .keys_only = options_.keys_only || options_.count,
                                             .reverse = options_.reverse,
                                             .limit = options_.limit}));
    has_ttl_ = snapshot.has_ttl;
    if (options_.meta)
      for (msg::KeyRecord& row : snapshot.records) outline_values(&row.record);
    return std::move(snapshot.records);
  }

 private:
  Session& session_;
  const ScanOptions& options_;
  bool is_over_ = false;
};

ExitCode print_records(const Session& session, RecordPages& scan, const ScanOptions& options,
                       RecordWriter& writer, const Messages& messages) {
  constexpr uint64_t kShownMax = 10;
  ExitCode code = ExitCode::done;
  uint64_t refused = 0;
  while (true) {
    const auto page = scan.next();
    if ((!page || page->empty()) && refused > kShownMax)
      messages.say(std::to_string(refused - kShownMax) + " more keys could not be shown");
    if (!page) {
      writer.miss();
      return combine(code, tell_failure(messages, page.error()));
    }
    if (page->empty()) return code;
    const KeyspaceName origin = session.origin();
    const bool marks_lines = options.snapshot && options.json_lines;
    SnapshotLine line = marks_lines ? first_line_of(*page) : SnapshotLine();
    for (const msg::KeyRecord& found : *page) {
      const Status shown = write_scanned(found, options, origin, scan.has_ttl(), writer,
                                         marks_lines ? snapshot_text(line) : "");
      ++line.index;
      if (shown) continue;
      if (options.keys_only) writer.miss();
      const bool ends = exit_code_of(shown.error().kind) == ExitCode::local;
      if (++refused <= kShownMax || ends) messages.say(found.key.view(), shown.error());
      code = combine(code, exit_code_of(shown.error().kind));
      if (ends) return code;
    }
  }
}

RecordFormat format_of(const ScanOptions& options) {
  if (options.null) return RecordFormat::nul;
  if (options.json_lines) return RecordFormat::json_lines;
  if (options.csv) return RecordFormat::csv;
  return options.keys_only && !options.tsv ? RecordFormat::lines : RecordFormat::tsv;
}

Status check(const ScanOptions& options) {
  const auto usage = [](const char* what) { return fail(ErrorKind::invalid, what); };
  const int formats = options.null + options.json_lines + options.tsv + options.csv;
  if (formats > 1) return usage("-0, --jsonl, --tsv and --csv exclude each other");
  if (!options.csv && (options.header || !options.columns.empty()))
    return usage("--header and --column need --csv");
  if (options.csv && options.meta)
    return usage("--meta cannot be combined with --csv: use --tsv or --jsonl");
  if (options.keys_only && !options.columns.empty())
    return usage("--keys cannot be combined with --column");
  if (options.expiry && (!options.json_lines || options.keys_only || options.meta))
    return usage("--expiry needs --jsonl, without --keys or --meta");
  if (options.reverse && (options.unordered || options.segment))
    return usage("--reverse cannot be combined with --unordered or --segment");
  if (options.snapshot && (options.unordered || options.segment || options.r.count != 0))
    return usage("--snapshot cannot be combined with --unordered, --segment or --r");
  if (options.siblings && !options.json_lines) return usage("--siblings needs --jsonl");
  if (options.count && (formats > 0 || options.keys_only || options.meta))
    return usage("--count cannot be combined with a format, --keys or --meta");
  if (options.meta && (options.null || options.keys_only || options.siblings))
    return usage("--meta cannot be combined with -0, --keys or --siblings");
  return {};
}

ExitCode print_count(Session& session, RecordPages& scan, const Messages& messages) {
  const Result<uint64_t> count = count_keys(session, scan);
  if (!count) return tell_failure(messages, count.error());
  return print(messages, std::to_string(*count) + "\n");
}

}  // namespace

Status write_scanned(const msg::KeyRecord& found, const ScanOptions& options,
                     const KeyspaceName& origin, bool has_ttl, RecordWriter& writer,
                     std::string_view snapshot) {
  const BytesView key = found.key.view();
  if (options.keys_only) return writer.write({key, {}});
  if (options.meta) return show_meta(key, found.record, writer);
  const ShowOptions show_options{
      options.siblings, options.expiry,
      options.json_lines && (options.siblings || options.snapshot) ? &origin : nullptr, has_ttl,
      snapshot};
  const Status shown = show(key, found.record, show_options, writer);
  if (shown || exit_code_of(shown.error().kind) == ExitCode::local) return shown;
  KV_TRY(
      writer.write_without_value(key, JsonLine().number("siblings", found.record.siblings.size())));
  const bool has_siblings = shown.error().kind == ErrorKind::conflict;
  return has_siblings && !options.json_lines ? fail(refuse_siblings(found, options)) : shown;
}

ExitCode run_scan(const ScanOptions& options, const ClientFlags& flags, const Messages& messages) {
  if (const Status fine = check(options); !fine) return tell_failure(messages, fine.error());
  const Result<Segment> segment = options.segment ? parse_segment(*options.segment) : Segment();
  if (!segment) return tell_failure(messages, segment.error());
  Result<Session> session = Session::open(flags);
  if (!session) return tell_failure(messages, session.error());
  // None asks anything before its first page is wanted.
  const msg::ClientScan request = request_for(*session, options);
  KeyScan ordered(*session, options.range, request, options.limit);
  UnorderedScan unordered(*session, options.range, request, *segment, options.limit);
  SnapshotPage snapshot(*session, options);
  RecordPages* chosen = &ordered;
  if (options.unordered || options.segment || options.count) chosen = &unordered;
  RecordPages& scan = options.snapshot ? snapshot : *chosen;
  if (options.count) return print_count(*session, scan, messages);
  Output output;
  RecordWriter writer =
      RecordWriter::to_stdout(output, format_of(options), options.keys_only || options.meta);
  // A failed write is kept, and returned by the output's own finish().
  if (options.header || !options.columns.empty())
    static_cast<void>(writer.write_header(options.columns));
  ExitCode code = print_records(*session, scan, options, writer, messages);
  for (const std::string& column : writer.unseen_columns())
    messages.say("warning: --column " + printable(column) + ": no value has such a member");
  static_cast<void>(writer.finish());
  if (const Status finished = output.finish(); !finished)
    code = combine(code, tell_failure(messages, finished.error()));
  return code;
}

}  // namespace kv
