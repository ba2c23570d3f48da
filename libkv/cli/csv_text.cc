#include "libkv/cli/csv_text.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "libkv/base/utf8.h"

namespace kv {

namespace {

constexpr size_t kRawBytesMax = 4096;
constexpr size_t kCellsMax = 16384;  // As in Excel.

/// True if it begins like a formula, after any apostrophes. A plain number is none.
bool needs_formula_guard(BytesView cell) {
  cell.remove_prefix(std::min(cell.find_first_not_of('\''), cell.size()));
  if (cell.empty() || BytesView("=+-@\t\r").find(cell[0]) == BytesView::npos) return false;
  return cell[0] != '-' || cell.size() == 1 ||
         cell.find_first_not_of("0123456789.", 1) != BytesView::npos;
}

/// How well a separator fits a sample.
struct Fit {
  /// Of the rows with the most frequent number of cells: how many have sound quotes, and how many
  /// there are.
  std::pair<size_t, size_t> regular_rows;
  bool has_bad_quotes = false;
  bool is_perfect = false;  ///< All rows are regular, and have sound quotes.
};

Fit fit_of(BytesView sample, bool is_whole, char separator) {
  Fit fit;
  size_t rows_in_all = 0;
  std::map<size_t, std::pair<size_t, size_t>> by_cells;
  CsvParser parser(separator, sample.size() + 1);
  const auto count = [&](const CsvRow& row) {
    rows_in_all += row.raw.empty() ? 0 : 1;
    fit.has_bad_quotes = fit.has_bad_quotes || row.is_malformed || row.has_stray_quote;
    if (row.cells.size() < 2 || row.is_malformed) return;
    by_cells[row.cells.size()].first += row.has_stray_quote ? 0 : 1;
    ++by_cells[row.cells.size()].second;
  };
  while (parser.feed(&sample)) count(parser.row());
  // One row may be longer than the sample.
  const bool counts_last = is_whole ? parser.finish().value_or(false) : by_cells.empty();
  if (counts_last) count(parser.row());
  for (const auto& [cells, rows] : by_cells) fit.regular_rows = std::max(fit.regular_rows, rows);
  fit.is_perfect = rows_in_all > 0 && fit.regular_rows.first == rows_in_all;
  return fit;
}

}  // namespace

size_t CsvRow::width() const {
  size_t width = cells.size();
  while (width > 0 && cells[width - 1].empty()) --width;
  return width;
}

void CsvParser::keep(char c) {
  row_.is_too_long = row_.is_too_long || ++row_bytes_ > row_bytes_max_;
  if (!row_.is_too_long) row_.cells.back() += c;
}

/// Returns true at the end of a row.
bool CsvParser::take(char c) {
  if (state_ == State::quoted) {
    if (c != '"') keep(c);
    if (c == '"') state_ = State::after_quote;
  } else if (c == '\n' || c == '\r') {
    state_ = State::before_row;
  } else if (c == separator_) {
    row_.is_too_long = row_.is_too_long || row_.cells.size() == kCellsMax;
    if (!row_.is_too_long) row_.cells.emplace_back();
    state_ = State::before_cell;
  } else if (c == '"' && state_ != State::plain) {
    if (state_ == State::after_quote) keep(c);
    state_ = State::quoted;
  } else {
    row_.is_malformed = row_.is_malformed || state_ == State::after_quote;
    if (c == '"' && !std::exchange(row_.has_stray_quote, true))
      row_.has_late_quote = row_.cells.back().find_first_not_of(' ') == std::string::npos;
    keep(c);
    state_ = State::plain;
  }
  return state_ == State::before_row;
}

bool CsvParser::feed(BytesView* text) {
  while (!text->empty()) {
    const char c = text->front();
    text->remove_prefix(1);
    const bool ends_crlf = std::exchange(follows_return_, c == '\r') && c == '\n';
    if (state_ == State::before_row) {
      if (ends_crlf) continue;
      row_ = {.cells = {""}, .line = line_, .raw = {}};
      row_bytes_ = 0;
      state_ = State::before_cell;
    }
    if (c == '\r' || (c == '\n' && !ends_crlf)) ++line_;
    if (take(c)) return true;
    if (row_.raw.size() < kRawBytesMax) row_.raw += c;
  }
  return false;
}

Result<bool> CsvParser::finish() {
  if (state_ == State::quoted)
    return fail(ErrorKind::invalid, "line " + std::to_string(row_.line) +
                                        ": a quote is never closed; is the input cut short?");
  return std::exchange(state_, State::before_row) != State::before_row;
}

Result<char> detect_separator(BytesView sample, bool is_whole) {
  std::array fits = {fit_of(sample, is_whole, '\t'), fit_of(sample, is_whole, ','),
                     fit_of(sample, is_whole, ';')};
  // With the wrong separator, the lines within a quoted cell look like rows, and may be the most.
  const bool one_is_perfect = std::ranges::any_of(fits, &Fit::is_perfect);
  for (Fit& fit : fits)
    if (one_is_perfect && fit.has_bad_quotes) fit.regular_rows = {};
  const auto tabs = fits[0].regular_rows, commas = fits[1].regular_rows,
             semicolons = fits[2].regular_rows;
  const auto best = std::max({tabs, commas, semicolons});
  if (best.second == 0)
    return fail(ErrorKind::invalid,
                "no row has two cells with a comma, semicolon or tab between them: name the "
                "separator with --separator, and check the quotes");
  // Text has commas and semicolons in every row far more often than it has tabs.
  if (tabs == best) return '\t';
  // Where semicolons separate, numbers often have commas, so a small lead means nothing.
  if (commas == best && 3 * semicolons.first >= 2 * commas.first && semicolons.second > 0)
    return fail(ErrorKind::invalid,
                "the separator may be a comma or a semicolon: name it with --separator");
  return commas == best ? ',' : ';';
}

void append_csv_cell(std::string& out, BytesView cell) {
  // All that detect_separator() or the start of an input could take for something else.
  const bool is_quoted = cell.find_first_of("\",;\t\r\n") != BytesView::npos ||
                         cell.starts_with(kByteOrderMark) || cell.starts_with("sep=");
  if (is_quoted) out += '"';
  if (needs_formula_guard(cell)) out += '\'';
  for (const char c : cell) out.append(c == '"' ? 2 : 1, c);
  if (is_quoted) out += '"';
}

BytesView without_formula_guard(BytesView cell) {
  return cell.starts_with('\'') && needs_formula_guard(cell) ? cell.substr(1) : cell;
}

}  // namespace kv
