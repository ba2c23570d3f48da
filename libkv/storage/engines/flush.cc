#include "libkv/storage/engines/flush.h"

#include <algorithm>

#include "libkv/base/planted.h"
#include "libkv/storage/levels/drop_plans.h"

namespace kv {

bool Flush::is_overwritten(BytesView key) const {
  if (newer_drops_ != nullptr && newer_drops_->masks(key, flushed_)) return true;
  return std::any_of(newer_.begin(), newer_.end(), [&](const auto& memtable) {
    const Sequence at = KV_PLANTED(leave_out_undurable) ? ~Sequence{0} : durable_;
    return memtable->find(key, at).has_value();
  });
}

/// Writes the entries before `end`: only the newest version of a key, as readers of older ones hold
/// the memtable itself.
Status Flush::write_entries(EntryIterator* entries, const RangeDrops* masks,
                            const std::optional<BytesView>& end) {
  std::optional<BytesView> last_key;
  for (; entries->valid() && (!end || entries->entry().key < *end); entries->next()) {
    const Entry& entry = entries->entry();
    if (last_key && *last_key == entry.key) continue;
    last_key = entry.key;
    if (masks != nullptr && masks->masks(entry.key, entry.sequence)) continue;
    if (is_overwritten(entry.key)) continue;
    KV_TRY(output_.add(entry));
  }
  return {};
}

Status Flush::write() {
  const RangeDrops::Ptr masks = RangeDrops::with(nullptr, memtable_->drops());
  const auto entries = memtable_->iterator();
  entries->seek_to_first();
  if (const FlushRows* rows = memtable_->flush_rows()) {
    const auto write_row = [&](BytesView key, const std::optional<BytesView>& value) -> Status {
      KV_TRY(write_entries(entries.get(), masks.get(), key));
      while (entries->valid() && entries->entry().key == key) entries->next();
      if (is_overwritten(key)) return {};
      const EntryKind kind = value ? EntryKind::value : EntryKind::removal;
      return output_.add({key, flushed(), kind, value.value_or(BytesView())});
    };
    KV_TRY(rows->visit_all(is_whole_, write_row));
  }
  KV_TRY(write_entries(entries.get(), masks.get(), std::nullopt));
  KV_TRY(output_.finish());
  // Older memtables are in the version already, and of newer ones it masks nothing.
  for (const RangeDrop& drop : memtable_->drops())
    if (may_mask(*version_, drop) && !KV_PLANTED(forget_drop_at_flush)) drops_.push_back(drop);
  ManifestChange change;
  change.flushed = flushed();
  if (KV_PLANTED(flush_in_two_commits)) KV_TRY(manifest_.commit(change));
  change.added = output_.tables();
  change.drops_added = drops_;
  const Status committed = manifest_.commit(change);
  // The files stay also where it is not known whether the commit reached the disk.
  if (committed || (!Manifest::is_undone(committed.error()) && !KV_PLANTED(remove_tables_in_doubt)))
    output_.keep();
  return committed;
}

}  // namespace kv
