#include "libkv/cli/csv_headers.h"

#include <algorithm>
#include <array>

namespace kv {

namespace {

bool is_numeric_cell(const std::string& cell) {
  return cell.find_first_of("0123456789") != std::string::npos &&
         cell.find_first_not_of("0123456789+-.,:/% ") == std::string::npos;
}

std::string folded_cell(std::string cell) {
  for (char& c : cell) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return cell;
}

/// Records have such words in place of a number.
bool is_placeholder(const std::string& cell) {
  constexpr std::array kWords = {"",    "-",    "?",    "*",       "n/a",    "na",
                                 "nan", "null", "none", "unknown", "default"};
  return std::ranges::count(kWords, folded_cell(cell)) > 0;
}

}  // namespace

bool echoes_header(const CsvRow& row, const std::vector<std::string>& names, size_t key_column) {
  const auto is_rule = [](const std::string& cell) {
    return cell.size() > 1 && cell.find_first_not_of("-=") == std::string::npos;
  };
  if (std::ranges::all_of(row.cells, is_rule)) return true;
  if (key_column >= std::min(row.cells.size(), names.size()) || has_number(row)) return false;
  const std::string& key = row.cells[key_column];
  return key != names[key_column] && folded_cell(key) == folded_cell(names[key_column]);
}

bool begins_with_sentence(const std::deque<CsvRow>& rows) {
  return rows.size() > 1 && rows[0].has_padded_cell && !rows[0].has_tight_cell &&
         rows[1].has_tight_cell && !rows[1].has_padded_cell;
}

bool has_number(const CsvRow& row) {
  return std::ranges::any_of(row.cells, is_numeric_cell);
}

std::vector<size_t> labelled_columns(const std::deque<CsvRow>& rows, size_t index) {
  std::vector<size_t> columns;
  if (index >= rows.size() || has_number(rows[index])) return columns;
  for (size_t column = 0; column < rows[index].cells.size(); ++column) {
    size_t numbers = 0, words = 0;
    for (size_t below = index + 1; below < rows.size() && words == 0; ++below) {
      const std::vector<std::string>& cells = rows[below].cells;
      if (column < cells.size() && !cells[column].empty())
        ++(is_numeric_cell(cells[column]) ? numbers : words);
    }
    if (numbers >= 2 && words == 0 && !is_placeholder(rows[index].cells[column]))
      columns.push_back(column);
  }
  return columns;
}

}  // namespace kv
