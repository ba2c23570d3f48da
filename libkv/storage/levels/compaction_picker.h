// Chooses what to compact next: the level that is most over its size, and there the table that
// rewrites least of the next level for each of its own bytes (RocksDB's kMinOverlappingRatio; that
// the choice of what is merged decides most of what leveled merging writes: Sarkar et al.,
// "Constructing and Analyzing the LSM Compaction Design Space", 2021).
//
// A table that cannot be read stays where it is, and what would have to be merged with it stays
// above it. Level 0 goes on all the same, or damage in one place would stop all writes:
//
//   one of level 1 is bad   its range is merged around, and stays on level 0
//   one of level 0 is bad   what is older sinks; what is newer is gathered, like sizes together
//
// Pure but for its memory of such tables.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "libkv/storage/levels/compaction_plan.h"
#include "libkv/storage/levels/version.h"

namespace kv {

/// The part of what a merge reads that it is to free, at best.
enum class MergeGain : uint8_t {
  much = 4,      ///< A quarter.
  little = 128,  ///< One in so many bytes: where the disk is full.
};

class CompactionPicker {
 public:
  /// The size of some tables, or of a memtable.
  struct Weight {
    uint64_t bytes = 0;
    uint64_t entries = 0;
  };
  explicit CompactionPicker(const CompactionOptions& options) : options_(options) {}
  std::optional<CompactionPlan> pick(const Version& version) const;
  /// Level 0 and what it overlaps, however little it is.
  std::optional<CompactionPlan> pick_level0(const Version& version) const {
    return plan(version, 0);
  }
  /// What is worth merging when there is nothing else to do: level 0, unless it would rewrite much
  /// for little, and tables that may free much below.
  /// Ends: what it merges it does not find again.
  std::optional<CompactionPlan> pick_idle(const Version& version, MergeGain wanted) const;
  /// The same without level 0.
  std::optional<CompactionPlan> pick_freeing(const Version& version, MergeGain wanted,
                                             size_t first_level = 1) const;
  /// The sizes of the levels never lead to a merge with ingested tables, so overwritten values
  /// would stay there. This sinks, one level at a time, tables that have about the size of those
  /// beneath them.
  std::optional<CompactionPlan> pick_towards_last_level(const Version& version) const;
  /// Like pick(), for a disk on which a merge of all of level 0 does not fit. The lower levels come
  /// first, and then the oldest table of level 0 sinks alone. That table can overlap all of level
  /// 1, so the tables beneath it sink first while their merges are smaller.
  std::optional<CompactionPlan> pick_small(const Version& version) const;
  /// The next step of merging all tables that have a sequence up to `through` into the deepest
  /// level.
  std::optional<CompactionPlan> pick_sweep(const Version& version, Sequence through) const;
  /// Prunes the table of this number. Returns nothing if it has gone, or if neither a newer table
  /// nor a drop overlaps it.
  std::optional<CompactionPlan> pick_prune(const Version& version, uint64_t number) const;
  /// Returns true if a merge of the two frees as much as is wanted, were each entry of `upper` a
  /// newer version of one below. Only much shorter ones can: those of deleted records are.
  static bool may_free(const Weight& upper, const Weight& lower, MergeGain wanted);
  /// Returns true if these are a quarter of the version's entries: a merge that drops one for each
  /// frees about as much as it writes.
  static bool are_many(uint64_t entries, const Version& version);
  /// What the levels below 0 hold over their targets.
  uint64_t excess_bytes(const Version& version) const;
  /// The table of this number cannot be read through.
  void leave_out(uint64_t number) { unreadable_.insert(number); }
  /// Ranges were dropped, perhaps that which ailed it.
  void try_unreadable_again() { unreadable_.clear(); }
  /// A merge has left this one on level 0: it is no reason for another.
  void note_stayed(uint64_t number) { stayed_.insert(number); }
  bool has_stayed(uint64_t number) const { return stayed_.count(number) != 0; }
  bool is_readable(uint64_t number) const { return unreadable_.count(number) == 0; }
  bool has_unreadable(const Version& version) const;

 private:
  double score(const Version& version, size_t level) const;
  double level0_score(const Version& version) const;
  bool removes_much(const Version& version) const;
  bool rewrites_much(const Version& version) const;
  double target_bytes(size_t level) const;
  std::optional<CompactionPlan> plan(const Version& version, size_t level) const;
  std::optional<CompactionPlan> plan_cheapest(const Version& version, size_t level) const;
  std::optional<CompactionPlan> plan_sink(const Version& version) const;
  std::optional<CompactionPlan> plan_gather(const Version& version) const;
  CompactionPlan plan_of(const Version& version, size_t level, std::vector<TablePtr> upper) const;
  static bool may_free_below(const Version& version, size_t level, const TableInfo& info,
                             MergeGain wanted);
  std::vector<TablePtr> mergeable_of_level0(const Version& version) const;
  bool is_readable(const CompactionPlan& plan) const;
  bool has_new(const std::vector<TablePtr>& tables) const;

  const CompactionOptions options_;
  std::set<uint64_t> unreadable_;
  std::set<uint64_t> stayed_;
};

}  // namespace kv
