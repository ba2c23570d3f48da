#include "libkv/storage/levels/version.h"

#include <algorithm>
#include <tuple>

#include "libkv/base/assert.h"
#include "libkv/base/planted.h"

namespace kv {

const TablePtr* Version::table_for(const Tables& level, BytesView key) {
  const auto at = std::lower_bound(
      level.begin(), level.end(), key,
      [](const TablePtr& table, BytesView k) { return table->info().last_key < k; });
  if (at == level.end() || (*at)->info().first_key > key) return nullptr;
  return &*at;
}

std::vector<std::string> misplaced_tables(const std::vector<TableInfo>& tables) {
  std::vector<std::string> wrong;
  std::vector<const TableInfo*> ordered;  // Below level 0, where tables stand side by side.
  for (const TableInfo& info : tables) {
    if (info.level >= kLevels)
      wrong.push_back("table " + std::to_string(info.number) + ": level " +
                      std::to_string(info.level));
    if (info.level > 0) ordered.push_back(&info);
  }
  std::sort(ordered.begin(), ordered.end(), [](const TableInfo* a, const TableInfo* b) {
    return std::tie(a->level, a->first_key) < std::tie(b->level, b->first_key);
  });
  for (size_t i = 1; i < ordered.size(); ++i) {
    const TableInfo& left = *ordered[i - 1];
    const TableInfo& right = *ordered[i];
    if (left.level == right.level && left.last_key >= right.first_key)
      wrong.push_back("level " + std::to_string(left.level) + ": the keys of tables " +
                      std::to_string(left.number) + " and " + std::to_string(right.number) +
                      " overlap");
  }
  return wrong;
}

namespace {

/// On level 0 the newest comes first, below it the first key.
bool stands_before(const TablePtr& a, const TablePtr& b) {
  if (a->info().level > 0) return a->info().first_key < b->info().first_key;
  const bool is_newer = a->info().sequence_max > b->info().sequence_max;
  return is_newer != KV_PLANTED(oldest_table_first);
}

}  // namespace

Version::Version(Levels levels, std::vector<RangeDrop> drops)
    : drops_(std::move(drops)), masks_(RangeDrops::with(nullptr, drops_)) {
  KV_ASSERT(levels.size() == kLevels);
  for (size_t number = 0; number < kLevels; ++number) {
    auto level = std::make_shared<Level>();
    std::sort(levels[number].begin(), levels[number].end(), stands_before);
    for (const TablePtr& table : levels[number]) insert(*level, table);
    levels_[number] = std::move(level);
  }
}

void Version::insert(Level& level, const TablePtr& table) {
  Tables& tables = level.tables;
  const auto at =
      tables.insert(std::upper_bound(tables.begin(), tables.end(), table, stands_before), table);
  level.file_bytes += table->info().file_bytes;
  level.raw_bytes += table->info().raw_bytes;
  if (table->info().level == 0) return;
  KV_ASSERT(at == tables.begin() || at[-1]->info().last_key < table->info().first_key);
  KV_ASSERT(at + 1 == tables.end() || table->info().last_key < at[1]->info().first_key);
}

Version::Tables Version::overlapping(size_t level, BytesView first, BytesView last) const {
  const Tables& all = levels_[level]->tables;
  auto at = all.begin();
  if (level > 0)
    at = std::partition_point(at, all.end(), [first](const TablePtr& table) {
      return BytesView(table->info().last_key) < first;
    });
  Tables tables;
  for (; at != all.end(); ++at) {
    const TableInfo& info = (*at)->info();
    if (BytesView(info.first_key) <= last && first <= BytesView(info.last_key))
      tables.push_back(*at);
    else if (level > 0)
      break;
  }
  return tables;
}

uint64_t Version::bytes() const {
  uint64_t bytes = 0;
  for (size_t level = 0; level < kLevels; ++level) bytes += level_bytes(level);
  return bytes;
}

uint64_t Version::raw_bytes() const {
  uint64_t bytes = 0;
  for (const auto& level : levels_) bytes += level->raw_bytes;
  return bytes;
}

uint64_t Version::entries() const {
  uint64_t entries = 0;
  for (size_t level = 0; level < kLevels; ++level)
    for (const TablePtr& table : this->level(level)) entries += table->info().entries;
  return entries;
}

bool Version::is_deepest(size_t level) const {
  for (size_t below = level + 1; below < kLevels; ++below)
    if (!levels_[below]->tables.empty()) return false;
  return true;
}

bool Version::may_be_below(size_t level, BytesView key) const {
  for (size_t below = level + 1; below < kLevels; ++below)
    if (table_for(levels_[below]->tables, key) != nullptr) return true;
  return false;
}

std::shared_ptr<const Version> Version::changed(const Tables& added, Tables removed) const {
  std::array<std::shared_ptr<Level>, kLevels> levels;
  const auto level_of = [&](const TablePtr& table) -> Level& {
    const uint32_t number = table->info().level;
    if (levels[number] == nullptr) levels[number] = std::make_shared<Level>(*levels_[number]);
    return *levels[number];
  };
  std::sort(removed.begin(), removed.end());
  for (const TablePtr& table : removed) {
    level_of(table).file_bytes -= table->info().file_bytes;
    level_of(table).raw_bytes -= table->info().raw_bytes;
  }
  for (const auto& level : levels) {
    if (level == nullptr) continue;
    std::erase_if(level->tables, [&](const TablePtr& table) {
      return std::binary_search(removed.begin(), removed.end(), table);
    });
  }
  for (const TablePtr& table : added) insert(level_of(table), table);
  auto next = std::make_shared<Version>(*this);
  for (size_t number = 0; number < kLevels; ++number)
    if (levels[number] != nullptr) next->levels_[number] = std::move(levels[number]);
  return next;
}

std::shared_ptr<const Version> Version::with_drops(std::vector<RangeDrop> drops) const {
  auto next = std::make_shared<Version>(*this);
  next->masks_ = RangeDrops::with(nullptr, drops);
  next->drops_ = std::move(drops);
  return next;
}

}  // namespace kv
