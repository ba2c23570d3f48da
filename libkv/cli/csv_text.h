// CSV (RFC 4180) as spreadsheets write it: rows of cells, and the guard against formulas. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"

namespace kv {

struct CsvRow {
  std::vector<std::string> cells;
  uint64_t line = 0;             ///< Where it begins, from 1.
  std::string raw;               ///< The start of its text.
  bool is_too_long = false;      ///< Then `cells` are incomplete.
  bool has_stray_quote = false;  ///< Within a cell that is not quoted. It is kept.
  bool has_late_quote = false;   ///< A quote follows the spaces at a cell's start.
  bool is_malformed = false;     ///< Text follows a closing quote.
  bool has_escape = false;       ///< A cell is `\N`, or has an escaped quote that breaks RFC 4180.
  std::vector<size_t> null_cells = {};  ///< With backslashes: the indices of those that are `\N`.
  bool has_padded_cell = false;         ///< A space follows a separator.
  bool has_tight_cell = false;          ///< Text or a quote follows a separator directly.

  /// Returns the number of cells without the empty ones at the end.
  size_t width() const;
};

/// Cuts text into rows. Lines end in LF, CR LF or CR. Memory is bounded by `row_bytes_max`.
class CsvParser {
 public:
  /// `trims`: spaces around a cell and outside its quotes are dropped.
  /// `backslashes`: they escape the next character, as in MySQL's LOAD DATA.
  CsvParser(char separator, size_t row_bytes_max, bool trims = false, bool backslashes = false)
      : separator_(separator),
        row_bytes_max_(row_bytes_max),
        trims_(trims),
        backslashes_(backslashes) {}

  /// Consumes `*text` up to the end of a row, and returns true if it has reached one.
  bool feed(BytesView* text);
  /// At the end of the input: returns true if a last row lacks its line end.
  /// Errors: invalid (a quote is not closed).
  Result<bool> finish();
  /// Valid after feed() or finish() has returned true, until the next call.
  CsvRow& row() { return row_; }

 private:
  enum class State : uint8_t { before_row, before_cell, plain, quoted, after_quote, after_padding };
  bool take(char c);
  void take_escaped(char c);
  void keep(char c);
  void end_cell();

  const char separator_;
  const size_t row_bytes_max_;
  const bool trims_, backslashes_;
  uint64_t line_ = 1;
  State state_ = State::before_row;
  bool follows_return_ = false, follows_separator_ = false, is_escaped_ = false,
       cell_has_quote_ = false;
  size_t row_bytes_ = 0;
  CsvRow row_;
};

/// Appends a cell, quoted if needed. One that a spreadsheet would run as a formula gets an
/// apostrophe in front, as OWASP advises ("CSV Injection").
void append_csv_cell(std::string& out, BytesView cell);
/// Removes that apostrophe again.
BytesView without_formula_guard(BytesView cell);

}  // namespace kv
