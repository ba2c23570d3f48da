#include "libkv/storage/levels/compaction.h"

#include <utility>

#include "libkv/base/planted.h"
#include "libkv/storage/levels/drop_plans.h"
#include "libkv/storage/levels/level_iterator.h"
#include "libkv/storage/levels/merging_iterator.h"

namespace kv {

namespace {

size_t output_level(const CompactionPlan& plan) {
  return plan.kind == CompactionKind::merge ? plan.level + 1 : plan.level;
}

/// Ingested tables do not count, nor those that have sunk towards them across an empty level.
bool is_bottom(const Version& version, size_t level) {
  if (version.level(kLastLevel).empty()) return version.is_deepest(level);
  return level + 1 >= kLastLevel || version.level(level + 1).empty();
}

/// Returns true if tables of level 0 are written again as tables of level 0.
bool stays_on_level0(const CompactionPlan& plan) {
  return output_level(plan) == 0;
}

/// Tables grow with the store, so that their number grows more slowly than its size.
uint64_t table_bytes_max(const CompactionPlan& plan, const Version& version,
                         const CompactionOptions& options) {
  constexpr uint64_t kTablesWanted = 1024, kGrowthMax = 16;
  if (stays_on_level0(plan)) return options.staying_file_bytes_max;
  return std::clamp(version.level_bytes(output_level(plan)) / kTablesWanted, options.file_bytes_max,
                    kGrowthMax * options.file_bytes_max);
}

OutputLevel output_of(const CompactionPlan& plan, const Version& version) {
  const size_t level = output_level(plan);
  return {static_cast<uint32_t>(level), level > 0 && is_bottom(version, level)};
}

/// What had been written for a level in between is compressed anew for the last one.
bool is_compressed_anew(const CompactionPlan& plan, const Version& version,
                        const TableDirectory& directory) {
  return directory.last_level_compression != directory.options.compression &&
         !is_bottom(version, plan.level) && is_bottom(version, output_level(plan));
}

}  // namespace

Compaction::Compaction(CompactionPlan plan, std::shared_ptr<const Version> version,
                       std::shared_ptr<TableCache> cache, std::shared_ptr<TableDirectory> directory,
                       Manifest manifest, const CompactionOptions& options, uint64_t salt_seed)
    : plan_(std::move(plan)),
      version_(std::move(version)),
      cache_(std::move(cache)),
      options_(options),
      manifest_(manifest),
      output_(std::move(directory), output_of(plan_, *version_),
              table_bytes_max(plan_, *version_, options), salt_seed),
      staying_(output_.directory(), OutputLevel{}, options.staying_file_bytes_max, salt_seed),
      masks_(version_->masks()) {}

bool Compaction::is_move() const {
  return plan_.kind == CompactionKind::merge && plan_.level > 0 && plan_.lower.empty() &&
         !is_compressed_anew(plan_, *version_, *output_.directory()) && !moves_too_wide_a_table();
}

// A small table, such as one of removals, can span all of the level beneath it. It is cut, so that
// its next merge is bounded in time and space (LevelDB's limit on the overlap with grandparents).
// An average table spans `level_ratio` tables, except above ingested ones.
size_t Compaction::grandparents_max() const {
  return (output_level(plan_) + 1 == kLastLevel ? 1 : 2) * options_.level_ratio;
}

bool Compaction::moves_too_wide_a_table() const {
  const size_t below = output_level(plan_) + 1;
  return below < kLevels && std::ranges::any_of(plan_.upper, [&](const TablePtr& table) {
           const TableInfo& info = table->info();
           return version_->overlapping(below, info.first_key, info.last_key).size() >
                  grandparents_max();
         });
}

Status Compaction::cut_above_grandparents(BytesView key) {
  if (output_level(plan_) == kLastLevel) return {};
  const std::vector<TablePtr>& below = version_->level(output_level(plan_) + 1);
  while (grandparents_passed_ < below.size() &&
         BytesView(below[grandparents_passed_]->info().last_key) < key)
    ++grandparents_passed_;
  if (grandparents_passed_ - grandparents_passed_at_cut_ < grandparents_max()) return {};
  grandparents_passed_at_cut_ = grandparents_passed_;
  return output_.cut();
}

void Compaction::step() {
  if (status_) status_ = advance();
  if (status_) return;
  const Error& error = status_.error();
  const bool met_again =
      error.kind != ErrorKind::io && !manifest_failed_ && !Manifest::is_undone(error);
  over_ = !met_again || find_unreadable();
}

/// Reads through the next of the inputs. True: that was the last.
bool Compaction::find_unreadable() {
  const std::vector<TablePtr> inputs = plan_.inputs();
  const TablePtr& table = inputs[read_through_++];
  const auto entries = iterate_level(*cache_, {&table, 1}, ReadMode::bypass_cache, masks_.get());
  entries->seek_to_first();
  while (entries->valid()) entries->next();
  const Status status = entries->status();
  if (!status && status.error().kind != ErrorKind::io) unreadable_.push_back(table->info().number);
  if (read_through_ < inputs.size()) return false;
  // Where the input that failed can be read now, the same may be tried again.
  if (unreadable_.empty() && !input_failed_)
    for (const TablePtr& input : inputs) unreadable_.push_back(input->info().number);
  return true;
}

/// What did not fit would be written again and again, and take the room of the log meanwhile.
Status Compaction::check_room() {
  if (!plan_.asks_for_room || KV_PLANTED(merge_without_room)) return {};
  uint64_t wanted = 0;
  for (const TablePtr& table : plan_.inputs()) wanted += table->info().file_bytes;
  const std::string& directory = output_.directory()->path;
  const auto free = output_.directory()->files.free_bytes(directory);
  if (!free || *free >= wanted) return {};  // Who is not told must try.
  asked_in_vain_ = true;
  return fail(ErrorKind::no_space, directory + ": a merge of " + std::to_string(wanted) +
                                       " bytes finds " + std::to_string(*free) + " free");
}

void Compaction::start() {
  std::vector<std::unique_ptr<EntryIterator>> sources;
  if (plan_.level == 0) {
    for (const TablePtr& table : plan_.upper)
      sources.push_back(iterate_level(*cache_, {&table, 1}, ReadMode::bypass_cache, masks_.get()));
  } else {
    sources.push_back(iterate_level(*cache_, plan_.upper, ReadMode::bypass_cache, masks_.get()));
  }
  sources.push_back(iterate_level(*cache_, plan_.lower, ReadMode::bypass_cache, masks_.get()));
  inputs_ = merge_iterators(std::move(sources));
  inputs_->seek_to_first();
  if (plan_.above.empty()) return;
  std::vector<std::unique_ptr<EntryIterator>> newer;
  newer.reserve(plan_.above.size());
  for (const std::vector<TablePtr>& run : plan_.above)
    newer.push_back(iterate_level(*cache_, run, ReadMode::bypass_cache, masks_.get()));
  above_ = merge_iterators(std::move(newer));
  above_->seek(plan_.upper.front()->info().first_key, kNewest);
}

Status Compaction::advance() {
  if (is_move()) {
    std::vector<TableInfo> moved;
    for (const TablePtr& table : plan_.upper) ++moved.emplace_back(table->info()).level;
    return commit(std::move(moved));
  }
  if (plan_.kind == CompactionKind::discard) return commit({});
  if (inputs_ == nullptr) {
    KV_TRY(check_room());
    start();
  }
  KV_TRY(read_on());
  if (inputs_->valid()) return {};
  input_failed_ = !inputs_->status();
  KV_TRY(inputs_->status());
  KV_TRY(output_.finish());
  KV_TRY(staying_.finish());
  std::vector<TableInfo> added = output_.tables();
  added.insert(added.end(), staying_.tables().begin(), staying_.tables().end());
  return commit(std::move(added));
}

/// As much as a step may.
Status Compaction::read_on() {
  const size_t tables_before = output_.tables().size();
  uint64_t read = 0;
  for (; inputs_->valid(); inputs_->next()) {
    if (output_.tables().size() > tables_before || read >= options_.step_bytes) return {};
    const Entry& entry = inputs_->entry();
    read += entry.key.size() + entry.value.size();
    KV_TRY(take(entry));
  }
  return {};
}

/// The next of the inputs' entries: newer ones of a key come before older ones.
Status Compaction::take(const Entry& entry) {
  if (any_key_ && entry.key == last_key_) return {};
  if (any_key_ && is_new_group(entry.key)) group_ended_ = true;
  last_key_.assign(entry.key);
  any_key_ = true;
  if (pass_around(entry.key)) KV_TRY(output_.cut());
  const bool stays_above = stays(entry.key);
  if (entry.kind == EntryKind::removal && hides_nothing(entry.key, stays_above)) return {};
  if (is_masked(entry) || is_replaced(entry.key)) return {};
  if (!stays_above) return take_down(entry);
  return KV_PLANTED(drop_what_stays) ? Status{} : staying_.add(entry);
}

Status Compaction::take_down(const Entry& entry) {
  if (stays_on_level0(plan_)) return output_.add(entry);
  KV_TRY(cut_at_drops(entry.key));
  KV_TRY(cut_above_grandparents(entry.key));
  // On the last level, a table that spans a missing group would keep that group from being
  // ingested.
  if (std::exchange(group_ended_, false) &&
      (output_level(plan_) == kLastLevel ||
       output_.open_bytes() >= table_bytes_max(plan_, *version_, options_) / 2))
    KV_TRY(output_.cut());
  return output_.add(entry);
}

bool Compaction::is_new_group(BytesView key) const {
  const size_t prefix = options_.group_prefix_bytes;
  return prefix != 0 && !KV_PLANTED(cut_anywhere) &&
         key.substr(0, prefix) != BytesView(last_key_).substr(0, prefix);
}

/// Whether a table that is merged around lies between the key before and this one, or ends there:
/// what comes now must not be in one table with what came before it.
bool Compaction::pass_around(BytesView key) {
  const size_t before = next_around_;
  while (next_around_ < plan_.around.size() &&
         BytesView(plan_.around[next_around_]->info().last_key) < key)
    ++next_around_;
  return next_around_ != before;
}

bool Compaction::stays(BytesView key) const {
  return next_around_ < plan_.around.size() && spans(plan_.around[next_around_]->info(), key);
}

/// Whether a removal of the key may go.
bool Compaction::hides_nothing(BytesView key, bool stays) const {
  if (KV_PLANTED(drop_live_tombstone)) return true;
  // Older tables of level 0 that are not among the inputs may have the key.
  if (stays_on_level0(plan_)) return false;
  return !version_->may_be_below(stays ? 0 : output_level(plan_), key);
}

bool Compaction::is_masked(const Entry& entry) const {
  return masks_ != nullptr && masks_->masks(entry.key, entry.sequence);
}

/// Returns true if a newer table has the key. Once those cannot be read, every entry stays.
bool Compaction::is_replaced(BytesView key) {
  if (above_ == nullptr) return false;
  while (above_->valid() && above_->entry().key < key) above_->next();
  return above_->valid() && (above_->entry().key == key || KV_PLANTED(prune_live_entries));
}

/// No table holds keys from inside and outside of a drop: it would keep the drop from going.
Status Compaction::cut_at_drops(BytesView key) {
  if (masks_ == nullptr) return {};
  const size_t before = std::exchange(place_, masks_->place_of(key));
  return before == place_ ? Status{} : output_.cut();
}

Status Compaction::commit(std::vector<TableInfo> added) {
  added_ = std::move(added);
  const std::vector<TablePtr> gone = plan_.inputs();
  drops_removed_ = obsolete_drops(*version_, gone, added_);
  ManifestChange change;
  change.added = added_;
  change.drops_removed = drops_removed_;
  if (!is_move()) {
    for (const TablePtr& table : gone) change.removed.push_back(table->info().number);
  }
  if (KV_PLANTED(compaction_in_two_commits)) {
    ManifestChange first;
    first.removed = std::exchange(change.removed, {});
    KV_TRY(manifest_.commit(first));
  }
  const Status committed = manifest_.commit(change);
  manifest_failed_ = !committed && !Manifest::is_undone(committed.error());
  // The files stay also where it is not known whether the commit reached the disk.
  if (committed || (manifest_failed_ && !KV_PLANTED(remove_tables_in_doubt))) {
    output_.keep();
    staying_.keep();
  }
  over_ = true;
  return committed;
}

}  // namespace kv
