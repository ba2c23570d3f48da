// Recognises the rows of a table that are probably titles or headers, and not records. Pure.
#pragma once

#include <deque>
#include <vector>

#include "libkv/cli/csv_text.h"

namespace kv {

/// Returns true if a space follows each separator of the first row, as in a sentence, but none in
/// the second.
bool begins_with_sentence(const std::deque<CsvRow>& rows);

/// Returns true if the row underlines the header, or has the key column's name in another case.
bool echoes_header(const CsvRow& row, const std::vector<std::string>& names, size_t key_column);

/// Returns true if a cell is a number or a date.
bool has_number(const CsvRow& row);

/// Returns the columns in which the row at `index` has a word, although all rows below it, and at
/// least two, have a number or a date. Returns none if that row has a number anywhere.
std::vector<size_t> labelled_columns(const std::deque<CsvRow>& rows, size_t index);

}  // namespace kv
