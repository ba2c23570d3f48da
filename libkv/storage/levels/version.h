// Which tables make up the tree at one time, and which drops of ranges may still mask some of what
// they hold. Immutable: a flush or a compaction makes a new one, and readers keep theirs, with its
// files, as long as they hold it.
//
//   level 0   tables as flushed, newest first, key ranges overlap
//   level 1…  tables in key order, key ranges do not overlap; each level about 10 × the one above
//
// Thread-safe to read.
#pragma once

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <vector>

#include "libkv/storage/levels/table_file.h"
#include "libkv/storage/range_drops.h"

namespace kv {

inline constexpr size_t kLevels = 7;
/// Ingested tables enter here, whatever the size of the levels above.
inline constexpr size_t kLastLevel = kLevels - 1;

/// What is wrong with where the tables are said to be: on a level that there is not, or beside one
/// that they overlap. A phrase for each.
std::vector<std::string> misplaced_tables(const std::vector<TableInfo>& tables);

class Version {
 public:
  using Tables = std::vector<TablePtr>;
  using Levels = std::vector<Tables>;

  Version() : Version(Levels(kLevels)) {}
  /// Sorts each level as it must be.
  explicit Version(Levels levels, std::vector<RangeDrop> drops = {});

  /// As the manifest names them, oldest first.
  const std::vector<RangeDrop>& drops() const { return drops_; }
  /// The same, merged; null: none.
  const RangeDrops::Ptr& masks() const { return masks_; }
  const Tables& level(size_t level) const { return levels_[level]->tables; }
  uint64_t level_bytes(size_t level) const { return levels_[level]->file_bytes; }
  uint64_t bytes() const;      ///< Of all levels.
  uint64_t raw_bytes() const;  ///< Of all keys and values, before compression.
  uint64_t entries() const;    ///< Of all levels. It looks at each table.

  /// Calls `visit(table, level)` for each table that may hold `key`, newest first, until it
  /// returns false.
  template <typename Visit>
  void each_candidate(BytesView key, const Visit& visit) const;
  /// The tables of `level` that hold keys in [first, last].
  Tables overlapping(size_t level, BytesView first, BytesView last) const;
  /// Calls `visit(table)` for each that holds, or may hold, keys of the range, until it returns
  /// true; whether one did. Of a sorted level only those are looked at.
  template <typename Visit>
  bool any_in(const KeyRange& range, const Visit& visit) const;
  /// Whether no level below `level` has any table.
  bool is_deepest(size_t level) const;
  /// Whether a level below `level` may hold `key`.
  bool may_be_below(size_t level, BytesView key) const;
  /// A version without `removed` and with `added`. Levels that have none of them are not looked at.
  std::shared_ptr<const Version> changed(const Tables& added, Tables removed) const;
  std::shared_ptr<const Version> with_drops(std::vector<RangeDrop> drops) const;

 private:
  struct Level {
    Tables tables;
    uint64_t file_bytes = 0, raw_bytes = 0;
  };
  static void insert(Level& level, const TablePtr& table);
  /// The table of a sorted level that may hold `key`, or null.
  static const TablePtr* table_for(const Tables& level, BytesView key);

  std::array<std::shared_ptr<const Level>, kLevels> levels_;  // Versions share what is the same.
  std::vector<RangeDrop> drops_;
  RangeDrops::Ptr masks_;
};

/// Whether the key lies between a table's ends. (clang 14 cannot compare strings in a template.)
inline bool spans(const TableInfo& info, BytesView key) {
  return BytesView(info.first_key) <= key && key <= BytesView(info.last_key);
}

template <typename Visit>
void Version::each_candidate(BytesView key, const Visit& visit) const {
  for (const TablePtr& table : levels_[0]->tables) {
    if (spans(table->info(), key) && !visit(table, 0)) return;
  }
  for (size_t level = 1; level < kLevels; ++level) {
    const TablePtr* table = table_for(levels_[level]->tables, key);
    if (table != nullptr && !visit(*table, static_cast<int>(level))) return;
  }
}

template <typename Visit>
bool Version::any_in(const KeyRange& range, const Visit& visit) const {
  for (const TablePtr& table : levels_[0]->tables)
    if (overlaps(range, table->info().first_key, table->info().last_key) && visit(table))
      return true;
  for (size_t level = 1; level < kLevels; ++level) {
    const Tables& tables = levels_[level]->tables;
    auto at = std::partition_point(tables.begin(), tables.end(), [&](const TablePtr& table) {
      return is_behind(range, table->info().last_key);
    });
    for (; at != tables.end(); ++at) {
      if (!overlaps(range, (*at)->info().first_key, (*at)->info().last_key)) break;
      if (visit(*at)) return true;
    }
  }
  return false;
}

}  // namespace kv
