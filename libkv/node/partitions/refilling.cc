#include "libkv/node/partitions/refilling.h"

#include <string>

#include "libkv/base/planted.h"
#include "libkv/meta/decimal_row.h"
#include "libkv/node/formats/key_layout.h"

namespace kv {

Result<Refilling> Refilling::load(Engine& engine, UnreadableRows* unreadable) {
  Refilling refilling;
  KV_TRY(read_start_rows(engine, space_range(Space::refilling), unreadable,
                         [&refilling](BytesView key, BytesView value) -> Status {
                           if (key == refilling_all_key()) {
                             refilling.all_ = true;
                           } else if (key == hints_lost_key()) {
                             refilling.hints_lost_ = true;
                           } else if (const auto partition = partition_of_key(key)) {
                             const auto changed = parse_decimal(value);
                             if (changed) refilling.returning_[*partition] = *changed;
                             if (!changed) refilling.partitions_.insert(*partition);
                           } else {
                             return fail(ErrorKind::corrupt,
                                         "a row of a refilling partition does not parse");
                           }
                           return {};
                         }));
  return refilling;
}

void Refilling::mark_ranges(const PartitionKey& partition, std::vector<KeyRange> lost,
                            WriteBatch* batch) {
  const std::vector<KeyRange> before = lost_ranges(partition);
  lost.insert(lost.end(), before.begin(), before.end());
  mark(partition, batch);
  only_lost_[partition] = std::move(lost);
}

std::vector<KeyRange> Refilling::lost_ranges(const PartitionKey& partition) const {
  if (!is_silent(partition)) return {};
  const auto only = only_lost_.find(partition);
  if (only != only_lost_.end()) return only->second;
  return {partition_range(Space::own, partition)};
}

void Refilling::mark(const PartitionKey& partition, WriteBatch* batch) {
  only_lost_.erase(partition);
  caught_up_.erase(partition);
  returning_.erase(partition);
  if (partitions_.insert(partition).second) {
    accepted_.erase(partition);
    batch->put(partition_row_key(Space::refilling, partition), {});
  }
}

void Refilling::rewrite_mark(const PartitionKey& partition, WriteBatch* batch) const {
  if (partitions_.contains(partition) && !KV_PLANTED(trust_unwritten_marks))
    batch->put(partition_row_key(Space::refilling, partition), {});
}

void Refilling::mark_all(WriteBatch* batch) {
  all_ = true;
  accepted_.clear();
  only_lost_.clear();
  caught_up_.clear();
  batch->put(refilling_all_key(), {});
}

void Refilling::list_for_now(const std::vector<PartitionKey>& partitions) {
  for (const PartitionKey& partition : partitions) {
    returning_.erase(partition);
    partitions_.insert(partition);
  }
}

void Refilling::name_all(const std::vector<PartitionKey>& partitions, WriteBatch* batch) {
  if (!all_) return;
  list_for_now(partitions);
  for (const PartitionKey& partition : partitions)
    batch->put(partition_row_key(Space::refilling, partition), {});
  batch->remove(refilling_all_key());
}

void Refilling::mark_hints_lost(WriteBatch* batch) {
  hints_lost_ = true;
  batch->put(hints_lost_key(), {});
}

void Refilling::hints_are_owed(WriteBatch* batch) const {
  batch->remove(hints_lost_key());
}

bool Refilling::end(const PartitionKey& partition, WriteBatch* batch) const {
  if (partitions_.count(partition) == 0 && returning_.count(partition) == 0) return false;
  batch->remove(partition_row_key(Space::refilling, partition));
  return true;
}

void Refilling::compare_again(const PartitionKey& partition, WriteBatch* batch) const {
  batch->put(partition_row_key(Space::refilling, partition), std::to_string(0));
}

bool Refilling::end_but_for_rounds(const PartitionKey& partition, Epoch changed,
                                   WriteBatch* batch) const {
  if (partitions_.count(partition) == 0) return false;
  batch->put(partition_row_key(Space::refilling, partition), std::to_string(changed));
  return true;
}

}  // namespace kv
