#include "libkv/storage/engines/point_lookup.h"

#include <span>
#include <utility>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/storage/table/bloom_filter.h"

namespace kv {

namespace {

Lookup lookup_of(const Entry& entry, const std::shared_ptr<Memtable>& table, const ReadView& view) {
  Lookup lookup;
  lookup.found_in = FoundIn::memtable;
  if (entry.kind == EntryKind::value && !view.masks(entry.key, entry.sequence))
    lookup.value = SharedBytes(table, entry.value);
  return lookup;
}

/// Returns the memtables' answer for `key`, a removal included; nothing if they do not know it.
std::optional<Lookup> look_up_in_memtables(const ReadView& view, BytesView key, Sequence at) {
  if (const auto entry = view.active->find(key, at)) return lookup_of(*entry, view.active, view);
  for (const auto& memtable : view.waiting)
    if (const auto entry = memtable->find(key, at)) return lookup_of(*entry, memtable, view);
  return std::nullopt;
}

/// A table that may hold the key, and its section where it would be, if that is pinned.
struct CandidateTable {
  const TableFile* table;
  int level;
  SectionPtr section;
};

/// Newest first, the filters of sections that are pinned on their way to the processor. Until the
/// thread's next call.
std::span<const CandidateTable> candidates_for(const Version& version, const TableKey& key) {
  thread_local std::vector<CandidateTable> candidates;
  candidates.clear();
  version.each_candidate(key.key, [&key](const TablePtr& table, int level) {
    const SstableReader* reader = table->pinned();
    SectionPtr section =
        reader == nullptr ? nullptr : reader->pinned(reader->section_for(key.key, key.at));
    if (section != nullptr) section->prefetch_filter(key.hash);
    candidates.push_back({table.get(), level, std::move(section)});
    return true;
  });
  return candidates;
}

std::nullopt_t stopped(LookupStop* stop, const TableFile& file, SectionPtr section, size_t block) {
  if (stop != nullptr) *stop = {&file, std::move(section), block, {}, nullptr};
  return std::nullopt;
}

/// Nothing if `mode` is cached_only and the disk is needed.
std::optional<Result<TableLookup>> look_up_in_section(const TableFile& file, SectionPtr section,
                                                      const TableKey& key, ReadMode mode,
                                                      LookupStop* stop, LookupCounts& counts) {
  auto found = section->find(key, mode, counts);
  if (found && found->outcome == TableLookup::Outcome::needs_disk)
    return stopped(stop, file, std::move(section), found->block);
  return found;
}

/// The same.
std::optional<Result<TableLookup>> look_up_in_table(TableCache& cache,
                                                    const CandidateTable& candidate,
                                                    const TableKey& key, ReadMode mode,
                                                    LookupStop* stop, LookupCounts& counts) {
  const TableFile& file = *candidate.table;
  uint64_t reads = 0;
  SectionPtr section = candidate.section;
  if (section == nullptr) section = cache.find(file, key.key, key.at);
  if (section == nullptr) {
    if (mode == ReadMode::cached_only) return stopped(stop, file, nullptr, 0);
    auto opened = cache.open(file, key.key, key.at, &reads);
    if (!opened) return Result<TableLookup>(fail(opened.error()));
    section = std::move(*opened);
  }
  auto found = look_up_in_section(file, section, key, mode, stop, counts);
  if (found && *found && (*found)->from_disk) ++reads;
  if (reads > 0) cache.counters().disk_reads_of_gets.fetch_add(reads, std::memory_order_relaxed);
  return found;
}

/// In the table where it stopped, whose section or block has come.
std::optional<Result<TableLookup>> go_on_from(LookupStop& stop, const TableKey& key, ReadMode mode,
                                              LookupCounts& counts) {
  if (KV_PLANTED(skip_the_stop)) return Result<TableLookup>();
  if (stop.block == nullptr)
    return look_up_in_section(*stop.file, stop.section, key, mode, &stop, counts);
  auto found = stop.section->find_in(stop.block, key, counts);
  if (found) found->from_disk = true;
  return found;
}

/// As look_up(), of a key that no memtable has.
std::optional<Result<Lookup>> look_up_in_tables(const ReadView& view, TableCache& cache,
                                                const TableKey& key, ReadMode mode,
                                                LookupStop* stop, LookupCounts& counts) {
  bool goes_on = stop != nullptr && stop->file != nullptr;
  Lookup lookup;
  for (const CandidateTable& candidate : candidates_for(*view.version, key)) {
    if (goes_on && candidate.table != stop->file) continue;
    if (view.masks_in(candidate.table->info(), key.key)) continue;
    auto found = std::exchange(goes_on, false)
                     ? go_on_from(*stop, key, mode, counts)
                     : look_up_in_table(cache, candidate, key, mode, stop, counts);
    if (!found) return std::nullopt;
    if (!*found) return Result<Lookup>(fail(found->error()));
    if ((*found)->from_disk) lookup.found_in = FoundIn::disk;
    if ((*found)->outcome != TableLookup::Outcome::found) continue;
    if (!(*found)->from_disk) lookup.found_in = FoundIn::cache;
    lookup.level = candidate.level;
    if ((*found)->kind == EntryKind::value && !view.masks(key.key, (*found)->sequence))
      lookup.value = std::move((*found)->value);
    break;
  }
  return Result<Lookup>(std::move(lookup));
}

}  // namespace

std::optional<Result<Lookup>> look_up(const ReadView& view, TableCache& cache, BytesView key,
                                      Sequence at, ReadMode mode, LookupStop* stop) {
  const bool goes_on = stop != nullptr && stop->file != nullptr;
  if (auto known = goes_on ? std::nullopt : look_up_in_memtables(view, key, at)) {
    cache.counters().memtable_hits.fetch_add(1, std::memory_order_relaxed);
    return std::move(*known);
  }
  LookupCounts counts = goes_on ? stop->counts : LookupCounts();
  auto answer = look_up_in_tables(view, cache, {key, key_hash(key), at}, mode, stop, counts);
  if (answer) {
    cache.counters().add(counts);
  } else if (stop != nullptr) {
    stop->counts = counts;
  }
  return answer;
}

}  // namespace kv
