#include "libkv/cli/csv_text.h"

#include <algorithm>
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

void CsvParser::take_escaped(char c) {
  constexpr BytesView kLetters = "0bnrtZ", kControls("\0\b\n\r\t\x1a", 6);
  if (c == 'N' && state_ == State::before_cell && !row_.is_too_long)
    row_.null_cells.push_back(row_.cells.size() - 1);
  row_.is_malformed =
      row_.is_malformed || state_ == State::after_quote || state_ == State::after_padding;
  const size_t letter = kLetters.find(c);
  keep(letter != BytesView::npos ? kControls[letter] : c);
  if (state_ != State::quoted) state_ = State::plain;
}

void CsvParser::end_cell() {
  cell_has_quote_ = false;
  if (!backslashes_ && state_ == State::plain && row_.cells.back() == "\\N") row_.has_escape = true;
  if (!row_.null_cells.empty() && row_.cells[row_.null_cells.back()] != "N")
    row_.null_cells.pop_back();
  if (trims_ && state_ == State::plain)
    row_.cells.back().erase(row_.cells.back().find_last_not_of(' ') + 1);
}

/// Returns true at the end of a row.
bool CsvParser::take(char c) {
  if (std::exchange(follows_separator_, false) && c != separator_ && c != '\n' && c != '\r')
    (c == ' ' ? row_.has_padded_cell : row_.has_tight_cell) = true;
  if (std::exchange(is_escaped_, false)) {
    take_escaped(c);
  } else if (backslashes_ && c == '\\') {
    is_escaped_ = true;
  } else if (state_ == State::quoted) {
    if (c != '"') keep(c);
    if (c == '"') state_ = State::after_quote;
  } else if (c == '\n' || c == '\r') {
    end_cell();
    state_ = State::before_row;
  } else if (c == separator_) {
    end_cell();
    follows_separator_ = true;
    row_.is_too_long = row_.is_too_long || row_.cells.size() == kCellsMax;
    if (!row_.is_too_long) row_.cells.emplace_back();
    state_ = State::before_cell;
  } else if (c == ' ' && trims_ && state_ != State::plain) {
    if (state_ == State::after_quote) state_ = State::after_padding;
  } else if (c == '"' && state_ != State::plain && state_ != State::after_padding) {
    if (state_ == State::after_quote) keep(c);
    state_ = State::quoted;
  } else {
    const bool follows_quote = state_ == State::after_quote || state_ == State::after_padding;
    row_.is_malformed = row_.is_malformed || follows_quote;
    // JSON without CSV's quotes has such backslashes, too, but not before its first quote.
    const bool is_first_quote = c == '"' && !std::exchange(cell_has_quote_, true);
    if (!backslashes_ && (follows_quote || is_first_quote) && row_.cells.back().ends_with('\\'))
      row_.has_escape = true;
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
  if (is_escaped_)
    return fail(ErrorKind::invalid, "line " + std::to_string(row_.line) +
                                        ": it ends in a backslash; is the input cut short?");
  if (state_ == State::quoted)
    return fail(ErrorKind::invalid, "line " + std::to_string(row_.line) +
                                        ": a quote is never closed; is the input cut short?");
  end_cell();
  return std::exchange(state_, State::before_row) != State::before_row;
}

void append_csv_cell(std::string& out, BytesView cell) {
  // All that detect_separator() or the start of an input could take for something else.
  const bool is_quoted = cell.find_first_of("\",;|\t\r\n") != BytesView::npos ||
                         cell.starts_with(' ') || cell.starts_with(kByteOrderMark) ||
                         cell.starts_with("sep=") || cell == "\\N";
  if (is_quoted) out += '"';
  if (needs_formula_guard(cell)) out += '\'';
  for (const char c : cell) out.append(c == '"' ? 2 : 1, c);
  if (is_quoted) out += '"';
}

BytesView without_formula_guard(BytesView cell) {
  return cell.starts_with('\'') && needs_formula_guard(cell) ? cell.substr(1) : cell;
}

}  // namespace kv
