#include "libkv/cli/record_reader.h"

#include <array>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/base64.h"
#include "libkv/base/json_text.h"
#include "libkv/base/utf8.h"
#include "libkv/cli/csv_reader.h"
#include "libkv/cli/field_scanner.h"
#include "libkv/cli/foreign_exports.h"
#include "libkv/cli/json_record.h"
#include "libkv/cli/message.h"
#include "libkv/cli/recent_keys.h"
#include "libkv/cli/text_source.h"
#include "libkv/cli/tsv_text.h"
#include "libkv/cli/units.h"

namespace kv {
namespace {

constexpr const char* kEmptyKey = "the key is empty";
constexpr const char* kNotWhole =
    "the input is incomplete: the command that wrote it failed or skipped records";

std::string over_limit(const char* what, size_t bytes_max) {
  return std::string(what) + " is over the limit of " + format_size(bytes_max);
}

/// The same of a limit that follows from the largest value.
std::string over_value_limit(const char* what, size_t bytes_max) {
  return over_limit(what, bytes_max) + " (KV_VALUE_BYTES_MAX changes it)";
}

/// What all formats share: the scanner, the place, the limits of a finished record.
class ScanningReader : public RecordReader {
 public:
  ScanningReader(ByteSource& source, const ReaderOptions& options)
      : options_(options),
        text_(source),
        // Only -0 has no text, but the bytes of a program: they are taken as they are.
        scanner_(options.format == RecordFormat::nul ? source : text_) {}
  uint64_t place() const override { return place_; }
  std::string place_text(uint64_t place) const override {
    return (options_.format == RecordFormat::nul ? "record " : "line ") + std::to_string(place);
  }

 protected:
  const RecordLimits& limits() const { return options_.limits; }

  BadRecord bad(std::string reason, BytesView raw, bool raw_is_cut = false) const {
    return BadRecord{.place = place_,
                     .reason = std::move(reason),
                     .raw = std::string(raw),
                     .raw_is_cut = raw_is_cut};
  }

  ReadRecord checked(const KeyValue& record, BytesView raw) const {
    const Status fits = check_limits(record, limits());
    if (!fits) return bad(fits.error().what, raw);
    return record;
  }

  ReaderOptions options_;
  TextSource text_;
  FieldScanner scanner_;
  uint64_t place_ = 0;
};

class NulReader final : public ScanningReader {
 public:
  using ScanningReader::ScanningReader;

  Result<std::optional<ReadRecord>> next() override {
    if (std::exchange(skips_value_, false)) KV_TRY(scanner_.next('\0', 0));
    KV_ASSIGN(auto key, scanner_.next('\0', limits().key_bytes_max));
    if (!key) return std::nullopt;
    ++place_;
    key_.assign(key->bytes);
    if (key->too_long) {
      skips_value_ = !options_.keys_only;
      return bad(over_limit("the key", limits().key_bytes_max), key_, true);
    }
    if (!key->delimited) return bad("the input ends within a key", key_);
    if (options_.keys_only) return checked(KeyValue{.key = key_, .value = {}}, key_);
    KV_ASSIGN(auto value, scanner_.next('\0', limits().value_bytes_max));
    return pair(value);
  }

 private:
  ReadRecord pair(const std::optional<Field>& value) const {
    std::string raw = key_;
    raw += '\0';
    if (!value && key_.empty()) return bad(kNotWhole, raw);
    if (!value) return bad("the input ends after a key", raw);
    if (value->too_long || key_.empty() || !value->delimited) raw.append(value->bytes);
    if (value->too_long)
      return bad(over_value_limit("the value", limits().value_bytes_max), raw, true);
    // A value that no NUL ends may have lost its tail with a broken pipe: never store it.
    if (!value->delimited) return bad("the input ends within a value", raw);
    return checked(KeyValue{.key = key_, .value = value->bytes}, raw);
  }

  std::string key_;
  bool skips_value_ = false;  // The last key was too long.
};

/// A format of one record a line, as any editor or spreadsheet saves lines: they may end in CR LF,
/// begin with a byte-order mark, or be empty.
class LineReader : public ScanningReader {
 public:
  LineReader(ByteSource& source, const ReaderOptions& options, size_t record_bytes_max)
      : ScanningReader(source, options), record_bytes_max_(record_bytes_max) {}

  Result<std::optional<ReadRecord>> next() override {
    for (;;) {
      KV_ASSIGN(auto line, scanner_.next('\n', record_bytes_max_ + kByteOrderMark.size() + 1));
      if (!line) return std::nullopt;
      ++place_;
      const BytesView text = bare(line->bytes);
      // Only the start of a line that is too long is known, so it is never passed over.
      const bool blank = is_blank(text);
      if (blank && !line->too_long) continue;
      if (!blank) KV_TRY(check_shape(text, *line));
      if (line->too_long) {
        const auto over = options_.keys_only ? over_limit : over_value_limit;
        return bad(over("the line", record_bytes_max_), text, true);
      }
      is_first_ = false;
      return parse(text);
    }
  }

 protected:
  /// Whether the line is to be passed over.
  virtual bool is_blank(BytesView line) const { return line.empty(); }
  virtual ReadRecord parse(BytesView line) = 0;
  /// Refuses the whole input if its first line shows another format than the one that was asked
  /// for. `is_last`: the input ends with it.
  virtual Status check_first(BytesView, bool) const { return {}; }

 private:
  static BytesView bare(BytesView line) {
    if (line.starts_with(kByteOrderMark)) line.remove_prefix(kByteOrderMark.size());
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
  }

  Status check_shape(BytesView text, const Field& line) const {
    return is_first_ ? check_first(text, !line.delimited) : Status();
  }

  size_t record_bytes_max_;
  bool is_first_ = true;
};

/// Old programs on a Mac end lines in CR alone, so that the whole input is one line.
Status refuse_old_mac_lines() {
  return fail(
      ErrorKind::invalid,
      "the input has carriage returns in place of line ends: convert it with tr '\\r' '\\n'");
}

class KeyLineReader final : public LineReader {
 public:
  KeyLineReader(ByteSource& source, const ReaderOptions& options)
      : LineReader(source, options, options.limits.key_bytes_max) {}

 protected:
  ReadRecord parse(BytesView line) override {
    return checked(KeyValue{.key = line, .value = {}}, line);
  }
  Status check_first(BytesView line, bool is_last) const override {
    if (is_last && line.find('\0') != BytesView::npos)
      return fail(ErrorKind::invalid, "the keys end in NULs, as find -print0 writes them: use -0");
    return is_last && line.find('\r') != BytesView::npos ? refuse_old_mac_lines() : Status();
  }
};

class TsvReader final : public LineReader {
 public:
  // Every byte may be escaped by a second one.
  TsvReader(ByteSource& source, const ReaderOptions& options)
      : LineReader(source, options,
                   2 * (options.limits.key_bytes_max + options.limits.value_bytes_max) + 1) {}

 protected:
  // A spreadsheet saves an empty row as tabs. Of spaces a key may consist, where a tab ends it.
  bool is_blank(BytesView line) const override {
    return line.find_first_not_of('\t') == BytesView::npos ||
           (!options_.keys_only && line.find_first_not_of(' ') == BytesView::npos);
  }

  // A value may have a carriage return that was not escaped: only a second tab, or a key's own
  // line, shows that it was to end a line.
  Status check_first(BytesView line, bool is_last) const override {
    const size_t tab = line.find('\t');
    const bool is_one = !options_.keys_only && line.find('\t', tab + 1) == BytesView::npos;
    if (is_last && !is_one && line.find('\r') != BytesView::npos) return refuse_old_mac_lines();
    const BytesView ahead = scanner_.ahead();
    const bool is_csv = !options_.keys_only && tab == BytesView::npos && has_csv_separator(line) &&
                        has_csv_separator(ahead) && ahead.find('\t') == BytesView::npos;
    if (!is_csv) return {};
    return fail(ErrorKind::invalid, "the input has commas or semicolons, and no tabs: use --csv");
  }

  ReadRecord parse(BytesView line) override {
    const size_t tab = line.find('\t');
    if (options_.keys_only && tab != BytesView::npos)
      return bad("a tab where only a key was expected", line);
    if (!options_.keys_only && tab == BytesView::npos)
      return bad(has_csv_separator(line) ? "no tab between key and value; for CSV use --csv"
                                         : "no tab between key and value",
                 line);
    if (tab != BytesView::npos && line.find('\t', tab + 1) == line.size() - 1)
      return bad("a second tab ends the line: --csv ignores an empty last column", line);
    if (line.substr(0, tab) == kNoTsvValue) return bad(kNotWhole, line);
    if (tab != BytesView::npos && line.substr(tab + 1) == kNoTsvValue)
      return bad(
          "the value is marked as missing: if the key has siblings, export it with --jsonl "
          "--siblings",
          line);
    key_.clear();
    value_.clear();
    auto read = unescape_tsv_key(line.substr(0, tab), key_);
    if (read && tab != BytesView::npos) read = unescape_tsv(line.substr(tab + 1), value_);
    if (!read) return bad(read.error().what, line);
    if (options_.warn && tab != BytesView::npos) warn_of_spreadsheet(line.substr(tab + 1));
    return checked(KeyValue{.key = key_, .value = value_}, line);
  }

 private:
  static bool has_csv_separator(BytesView text) {
    return text.find_first_of(",;") != BytesView::npos;
  }

  /// Returns true for text such as `src\vendor`, which is more likely a path than an escape.
  static bool has_control_before_letter(BytesView text) {
    for (size_t at = text.find('\\'); at != BytesView::npos && at + 2 < text.size();
         at = text.find('\\', at + 2))
      if (BytesView("bfv").find(text[at + 1]) != BytesView::npos && text[at + 2] >= 'a' &&
          text[at + 2] <= 'z')
        return true;
    return false;
  }

  void warn_of_spreadsheet(BytesView cell) {
    const auto warn_once = [this](bool* has_warned, const char* what) {
      if (!std::exchange(*has_warned, true)) options_.warn(place_text(place_) + ": " + what);
    };
    if (cell.starts_with('"') && cell.ends_with('"') && cell.find("\"\"", 1) != BytesView::npos)
      warn_once(&has_warned_[0],
                "the value is stored with its doubled quotes; for a spreadsheet's file use --csv");
    if (cell.size() > 3 && cell.substr(1, 2) == ":\\" && cell[3] != '\\')
      warn_once(&has_warned_[1],
                "a drive letter is followed by escapes such as \\n; --csv keeps backslashes");
    if (!has_warned_[1] && has_control_before_letter(cell))
      warn_once(&has_warned_[1],
                "\\b, \\f or \\v before a letter is stored as a control character; --csv keeps "
                "backslashes");
    if (!has_warned_[2] && !is_utf8(key_))
      warn_once(&has_warned_[2],
                "the key is not UTF-8, and is stored as it is; --csv --encoding converts text");
    // A binary value almost always has a control character.
    const auto is_control = [](unsigned char byte) { return byte < '\t'; };
    if (!has_warned_[2] && !is_utf8(value_) && std::ranges::none_of(value_, is_control))
      warn_once(&has_warned_[2],
                "the value is not UTF-8, and is stored as it is; --csv --encoding converts text");
  }

  std::array<bool, 3> has_warned_{};
  std::string key_;
  std::string value_;
};

/// Returns true if the line begins like those of rejects_line().
bool is_rejects_line(BytesView line) {
  constexpr BytesView kStart = "{\"record\":";
  if (!line.starts_with(kStart)) return false;
  line.remove_prefix(std::min(line.find_first_not_of("0123456789", kStart.size()), line.size()));
  return line.starts_with(",\"reason\":");
}

class JsonLinesReader final : public LineReader {
 public:
  // A byte may be written as \u00xx, six characters; room for other members beside.
  JsonLinesReader(ByteSource& source, const ReaderOptions& options)
      : LineReader(source, options,
                   6 * (options.limits.key_bytes_max + options.limits.value_bytes_max +
                        options.limits.context_bytes_max) +
                       (64 << 10)) {}

 protected:
  bool is_blank(BytesView line) const override {
    return line.find_first_not_of(" \t\r") == BytesView::npos;
  }

  // Some programs write one array of all objects, or spread each object over several lines.
  Status check_first(BytesView line, bool is_last) const override {
    const size_t first = line.find_first_not_of(" \t\r");
    const size_t second = line.find_first_not_of(" \t\r", first + 1);
    const bool ends = second == BytesView::npos;
    const bool is_array = line[first] == '[' && (ends || line[second] == '{');
    const BytesView ahead = scanner_.ahead();
    const auto advice = advice_for_export(ends ? ahead : line);
    const bool is_of_etcd = !options_.csv.key_column && line.find("\"kvs\":[") != BytesView::npos &&
                            !parse_json_record(line, false);
    if (advice && (is_array || ends || is_of_etcd))
      return fail(ErrorKind::invalid,
                  "the input is not one record per line, and looks like an export; " + *advice);
    if (is_array)
      return fail(ErrorKind::invalid,
                  "the input is a JSON array, not one object per line: convert it with jq -c "
                  "'.[]', or with jq -c '.[] | {key: .id, value: .}' to choose the keys");
    if (line[first] == '{' && ends && !is_last)
      return fail(
          ErrorKind::invalid,
          "the input has objects over several lines: convert it to one per line with jq -c .");
    return is_last && line.find("}\r{") != BytesView::npos ? refuse_old_mac_lines() : Status();
  }

  ReadRecord parse(BytesView line) override {
    if (options_.csv.key_column) return parse_object(line);
    auto parsed = parse_json_record(line, !options_.keys_only);
    if (!parsed) {
      auto advice = advice_for_export(line);
      if (!advice && !options_.keys_only && parsed.error().code == ErrorCode::missing_key)
        advice =
            is_rejects_line(line)
                ? "this record was malformed: correct it in the first input, and load it from there"
                : "kv-put --key-column FIELD stores each object under one of its fields";
      return bad(parsed.error().what + (advice ? "; " + *advice : ""), line);
    }
    parsed_ = std::move(*parsed);
    if (parsed_.has_condition && options_.refuses_conditions)
      return bad("only a transaction (kv-txn or ?txn) checks if_absent, if_present and if_value",
                 line);
    if (parsed_.has_contrary_delete && options_.refuses_conditions)
      return bad(options_.keys_only ? "\"delete\" is not true, but this command deletes every key: "
                                      "leave the record out, or use a transaction (kv-txn or ?txn)"
                                    : "\"delete\" is set, but this command only stores values: "
                                      "remove the field, or use a transaction (kv-txn or ?txn)",
                 line);
    if (parsed_.mistyped && options_.refuses_conditions) {
      const auto& [name, meant] = *parsed_.mistyped;
      const std::string cure =
          meant.starts_with("if_")
              ? "remove it, or use a transaction (kv-txn or ?txn), which checks \"" + meant + '"'
              : "rename it to \"" + meant + "\", or remove it";
      return bad("the field \"" + printable(name) + "\" is unknown: " + cure, line);
    }
    if (options_.warn && !std::exchange(has_seen_record_, true)) warn_of_export(line);
    KeyValue record{.key = parsed_.key, .value = parsed_.value};
    if (parsed_.context) record.context = *parsed_.context;
    if (parsed_.ttl) record.ttl = *parsed_.ttl;
    if (parsed_.expiry) record.expiry = *parsed_.expiry;
    record.has_null_expiry = parsed_.has_null_expiry && !parsed_.expiry;
    if (parsed_.source && parsed_.context) record.source = *parsed_.source;
    return checked(record, line);
  }

 private:
  ReadRecord parse_object(BytesView line) {
    const CsvOptions& fields = options_.csv;
    if (is_rejects_line(line))
      return bad("the line is from a file of --rejects: retry it without --key-column", line);
    auto parsed = parse_keyed_object(line, *fields.key_column, fields.value_column);
    if (!parsed) return bad(parsed.error().what, line);
    parsed_ = std::move(*parsed);
    if (parsed_.key.empty()) return bad(kEmptyKey, line);
    parsed_.key.insert(0, fields.key_prefix.value_or(""));
    ReadRecord record = checked({.key = parsed_.key, .value = parsed_.value}, line);
    if (!recent_keys_) recent_keys_.emplace();
    if (std::holds_alternative<KeyValue>(record) && recent_keys_->add(parsed_.key) &&
        options_.warn && !std::exchange(has_warned_, true))
      options_.warn(place_text(place_) + ": has the key of an earlier line, " +
                    printable(parsed_.key) +
                    ", and replaces that line; --key-column chooses another field");
    return record;
  }

  /// Other data may have such members, so it is stored all the same.
  void warn_of_export(BytesView line) const {
    const auto advice = advice_for_export(line);
    if (advice && decode_base64(parsed_.value))
      options_.warn(place_text(place_) +
                    ": the value is stored undecoded, but looks like a part of an export; " +
                    *advice);
  }

  JsonRecord parsed_;
  std::optional<RecentKeys> recent_keys_;
  bool has_warned_ = false, has_seen_record_ = false;
};

}  // namespace

Status check_limits(const KeyValue& record, const RecordLimits& limits) {
  const auto refuse = [](std::string why) { return fail(ErrorKind::invalid, std::move(why)); };
  if (record.key.empty()) return refuse(kEmptyKey);
  if (record.key.size() > limits.key_bytes_max)
    return refuse(over_limit("the key", limits.key_bytes_max));
  if (record.value.size() > limits.value_bytes_max)
    return refuse(over_value_limit("the value", limits.value_bytes_max));
  if (record.context && record.context->size() > limits.context_bytes_max)
    return refuse(over_limit("the context", limits.context_bytes_max));
  return {};
}

std::unique_ptr<RecordReader> make_record_reader(ByteSource& source, const ReaderOptions& options) {
  KV_ASSERT(options.format != RecordFormat::lines || options.keys_only);
  switch (options.format) {
    case RecordFormat::nul:
      return std::make_unique<NulReader>(source, options);
    case RecordFormat::tsv:
      return std::make_unique<TsvReader>(source, options);
    case RecordFormat::json_lines:
      return std::make_unique<JsonLinesReader>(source, options);
    case RecordFormat::lines:
      return std::make_unique<KeyLineReader>(source, options);
    case RecordFormat::csv:
      return make_csv_reader(source, options);
  }
  KV_ASSERT(false && "a RecordFormat outside its enumeration");
}

std::string rejects_line(const BadRecord& bad) {
  JsonLine line;
  line.number("record", bad.place).text("reason", bad.reason).bytes("raw", bad.raw);
  if (bad.raw_is_cut) line.flag("cut", true);
  return line.line();
}

std::string rejects_line(const RefusedRecord& refused) {
  const KeyValue& record = refused.record;
  JsonLine line;
  line.number("record", refused.place).text("reason", refused.reason).bytes("key", record.key);
  if (!refused.keys_only) line.bytes("value", record.value);
  if (record.context) line.text("context", *record.context);
  if (record.source) line.text("source", *record.source);
  if (record.ttl) line.text("ttl", *record.ttl);
  if (record.expiry) line.text("expiry", *record.expiry);
  if (record.has_null_expiry) line.null("expiry");
  return line.line();
}

}  // namespace kv
