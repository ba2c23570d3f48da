#include "libkv/storage/levels/compaction_picker.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/storage/levels/drop_plans.h"

namespace kv {

namespace {

/// When nothing else is to do: level 0 is merged unless that rewrites so many times its bytes.
constexpr uint64_t kIdleRewriteMax = 8;
/// And a table of which one in so many entries is a removal. The same share of all entries makes
/// level 0 be merged before it is full.
constexpr uint64_t kRemovalsOneIn = 4;

CompactionPicker::Weight weight(const std::vector<TablePtr>& tables) {
  CompactionPicker::Weight sum;
  for (const TablePtr& table : tables) {
    sum.bytes += table->info().file_bytes;
    sum.entries += table->info().entries;
  }
  return sum;
}

/// A sorted level's bytes in the tables that hold keys in [first, last], looking from `*from` on,
/// which is moved to the first of them: so that a walk over ascending ranges is one walk.
uint64_t overlapped_bytes(const std::vector<TablePtr>& level, const TableInfo& table,
                          size_t* from) {
  while (*from < level.size() && level[*from]->info().last_key < table.first_key) ++*from;
  uint64_t bytes = 0;
  for (size_t i = *from; i < level.size() && level[i]->info().first_key <= table.last_key; ++i)
    bytes += level[i]->info().file_bytes;
  return bytes;
}

}  // namespace

double CompactionPicker::score(const Version& version, size_t level) const {
  if (level == 0) return level0_score(version);
  return static_cast<double>(version.level_bytes(level)) / target_bytes(level);
}

bool CompactionPicker::are_many(uint64_t entries, const Version& version) {
  return entries != 0 && entries * kRemovalsOneIn >= version.entries();
}

bool CompactionPicker::removes_much(const Version& version) const {
  uint64_t removals = 0;
  for (const TablePtr& table : version.level(0)) removals += table->info().removals;
  return are_many(removals, version);
}

// Each merge of level 0 rewrites what it overlaps of level 1: the more tables wait for it, the less
// that is for each of them.
double CompactionPicker::level0_score(const Version& version) const {
  const size_t tables = version.level(0).size();
  if (removes_much(version) && has_new(version.level(0))) return 1;
  if (tables < options_.level0_tables) return 0;
  if (tables < options_.level0_tables_lazy && rewrites_much(version)) return 0;
  return static_cast<double>(tables) / static_cast<double>(options_.level0_tables);
}

double CompactionPicker::target_bytes(size_t level) const {
  double target = static_cast<double>(options_.level1_bytes);
  for (size_t i = 1; i < level; ++i) target *= static_cast<double>(options_.level_ratio);
  return target;
}

uint64_t CompactionPicker::excess_bytes(const Version& version) const {
  double excess = 0;
  for (size_t level = 1; level + 1 < kLevels; ++level)
    excess += std::max(0.0, static_cast<double>(version.level_bytes(level)) - target_bytes(level));
  return static_cast<uint64_t>(excess);
}

std::optional<CompactionPlan> CompactionPicker::pick(const Version& version) const {
  std::vector<std::pair<double, size_t>> levels;
  for (size_t level = 0; level + 1 < kLevels; ++level) {
    const double level_score = score(version, level);
    if (level_score >= 1) levels.emplace_back(level_score, level);
  }
  // Of equal ones the upper: what is above shadows what is below.
  std::stable_sort(levels.begin(), levels.end(),
                   [](const auto& a, const auto& b) { return a.first > b.first; });
  for (const auto& [level_score, level] : levels) {
    if (auto found = plan(version, level)) return found;
  }
  return std::nullopt;
}

std::optional<CompactionPlan> CompactionPicker::pick_small(const Version& version) const {
  for (size_t level = 1; level + 1 < kLevels; ++level) {
    if (score(version, level) < 1) continue;
    if (auto found = plan_cheapest(version, level)) return found;
  }
  auto all = pick(version);
  if (!all || all->level != 0 || all->kind != CompactionKind::merge) return all;
  const CompactionPlan top = all->around.empty() ? plan_of(version, 0, {all->upper.back()}) : *all;
  CompactionPlan smallest = top;
  for (const TablePtr& table : top.lower) {
    CompactionPlan one = plan_of(version, 1, {table});
    if (is_readable(one) && weight(one.inputs()).bytes < weight(smallest.inputs()).bytes)
      smallest = std::move(one);
  }
  return smallest;
}

std::optional<CompactionPlan> CompactionPicker::plan(const Version& version, size_t level) const {
  if (level == 0) {
    auto sink = plan_sink(version);
    return sink ? std::move(sink) : plan_gather(version);
  }
  return plan_cheapest(version, level);
}

/// Of the tables of a sorted level the one of which each byte rewrites least below.
std::optional<CompactionPlan> CompactionPicker::plan_cheapest(const Version& version,
                                                              size_t level) const {
  std::optional<CompactionPlan> cheapest;
  double least = std::numeric_limits<double>::infinity();
  size_t from = 0;
  for (const TablePtr& table : version.level(level)) {
    const uint64_t below = overlapped_bytes(version.level(level + 1), table->info(), &from);
    const auto own = static_cast<double>(std::max<uint64_t>(1, table->info().file_bytes));
    const double price = static_cast<double>(below) / own;
    if (price >= least) continue;
    CompactionPlan one = plan_of(version, level, {table});
    if (!is_readable(one)) continue;
    cheapest = std::move(one);
    least = price;
  }
  return cheapest;
}

/// Around a table that is bad only for the sake of what is new: what stayed would stay again. So no
/// plan is found again and again.
std::optional<CompactionPlan> CompactionPicker::plan_sink(const Version& version) const {
  auto upper = mergeable_of_level0(version);
  if (upper.empty()) return std::nullopt;
  CompactionPlan all = plan_of(version, 0, std::move(upper));
  const auto bad = std::stable_partition(
      all.lower.begin(), all.lower.end(),
      [this](const TablePtr& table) { return is_readable(table->info().number); });
  all.around.assign(bad, all.lower.end());
  all.lower.erase(bad, all.lower.end());
  if (!all.around.empty() && !has_new(all.upper)) return std::nullopt;
  return all;
}

/// The newest tables of level 0, as long as the next is about as large as all before it: so that an
/// entry is rewritten a logarithm's times (tiered merging). Where the level fills up, whatever
/// their sizes.
std::optional<CompactionPlan> CompactionPicker::plan_gather(const Version& version) const {
  const bool is_pressing = version.level(0).size() >= 2 * options_.level0_tables_lazy;
  CompactionPlan plan;
  plan.kind = CompactionKind::gather;
  uint64_t bytes = 0;
  for (const TablePtr& table : version.level(0)) {
    const TableInfo& info = table->info();
    if (!is_readable(info.number)) break;
    if (info.file_bytes >= options_.staying_file_bytes_max / 2) break;
    if (bytes > 0 && info.file_bytes > 2 * bytes && !is_pressing) break;
    bytes += info.file_bytes;
    plan.upper.push_back(table);
  }
  if (plan.upper.size() < options_.level0_tables || !has_new(plan.upper)) return std::nullopt;
  return plan;
}

bool CompactionPicker::has_new(const std::vector<TablePtr>& tables) const {
  return std::any_of(tables.begin(), tables.end(),
                     [this](const TablePtr& table) { return !has_stayed(table->info().number); });
}

// A newer table must not sink below an older one that stays: only those older than all that stay.
std::vector<TablePtr> CompactionPicker::mergeable_of_level0(const Version& version) const {
  std::vector<TablePtr> upper;
  for (const TablePtr& table : version.level(0)) {
    if (is_readable(table->info().number))
      upper.push_back(table);
    else if (!KV_PLANTED(sink_below_what_stays))
      upper.clear();
  }
  return upper;
}

CompactionPlan CompactionPicker::plan_of(const Version& version, size_t level,
                                         std::vector<TablePtr> upper) const {
  CompactionPlan plan;
  plan.level = level;
  plan.upper = std::move(upper);
  std::string first = plan.upper.front()->info().first_key;
  std::string last = plan.upper.front()->info().last_key;
  for (const TablePtr& table : plan.upper) {
    first = std::min(first, table->info().first_key);
    last = std::max(last, table->info().last_key);
  }
  plan.lower = version.overlapping(level + 1, first, last);
  return plan;
}

bool CompactionPicker::is_readable(const CompactionPlan& plan) const {
  const auto readable = [this](const TablePtr& table) { return is_readable(table->info().number); };
  return std::all_of(plan.upper.begin(), plan.upper.end(), readable) &&
         std::all_of(plan.lower.begin(), plan.lower.end(), readable);
}

bool CompactionPicker::has_unreadable(const Version& version) const {
  for (size_t level = 0; level < kLevels; ++level)
    for (const TablePtr& table : version.level(level))
      if (!is_readable(table->info().number)) return true;
  return false;
}

/// Whether a merge of level 0 would write more of level 1 again than half of what it brings.
bool CompactionPicker::rewrites_much(const Version& version) const {
  const auto all = plan(version, 0);
  return all && weight(all->lower).bytes > weight(all->upper).bytes / 2;
}

bool CompactionPicker::may_free(const Weight& upper, const Weight& lower, MergeGain wanted) {
  if (lower.entries == 0) return false;
  const auto below = static_cast<double>(lower.bytes), own = static_cast<double>(upper.bytes);
  const double each = below / static_cast<double>(lower.entries);
  const double replaced = std::min(below, each * static_cast<double>(upper.entries));
  return (replaced - own) * static_cast<double>(wanted) >= below + own;
}

/// Returns true if the table may free as much, though it has to sink by several levels first.
bool CompactionPicker::may_free_below(const Version& version, size_t level, const TableInfo& info,
                                      MergeGain wanted) {
  for (size_t below = level + 1; below < kLevels; ++below) {
    const auto lower = version.overlapping(below, info.first_key, info.last_key);
    if (lower.empty()) continue;
    if (info.removals * kRemovalsOneIn < info.entries)
      return may_free({info.file_bytes, info.entries}, weight(lower), wanted);
    // A few removals are no reason to rewrite all the tables that they span.
    return info.removals * kRemovalsOneIn * static_cast<uint64_t>(wanted) >= weight(lower).entries;
  }
  return false;
}

std::optional<CompactionPlan> CompactionPicker::pick_idle(const Version& version,
                                                          MergeGain wanted) const {
  if (auto top = plan(version, 0)) {
    const Weight upper = weight(top->upper), lower = weight(top->lower);
    if (lower.bytes <= kIdleRewriteMax * upper.bytes || may_free(upper, lower, wanted)) return top;
  }
  return pick_freeing(version, wanted);
}

std::optional<CompactionPlan> CompactionPicker::pick_towards_last_level(
    const Version& version) const {
  // Overwritten values then take at most a third of the last level's size. Tables that only touch
  // it stay.
  constexpr uint64_t kRatioMax = 3;
  const std::vector<TablePtr>& last = version.level(kLastLevel);
  for (size_t level = kLastLevel - 1; level > 0 && !last.empty(); --level) {
    const std::vector<TablePtr>& tables = version.level(level);
    size_t from = 0;
    for (const TablePtr& beneath : last) {
      const TableInfo& info = beneath->info();
      const uint64_t above = overlapped_bytes(tables, info, &from);
      if (above * kRatioMax < info.file_bytes) continue;
      CompactionPlan sink =
          plan_of(version, level, version.overlapping(level, info.first_key, info.last_key));
      const uint64_t below =
          weight(version.overlapping(kLastLevel, sink.upper.front()->info().first_key,
                                     sink.upper.back()->info().last_key))
              .bytes;
      if (below <= above * kRatioMax && above <= below * options_.level_ratio && is_readable(sink))
        return sink;
    }
  }
  return pick_freeing(version, MergeGain::much, kLastLevel - 1);
}

std::optional<CompactionPlan> CompactionPicker::pick_sweep(const Version& version,
                                                           Sequence through) const {
  const auto is_old = [through](const TablePtr& table) {
    return table->info().sequence_min <= through;
  };
  if (auto top = plan_sink(version); top && std::ranges::any_of(top->upper, is_old)) return top;
  for (size_t level = 1; !version.is_deepest(level); ++level) {
    for (const TablePtr& table : version.level(level)) {
      if (!is_old(table)) continue;
      CompactionPlan one = plan_of(version, level, {table});
      if (is_readable(one)) return one;
    }
  }
  return std::nullopt;
}

std::optional<CompactionPlan> CompactionPicker::pick_prune(const Version& version,
                                                           uint64_t number) const {
  for (size_t level = 0; level < kLevels; ++level) {
    const std::vector<TablePtr>& tables = version.level(level);
    const auto found = std::ranges::find_if(
        tables, [number](const TablePtr& table) { return table->info().number == number; });
    if (found == tables.end()) continue;
    CompactionPlan plan{level, {*found}, {}, CompactionKind::prune, {}};
    const TableInfo& info = (*found)->info();
    // Level 0 has the newest table first.
    for (const TablePtr& newer : version.level(0)) {
      if (newer == *found) break;
      if (newer->info().first_key <= info.last_key && info.first_key <= newer->info().last_key)
        plan.above.push_back({newer});
    }
    for (size_t upper = 1; upper < level; ++upper)
      if (auto run = version.overlapping(upper, info.first_key, info.last_key); !run.empty())
        plan.above.push_back(std::move(run));
    const bool may_shrink = !plan.above.empty() || may_be_masked(version, info);
    return may_shrink && is_readable(number) ? std::optional(plan) : std::nullopt;
  }
  return std::nullopt;
}

std::optional<CompactionPlan> CompactionPicker::pick_freeing(const Version& version,
                                                             MergeGain wanted,
                                                             size_t first_level) const {
  for (size_t level = first_level; !version.is_deepest(level); ++level) {
    for (const TablePtr& table : version.level(level)) {
      if (!may_free_below(version, level, table->info(), wanted)) continue;
      CompactionPlan one = plan_of(version, level, {table});
      if (is_readable(one)) return one;
    }
  }
  return std::nullopt;
}

}  // namespace kv
