#include "libkv/cli/csv_reader.h"

#include <algorithm>
#include <cctype>
#include <deque>
#include <set>

#include "libkv/base/contains.h"
#include "libkv/base/json_text.h"
#include "libkv/base/utf8.h"
#include "libkv/cli/csv_headers.h"
#include "libkv/cli/csv_separator.h"
#include "libkv/cli/csv_text.h"
#include "libkv/cli/message.h"
#include "libkv/cli/recent_keys.h"
#include "libkv/cli/text_source.h"
#include "libkv/cli/units.h"

namespace kv {

namespace {

constexpr size_t kSampleBytes = 64 << 10;
constexpr const char* kNotUtf8 =
    "not UTF-8: name the encoding with --encoding (Excel's is often windows-1252)";

constexpr const char* kHasEscape =
    "has backslash escapes, as cqlsh and MySQL write them: use --backslashes, or --verbatim if the "
    "backslashes are data";

enum class CsvEncoding : uint8_t { utf8, latin1, windows_1252 };

Result<CsvEncoding> encoding_named(const std::optional<std::string>& given) {
  std::string name;
  for (const char c : given.value_or("utf8"))
    if (c != '-' && c != '_') name += static_cast<char>(std::tolower(static_cast<uint8_t>(c)));
  // UTF-16 is recognised by its byte-order mark.
  if (name == "utf8" || name == "utf16") return CsvEncoding::utf8;
  if (name == "latin1" || name == "iso88591") return CsvEncoding::latin1;
  if (name == "windows1252" || name == "cp1252") return CsvEncoding::windows_1252;
  return fail(ErrorKind::invalid, "--encoding " + printable(*given) +
                                      ": not utf-8, windows-1252 or iso-8859-1; convert the file "
                                      "with iconv -t UTF-8");
}

std::string to_utf8(BytesView text, CsvEncoding encoding) {
  // The bytes 0x80 to 0x9f, as the WHATWG Encoding Standard maps them.
  constexpr char16_t kWindows1252[] = {
      0x20ac, 0x81,   0x201a, 0x192,  0x201e, 0x2026, 0x2020, 0x2021, 0x2c6,  0x2030, 0x160,
      0x2039, 0x152,  0x8d,   0x17d,  0x8f,   0x90,   0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
      0x2013, 0x2014, 0x2dc,  0x2122, 0x161,  0x203a, 0x153,  0x9d,   0x17e,  0x178};
  std::string converted;
  for (const char c : text) {
    const auto byte = static_cast<uint8_t>(c);
    const bool is_special = encoding == CsvEncoding::windows_1252 && byte >= 0x80 && byte < 0xa0;
    append_code_point(
        converted, is_special ? static_cast<char32_t>(kWindows1252[byte - 0x80]) : char32_t{byte});
  }
  return converted;
}

Result<char> separator_named(const std::string& name) {
  if (name == "comma") return ',';
  if (name == "semicolon") return ';';
  if (name == "tab" || name == "\\t") return '\t';
  if (name.size() == 1 && name.find_first_of("\"\r\n") == std::string::npos) return name[0];
  return fail(ErrorKind::invalid,
              "--separator " + printable(name) + ": not one character, comma, semicolon or tab");
}

BytesView column_name(BytesView cell) {
  if (cell.starts_with(kByteOrderMark)) {
    // Quotes that follow the mark of a concatenated file were not parsed as quotes.
    cell.remove_prefix(kByteOrderMark.size());
    if (cell.size() > 1 && cell.front() == '"' && cell.back() == '"')
      cell = cell.substr(1, cell.size() - 2);
  }
  cell = cell.substr(0, cell.find_last_not_of(' ') + 1);
  return cell.substr(std::min(cell.find_first_not_of(' '), cell.size()));
}

/// Returns the first line that only makes sense with backslash escapes, or 0.
uint64_t line_with_escape(BytesView sample, char separator) {
  CsvParser parser(separator, sample.size() + 1);
  for (bool has_row = true; has_row;) {
    has_row = parser.feed(&sample);
    if (parser.row().has_escape) return parser.row().line;
  }
  return 0;
}

/// Replaces each backslash and the character after it, so that they look like ordinary text.
std::string without_escapes(BytesView sample) {
  std::string text(sample);
  for (size_t at = text.find('\\'); at != std::string::npos; at = text.find('\\', at + 2))
    text.replace(at, 2, "__");
  return text;
}

class CsvReader final : public RecordReader {
 public:
  CsvReader(ByteSource& source, const ReaderOptions& options)
      : options_(options), text_(source), encoding_(encoding_named(options.csv.encoding).value()) {}

  Result<std::optional<ReadRecord>> next() override {
    if (!parser_) KV_TRY(begin());
    for (skip_repeated_headers(); rows_.empty() && !has_ended_; skip_repeated_headers()) {
      std::string chunk;
      KV_TRY(read_more(&chunk));
      KV_TRY(parse(chunk));
    }
    if (rows_.empty() && repeated_keys_ > 1)
      warn(std::to_string(std::exchange(repeated_keys_, 0)) +
           " rows had the key of an earlier row");
    if (rows_.empty() && !end_) return fail(end_.error());
    if (rows_.empty()) return std::nullopt;
    row_ = std::move(rows_.front());
    rows_.pop_front();
    Result<KeyValue> record = record_of_row();
    if (record) return *record;
    return BadRecord{row_.line, record.error().what, row_.raw, row_.is_too_long};
  }
  uint64_t place() const override { return row_.line; }
  std::string place_text(uint64_t place) const override { return "line " + std::to_string(place); }

 private:
  void warn(const std::string& what) const {
    if (options_.warn) options_.warn(what);
  }
  void warn(const CsvRow& row, const std::string& what) const {
    warn(place_text(row.line) + ": " + what);
  }

  Status read_more(std::string* text) {
    const size_t held = text->size();
    text->resize(held + kSampleBytes);
    KV_ASSIGN(const size_t count, text_.read(std::span(*text).subspan(held)));
    text->resize(held + count);
    has_ended_ = count == 0;
    return {};
  }

  Status parse(BytesView text) {
    const auto keep = [this](CsvRow& row) {
      const bool is_blank = row.width() == 0 || row.raw.find_first_not_of(' ') == std::string::npos;
      if (is_blank && row.cells.size() > 1 && empty_cells_line_ == 0) empty_cells_line_ = row.line;
      if (is_blank && !row.is_too_long) return;
      for (std::string& cell : row.cells) {
        if (encoding_ != CsvEncoding::utf8) cell = to_utf8(cell, encoding_);
        cell.erase(0, cell.size() - without_formula_guard(cell).size());
      }
      rows_.push_back(std::move(row));
    };
    while (parser_->feed(&text)) keep(parser_->row());
    if (!has_ended_) return {};
    const Result<bool> has_last = parser_->finish();
    if (!has_last) end_ = fail(has_last.error());
    if (!has_last.value_or(false)) return {};
    unterminated_line_ = parser_->row().line;
    keep(parser_->row());
    return {};
  }

  Status begin() {
    std::string held;
    do {
      KV_TRY(read_more(&held));
      if (text_.is_converted()) encoding_ = CsvEncoding::utf8;
    } while (!has_ended_ && held.size() < kSampleBytes &&
             !(options_.is_slow && options_.is_slow() && is_enough(held)));
    return take_sample(held);
  }

  /// Tries a short sample on a second reader. More rows may cure an error, or correct a guess that
  /// gets a warning, so the reader waits for them and says why.
  bool is_enough(BytesView sample) {
    constexpr size_t kRowsForGuess = 10;
    std::string doubt;
    ReaderOptions options = options_;
    options.warn = [&doubt](const std::string& what) { doubt = what; };
    StringSource nothing("");
    CsvReader trial(nothing, options);
    trial.encoding_ = encoding_;
    const Status taken = trial.take_sample(sample);
    if (trial.rows_.size() >= kRowsForGuess) doubt.clear();
    if (!taken) doubt = taken.error().what;
    // A header or a part of a row is no cause for a warning.
    const bool has_record =
        trial.parser_ ? !trial.rows_.empty() : std::ranges::count(sample, '\n') > 1;
    if (has_record && !doubt.empty() && !std::exchange(has_announced_wait_, true))
      warn("nothing is stored until more rows have come, because the first leave a doubt: " +
           doubt);
    return has_record && doubt.empty();
  }

  Status take_sample(BytesView sample) {
    if (sample.starts_with(kByteOrderMark)) encoding_ = CsvEncoding::utf8;
    if (sample.starts_with(kByteOrderMark)) sample.remove_prefix(kByteOrderMark.size());
    const BytesView lines = has_ended_ ? sample : sample.substr(0, sample.rfind('\n') + 1);
    if (encoding_ == CsvEncoding::utf8 && !is_utf8(lines))
      return fail(ErrorKind::invalid, std::string("the input is ") + kNotUtf8);
    const auto is_ascii = [](char c) { return static_cast<uint8_t>(c) < 0x80; };
    if (encoding_ != CsvEncoding::utf8 && is_utf8(lines) && !std::ranges::all_of(lines, is_ascii))
      warn("the input looks like UTF-8, whose letters --encoding will garble");
    const CsvOptions& csv = options_.csv;
    const Result<char> found = take_separator(&sample);
    // The other rows of such a file would be misread without any sign.
    if (const uint64_t line =
            csv.backslashes || csv.verbatim ? 0 : line_with_escape(sample, found.value_or(',')))
      return fail(ErrorKind::invalid, place_text(line) + ": " + kHasEscape);
    KV_ASSIGN(const char separator, found);
    const RecordLimits& limits = options_.limits;
    const bool trims =
        !csv.verbatim &&
        has_padded_cells(csv.backslashes ? without_escapes(sample) : sample, separator);
    if (trims)
      warn(
          "a space follows every separator, so the spaces around cells are dropped; --verbatim "
          "keeps them");
    // Columns that are not stored need room, too.
    parser_.emplace(separator, limits.key_bytes_max + 2 * limits.value_bytes_max, trims,
                    csv.backslashes);
    KV_TRY(parse(sample));
    if (has_ended_) KV_TRY(end_);
    if (options_.csv.header) KV_TRY(take_header());
    KV_TRY(choose_columns());
    if (options_.csv.verbatim || rows_.empty()) return {};
    if (!csv.header && rows_.front().raw == "key,value")
      return fail(ErrorKind::invalid,
                  place_text(rows_.front().line) +
                      ": is a header: use --header, or --verbatim if it is a record");
    if (!trims && 2 * std::ranges::count_if(rows_, &CsvRow::has_padded_cell) > std::ssize(rows_))
      warn("most rows have cells that begin with a space, which is kept");
    check_first_record();
    return {};
  }

  void check_first_record() {
    const std::vector<size_t> labelled = labelled_columns(rows_, 0);
    if (!options_.csv.header) {
      if (!labelled.empty() || begins_with_sentence(rows_))
        warn(rows_.front(),
             "looks like a title or a header, but is read as a record; see --header");
    } else if (labelled.size() > 1 || std::ranges::count(labelled, key_column_) > 0 ||
               echoes_header(rows_.front(), names_, key_column_)) {
      second_header_line_ = rows_.front().line;
    } else if (!labelled.empty() && !repeats_header(rows_.front())) {
      warn(rows_.front(), "looks like a second header, but is read as a record");
    } else if (key_column_ < names_.size() && parse_number(names_[key_column_])) {
      warn("the key column's name is a number: if the first row is a record, leave --header out");
    }
  }

  bool repeats_header(const CsvRow& row) const {
    if (options_.csv.verbatim || names_.empty() || row.width() != names_.size()) return false;
    return std::equal(names_.begin(), names_.end(), row.cells.begin(),
                      [](BytesView name, BytesView cell) { return column_name(cell) == name; });
  }

  /// Files that were concatenated have one header each.
  void skip_repeated_headers() {
    for (; !rows_.empty() && repeats_header(rows_.front()); rows_.pop_front())
      if (!std::exchange(has_skipped_header_, true))
        warn(rows_.front(), "repeats the header; such rows are skipped");
  }

  /// A title that has the separator in it looks like a row of several cells.
  Status skip_title_sentence() {
    if (options_.csv.verbatim || !begins_with_sentence(rows_)) return {};
    const CsvRow &first = rows_[0], &second = rows_[1];
    const bool has_date = std::ranges::adjacent_find(first.raw, [](char a, char b) {
                            return a == ' ' && b >= '0' && b <= '9';
                          }) != first.raw.end();
    if (has_number(second)) return {};
    if (first.width() < second.width()) {
      warn(first, "skipped as a title; the header is " + place_text(second.line));
      rows_.pop_front();
    } else if (has_date || !labelled_columns(rows_, 1).empty()) {
      return fail(ErrorKind::invalid,
                  place_text(first.line) +
                      ": may be a title: remove it, or use --verbatim if it is the header");
    } else {
      warn(first, "looks like a title, but is read as the header: if it is a title, remove it");
    }
    return {};
  }

  /// Excel names the separator in a first line such as `sep=;`. Only its line end is left.
  Result<char> take_separator(BytesView* sample) const {
    constexpr size_t kHintBytes = 5;
    const bool has_hint =
        sample->starts_with("sep=") && sample->find_first_of("\r\n") == kHintBytes;
    const char hinted = has_hint ? (*sample)[kHintBytes - 1] : ',';
    if (has_hint) sample->remove_prefix(kHintBytes);
    if (options_.csv.separator) return separator_named(*options_.csv.separator);
    if (has_hint || sample->find_first_not_of(" \r\n") == BytesView::npos) return hinted;
    KV_ASSIGN(const DetectedSeparator found,
              detect_separator(options_.csv.backslashes ? without_escapes(*sample) : *sample,
                               has_ended_));
    if (found.rival != 0)
      warn(std::string("the separator is taken to be '") + found.separator + "', but '" +
           found.rival + "' fits, too; see --separator");
    return found.separator;
  }

  Status take_header() {
    const auto header = std::ranges::find_if(rows_, [this](const CsvRow& row) {
      return (options_.csv.verbatim ? row.cells.size() : row.width()) > 1;
    });
    constexpr const char* kCure = "; if that is a record, give the columns names in this line";
    if (header != rows_.end() && header == rows_.begin() && empty_cells_line_ != 0 &&
        empty_cells_line_ < header->line)
      warn(place_text(empty_cells_line_) + ": skipped as empty; the header is " +
           place_text(header->line) + kCure);
    for (auto titles = header != rows_.end() ? header - rows_.begin() : 0; titles > 0; --titles) {
      const std::string place = place_text(rows_.front().line);
      if (rows_.front().cells.size() > 1 && header->width() == 2)
        return fail(ErrorKind::invalid, place +
                                            ": may be a title, or a row with an empty cell: name "
                                            "both columns in the first line");
      warn(place + ": skipped as a title; the header is " + place_text(header->line) +
           (rows_.front().cells.size() > 1 ? kCure : ""));
      rows_.pop_front();
    }
    if (rows_.empty())
      return has_ended_ ? Status() : fail(ErrorKind::invalid, "the header is over 64KiB long");
    KV_TRY(skip_title_sentence());
    names_ = std::move(rows_.front().cells);
    header_cells_ = names_.size();
    rows_.pop_front();
    while (!names_.empty() && names_.back().empty()) names_.pop_back();
    for (std::string& name : names_) name = std::string(column_name(name));
    return {};
  }

  Result<size_t> find_column(const char* option, const std::string& given) const {
    const std::string prefix = std::string(option) + " " + printable(given) + ": ";
    const auto matches = std::ranges::count(names_, given);
    if (matches > 1)
      return fail(ErrorKind::invalid,
                  prefix + "several columns have that name: give the number of one");
    const auto named = static_cast<size_t>(std::ranges::find(names_, given) - names_.begin());
    const uint64_t number = parse_number(given).value_or(0);
    const bool is_number = number >= 1 && number <= width_;
    if (matches == 1 && is_number && named + 1 != number)
      warn(prefix + "is taken as the name of column " + std::to_string(named + 1) +
           ", and not as a column's number");
    if (matches == 1) return named;
    if (is_number) return number - 1;
    std::string known = "the columns are 1 to " + std::to_string(width_);
    for (const std::string& name : names_) known += (&name == names_.data() ? ": " : ", ") + name;
    return fail(ErrorKind::invalid,
                prefix + known + (names_.empty() ? "; names need --header" : ""));
  }

  /// Without a header, the width is the one that most rows have. With --short-rows it is the
  /// largest.
  size_t usual_width() const {
    std::vector<size_t> counts;
    for (const CsvRow& row : rows_) counts.push_back(row.cells.size());
    if (counts.empty()) return 0;
    std::ranges::sort(counts);
    const size_t cells = counts[(counts.size() - 1) / 2];
    size_t width = 0;
    for (const CsvRow& row : rows_)
      if (row.cells.size() == cells || options_.csv.short_rows)
        width = std::max(width, row.width());
    return width;
  }

  Status choose_columns() {
    if (rows_.empty() && has_ended_) return {};
    const CsvOptions& csv = options_.csv;
    width_ = std::max<size_t>(2, csv.header ? names_.size() : usual_width());
    KV_ASSIGN(key_column_, csv.key_column ? find_column("--key-column", *csv.key_column) : 0);
    if (csv.value_column) {
      KV_ASSIGN(value_column_, find_column("--value-column", *csv.value_column));
    } else if (width_ == 2) {
      value_column_ = 1 - key_column_;
    } else if (!csv.header) {
      return fail(ErrorKind::invalid,
                  "the rows have " + std::to_string(width_) +
                      " columns: use --header to store the others as a JSON object, or name one "
                      "with --value-column");
    }
    return value_column_ ? Status() : name_members();
  }

  /// A column without a name, or with that of an earlier one, is named after its number.
  Status name_members() {
    members_ = names_;
    // If only the header ends in separators, a further cell more likely comes from missing quotes.
    const auto is_as_long = [this](const CsvRow& row) { return row.cells.size() == header_cells_; };
    if (2 * std::ranges::count_if(rows_, is_as_long) > std::ssize(rows_))
      for (const CsvRow& row : rows_)
        if (is_as_long(row)) members_.resize(std::max(members_.size(), row.width()));
    const std::set<std::string> given(names_.begin(), names_.end());
    std::set<std::string> seen;
    std::string renamed;
    for (size_t i = 0; i < members_.size(); ++i) {
      std::string& name = members_[i];
      if (i == key_column_ || (!name.empty() && seen.insert(name).second)) continue;
      const std::string number = std::to_string(i + 1);
      const std::string fault =
          "column " + number +
          (name.empty() ? " has no name" : " repeats the name " + printable(name));
      name.append(name.empty() ? "column_" : "_").append(number);
      if (given.contains(name))
        return fail(ErrorKind::invalid, fault + ", and another is called " + printable(name) +
                                            ": rename one of them, or use --value-column");
      renamed += (renamed.empty() ? "" : "; ") + fault + ", and is stored as " + printable(name);
    }
    if (!renamed.empty()) warn(renamed);
    return {};
  }

  size_t needed_cells() const {
    if (options_.csv.short_rows) return 0;
    // A short row without a line end may have been cut within a cell.
    if (!value_column_ || row_.line == unterminated_line_) return width_;
    return std::max(key_column_, *value_column_) + 1;
  }

  const char* advice_for_short_row() const {
    if (row_.raw.starts_with('#')) return "; if it is a comment, remove those with grep -v '^#'";
    if (row_.line == unterminated_line_) return ", and no line end: the file may be cut";
    return "; --short-rows takes the missing ones as empty";
  }

  bool is_null(size_t column) const { return contains(row_.null_cells, column); }

  Status check_row() const {
    const auto refuse = [](std::string why) { return fail(ErrorKind::invalid, std::move(why)); };
    if (row_.is_too_long) return refuse("the row is too long (see KV_VALUE_BYTES_MAX)");
    if (row_.line == second_header_line_)
      return refuse(
          "the row looks like a second header: remove it, or use --verbatim if it is a record");
    if (row_.has_escape && !options_.csv.verbatim) return refuse(kHasEscape);
    if (is_null(key_column_) || (value_column_ && is_null(*value_column_)))
      return refuse("the key or the value is marked as missing (\\N)");
    if (row_.is_malformed)
      return refuse("text follows a closing quote: a quote within quotes is written twice");
    if (row_.has_late_quote) return refuse("a space stands before an opening quote: remove it");
    const bool is_short = row_.cells.size() < needed_cells();
    const bool fits_header = row_.cells.size() == header_cells_;
    if (fits_header && row_.width() > std::max(width_, members_.size()))
      return refuse("column " + std::to_string(row_.width()) +
                    " has a value, but no name: give it one in the header, or quote the cell that "
                    "has a separator");
    if (is_short || (!fits_header && row_.width() > width_))
      return refuse("the row has " + std::to_string(row_.cells.size()) +
                    (row_.cells.size() == 1 ? " cell, and not " : " cells, and not ") +
                    std::to_string(width_) + (is_short ? advice_for_short_row() : ""));
    const auto is_text = [](const std::string& cell) { return is_utf8(cell); };
    return std::ranges::all_of(row_.cells, is_text) ? Status() : refuse(kNotUtf8);
  }

  Result<KeyValue> record_of_row() {
    KV_TRY(check_row());
    if (row_.cells.size() < width_ && !options_.csv.short_rows &&
        !std::exchange(has_short_row_, true))
      warn(row_, "lacks cells at its end; such rows are loaded if they have the key and the value");
    row_.cells.resize(std::max(width_, members_.size()));
    JsonLine object(std::move(object_));
    for (size_t i = 0; i < members_.size(); ++i)
      if (i != key_column_ && (i < width_ || !row_.cells[i].empty()))
        is_null(i) ? object.null(members_[i]) : object.text(members_[i], row_.cells[i]);
    object_ = object.object();
    const std::string& cell = row_.cells[key_column_];
    // An empty cell must not become a key that is only the prefix.
    key_ = cell.empty() ? "" : options_.csv.key_prefix.value_or("") + cell;
    const KeyValue record{key_, value_column_ ? row_.cells[*value_column_] : object_};
    KV_TRY(check_limits(record, options_.limits));
    const bool is_repeated = recent_keys_.add(key_);
    // In a wider table, the first column is only a guess.
    if (is_repeated && !options_.csv.key_column && width_ > 2)
      return fail(ErrorKind::invalid, "has the key of an earlier row, " + printable(key_) +
                                          ": choose another column with --key-column, or give "
                                          "--key-column 1 to keep the last row");
    if (is_repeated && ++repeated_keys_ == 1)
      warn(row_, "has the key of an earlier row, " + printable(key_) +
                     ", and replaces that row; --key-column chooses another column");
    if ((cell.front() == ' ' || cell.back() == ' ') && !std::exchange(has_padded_key_, true))
      warn(row_, "the key '" + printable(cell) + "' begins or ends with a space, which is kept");
    return record;
  }

  const ReaderOptions options_;
  TextSource text_;
  CsvEncoding encoding_;
  std::optional<CsvParser> parser_;
  bool has_ended_ = false, has_announced_wait_ = false;
  Status end_;  ///< What is wrong with the end of the input.
  std::deque<CsvRow> rows_;
  CsvRow row_;
  std::string key_, object_;
  RecentKeys recent_keys_;
  uint64_t repeated_keys_ = 0, second_header_line_ = 0, unterminated_line_ = 0;
  uint64_t empty_cells_line_ = 0;  ///< The first row that has only separators.
  bool has_skipped_header_ = false, has_padded_key_ = false, has_short_row_ = false;
  std::vector<std::string> names_;
  std::vector<std::string> members_;  ///< The names in the JSON object, if the value is one.
  size_t width_ = 2, key_column_ = 0, header_cells_ = 0;
  std::optional<size_t> value_column_;  ///< None: a JSON object of all but the key.
};

}  // namespace

Status check_csv_options(const CsvOptions& options) {
  KV_TRY(encoding_named(options.encoding));
  if (options.separator) KV_TRY(separator_named(*options.separator));
  return {};
}

std::unique_ptr<RecordReader> make_csv_reader(ByteSource& source, const ReaderOptions& options) {
  return std::make_unique<CsvReader>(source, options);
}

}  // namespace kv
