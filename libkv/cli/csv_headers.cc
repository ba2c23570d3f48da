#include "libkv/cli/csv_headers.h"

#include <algorithm>

namespace kv {

namespace {

bool is_numeric_cell(const std::string& cell) {
  return cell.find_first_of("0123456789") != std::string::npos &&
         cell.find_first_not_of("0123456789+-.,:/% ") == std::string::npos;
}

}  // namespace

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
    if (numbers >= 2 && words == 0 && !rows[index].cells[column].empty()) columns.push_back(column);
  }
  return columns;
}

}  // namespace kv
