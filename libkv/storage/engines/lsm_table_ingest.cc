#include "libkv/storage/engines/lsm_table_ingest.h"

#include <utility>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/storage/engines/read_view.h"
#include "libkv/storage/levels/level_iterator.h"
#include "libkv/storage/levels/merging_iterator.h"

namespace kv {

namespace {

std::unique_ptr<EntryIterator> entries_above_last_level(const ReadView& view, TableCache& cache,
                                                        const KeyRange* range) {
  std::vector<std::unique_ptr<EntryIterator>> sources;
  sources.push_back(view.active->iterator());
  for (const auto& memtable : view.waiting) sources.push_back(memtable->iterator());
  for (const TablePtr& table : view.version->level(0))
    sources.push_back(
        iterate_level(cache, {&table, 1}, ReadMode::bypass_cache, view.drops.get(), range));
  for (size_t level = 1; level < kLastLevel; ++level)
    sources.push_back(iterate_level(cache, view.version->level(level), ReadMode::bypass_cache,
                                    view.drops.get(), range));
  return merge_iterators(std::move(sources));
}

}  // namespace

LsmTableIngest::LsmTableIngest(KeyRange range, std::shared_ptr<const ReadView> view,
                               std::shared_ptr<TableCache> cache,
                               std::shared_ptr<TableDirectory> directory, uint64_t salt_seed)
    : range_(std::move(range)),
      cache_(std::move(cache)),
      view_(std::move(view)),
      output_(std::move(directory), {kLastLevel, true}, UINT64_MAX, salt_seed) {
  view_->version->any_in(range_, [this](const TablePtr& table) {
    if (table->info().level == kLastLevel) last_key_ = resumes_after_ = table->info().last_key;
    return false;
  });
}

Result<bool> LsmTableIngest::add(BytesView key, BytesView value) {
  if (compare_keys(key, last_key_) <= 0 || !overlaps(range_, key, key))
    return fail(ErrorKind::invalid, "an ingested key is out of order or outside its range");
  last_key_.assign(key);
  if (!existing_) {
    existing_ = entries_above_last_level(*view_, *cache_, &range_);
    existing_->seek(key, kNewest);
  }
  while (existing_->valid() && compare_keys(existing_->entry().key, key) < 0) existing_->next();
  if (!existing_->valid()) KV_TRY(existing_->status());
  if (existing_->valid() && existing_->entry().key == key && !KV_PLANTED(ingest_existing_keys))
    return false;
  KV_TRY(output_.add({key, KV_PLANTED(ingest_above_writes) ? view_->active->last_sequence() + 3 : 0,
                      EntryKind::value, value}));
  return true;
}

Status LsmTableIngest::finish() {
  existing_.reset();
  view_.reset();
  return output_.finish();
}

}  // namespace kv
