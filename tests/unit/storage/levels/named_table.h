// A table that is a name alone: what a version and those who plan by it look at.
#pragma once

#include <string>

#include "libkv/storage/levels/table_file.h"

namespace kv {

/// Its sequence is its number, so that of level 0 the higher number is the newer table.
inline TablePtr named_table(size_t level, uint64_t number, const std::string& first,
                            const std::string& last, uint64_t removals = 0, uint64_t bytes = 100) {
  static const auto obsolete = std::make_shared<ObsoleteTables>();
  TableInfo info;
  info.number = number;
  info.level = static_cast<uint32_t>(level);
  info.first_key = first;
  info.last_key = last;
  info.file_bytes = bytes;
  info.entries = 10;
  info.removals = removals;
  info.sequence_min = info.sequence_max = number;
  return std::make_shared<TableFile>(
      info, std::make_shared<TableLife>(number, obsolete, info.file_bytes));
}

}  // namespace kv
