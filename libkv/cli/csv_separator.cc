#include "libkv/cli/csv_separator.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "libkv/cli/csv_text.h"

namespace kv {

namespace {

/// How well a separator fits a sample.
struct Fit {
  char separator = 0;
  /// A row is regular if it has the most frequent number of cells. The first number counts those
  /// with sound quotes, and the second counts all.
  std::pair<size_t, size_t> regular_rows;
  bool has_bad_quotes = false;
  bool is_perfect = false;  ///< All rows are regular, and have sound quotes.
};

Fit fit_of(BytesView sample, bool is_whole, char separator) {
  Fit fit;
  fit.separator = separator;
  size_t rows_in_all = 0;
  std::map<size_t, std::pair<size_t, size_t>> by_cells;
  CsvParser parser(separator, sample.size() + 1, true);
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

/// A title, a total or a few bad rows can give the wrong separator a small lead.
bool is_close_to(const Fit& fit, const Fit& leader) {
  return fit.regular_rows.second > 0 && 3 * fit.regular_rows.first >= 2 * leader.regular_rows.first;
}

template <typename Visit>
void for_each_csv_row(BytesView sample, char separator, bool trims, const Visit& visit) {
  CsvParser parser(separator, sample.size() + 1, trims);
  while (parser.feed(&sample))
    if (!parser.row().raw.empty()) visit(parser.row());
  if (parser.finish().value_or(false)) visit(parser.row());
}

/// Of two characters that both give regular rows, returns true if `rival` is only a part of the
/// values. Keys and headers seldom have punctuation. A character is no clear separator if it mostly
/// stands before a space, as in a sentence, or between digits, as in a number.
bool is_clear_separator(BytesView sample, const Fit& fit, char rival) {
  size_t rows = 0, in_sentence = 0, in_number = 0;
  bool keys_are_plain = true, has_plain_header = false;
  for_each_csv_row(sample, fit.separator, false, [&](const CsvRow& row) {
    const std::string& key = row.cells[0];
    keys_are_plain = keys_are_plain && key.find(rival) == std::string::npos;
    if (row.cells.size() < 2) return;
    if (rows++ == 0)
      has_plain_header =
          fit.is_perfect && !row.has_padded_cell && row.raw.find(rival) == std::string::npos;
    const bool follows_digit = !key.empty() && key.back() >= '0' && key.back() <= '9';
    const BytesView after = row.cells[1];
    in_sentence += after.starts_with(' ') ? 1 : 0;
    in_number += follows_digit && after.find_first_of("0123456789") == 0 ? 1 : 0;
  });
  if (2 * in_sentence >= rows) return false;
  // Keys such as auth0|7 are common. Spreadsheets and kv-scan end their lines with CR LF, and the
  // database shells that print bars do not.
  if (rival == '|')
    return keys_are_plain || has_plain_header ||
           (2 * in_number < rows && sample.find("\r\n") != BytesView::npos);
  const int clues = keys_are_plain + has_plain_header + (2 * in_number < rows);
  return clues >= 2;
}

/// Chooses between two separators, of which the first is more common in tables.
Result<Fit> choose_separator(BytesView sample, const Fit& usual, const Fit& rival) {
  const bool rival_leads = rival.regular_rows > usual.regular_rows;
  if (rival_leads ? !is_close_to(usual, rival) : !is_close_to(rival, usual))
    return rival_leads ? rival : usual;
  if (is_clear_separator(sample, usual, rival.separator)) return usual;
  if (rival_leads && (rival.separator == ';' || is_clear_separator(sample, rival, usual.separator)))
    return rival;
  const auto name = [](const Fit& fit) -> std::string {
    return fit.separator == ',' ? "a comma" : fit.separator == ';' ? "a semicolon" : "'|'";
  };
  return fail(ErrorKind::invalid, "the separator may be " + name(usual) + " or " + name(rival) +
                                      ": name it with --separator");
}

}  // namespace

Result<DetectedSeparator> detect_separator(BytesView sample, bool is_whole) {
  std::array fits = {fit_of(sample, is_whole, '\t'), fit_of(sample, is_whole, ','),
                     fit_of(sample, is_whole, ';'), fit_of(sample, is_whole, '|')};
  // With the wrong separator, the lines within a quoted cell look like rows, and may be the most.
  const bool one_is_perfect = std::ranges::any_of(fits, &Fit::is_perfect);
  for (Fit& fit : fits)
    if (one_is_perfect && fit.has_bad_quotes) fit.regular_rows = {};
  const auto& [tabs, commas, semicolons, bars] = fits;
  // Text has the other characters in every row far more often than it has tabs.
  if (tabs.regular_rows >= std::max(commas.regular_rows, semicolons.regular_rows) &&
      is_close_to(tabs, bars))
    return DetectedSeparator{'\t'};
  KV_ASSIGN(Fit best, choose_separator(sample, commas, semicolons));
  KV_ASSIGN(best, choose_separator(sample, best, bars));
  for (const Fit& fit : fits)
    if (fit.is_perfect && fit.separator != best.separator)
      return DetectedSeparator{best.separator, fit.separator};
  if (best.regular_rows.second > 0) return DetectedSeparator{best.separator};
  return fail(ErrorKind::invalid,
              "no row has two cells with a comma, semicolon, tab or '|' between them: name the "
              "separator with --separator, and check the quotes");
}

bool has_padded_cells(BytesView sample, char separator) {
  bool is_padded = false, is_tight = false;
  for_each_csv_row(sample, separator, true, [&](const CsvRow& row) {
    is_padded = is_padded || row.has_padded_cell;
    is_tight = is_tight || row.has_tight_cell;
  });
  return is_padded && !is_tight && separator != '\t';
}

}  // namespace kv
