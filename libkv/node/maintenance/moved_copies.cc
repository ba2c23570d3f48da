#include "libkv/node/maintenance/moved_copies.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"

namespace kv {

namespace {

using Partitions = std::vector<PartitionKey>;

/// Returns the first partition of the map that begins in the range.
std::optional<PartitionKey> first_partition_in(const ClusterMap& map, const KeyRange& range) {
  std::optional<PartitionKey> first;
  for (const Placement& placement : map.placements) {
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const PartitionKey partition{placement.id, id};
      const std::string begin = partition_range(Space::own, partition).from;
      if (begin >= range.from && begin < range.to && (!first || partition < *first))
        first = partition;
    }
  }
  return first;
}

/// Finds the partitions that have own data in a range, with one seek each. A damaged block may hold
/// data of the next partition, so that one counts as found. Nothing else would remove the block.
Status find_copies(const EngineSnapshot& snapshot, const ClusterMap& map, KeyRange range,
                   Partitions* found) {
  while (range.from < range.to) {
    const auto iterator = snapshot.iterate(range, false);
    std::optional<PartitionKey> partition;
    if (iterator->valid()) {
      const auto parsed = partition_of_key(iterator->key());
      if (!parsed) return fail(ErrorKind::corrupt, "a key of own data does not parse");
      partition = *parsed;
    } else if (const Status status = iterator->status();
               status || status.error().kind != ErrorKind::corrupt ||
               KV_PLANTED(keep_damaged_moved_copies)) {
      return status;
    } else {
      partition = first_partition_in(map, range);
    }
    if (!partition) return {};
    found->push_back(*partition);
    range.from = partition_range(Space::own, *partition).to;
  }
  return {};
}

/// Looks between the partitions that are held, and never into them.
Result<Partitions> copies_beside(const EngineSnapshot& snapshot, const ClusterMap& map,
                                 const std::set<PartitionKey>& held) {
  Partitions found;
  const KeyRange all = space_range(Space::own);
  std::string from = all.from;
  for (const PartitionKey& partition : held) {
    const KeyRange own = partition_range(Space::own, partition);
    KV_TRY(find_copies(snapshot, map, {from, own.from}, &found));
    from = own.to;
  }
  KV_TRY(find_copies(snapshot, map, {from, all.to}, &found));
  return found;
}

}  // namespace

void MovedCopies::look() {
  const Partitions partitions = core_.partitions.held();
  const std::set<PartitionKey> held(partitions.begin(), partitions.end());
  due_ = due_ || !std::includes(held.begin(), held.end(), held_.begin(), held_.end());
  held_ = held;
  if (due_) begin();
}

void MovedCopies::on_time(Instant now) {
  if (due_ && core_.partitions.map && now >= again_at_) begin();
}

void MovedCopies::begin() {
  if (!is_running() && !core_.store.stopping) search_.add(find_and_drop());
}

/// Searches a snapshot for own data outside the held partitions, and drops what it has found.
Task<> MovedCopies::find_and_drop() {
  due_ = false;
  auto search = [snapshot = core_.store.engine.snapshot(), map = core_.partitions.map,
                 held = held_] { return copies_beside(*snapshot, *map, held); };
  const Result<Partitions> found =
      co_await run_on_lane(core_.store.tasks, Lane::read, std::move(search));
  if (found) co_return drop(*found);
  due_ = true;
  again_at_ = core_.now() + limits::unreadable_retry_interval;
  core_.environment.log.warning("moved_copies_not_found", {{"why", found.error().what}});
}

void MovedCopies::drop(const Partitions& found) {
  size_t dropped = 0;
  for (const PartitionKey& partition : found) {
    if (held_.count(partition) != 0) continue;  // It has come back meanwhile.
    const Status status = core_.store.stopping ? Status() : drop_copy(partition);
    if (status) {
      ++dropped;
      continue;
    }
    due_ = true;
    again_at_ = core_.now() + limits::promotion_retry_interval;
    core_.environment.log.warning("moved_copy_not_dropped", {{"why", status.error().what}});
    break;
  }
  if (!due_ && !core_.store.stopping) end_empty_ones();
  if (dropped > 0) core_.environment.log.info("moved_copies_dropped", {{"partitions", dropped}});
}

Status MovedCopies::drop_copy(const PartitionKey& partition) {
  if (KV_PLANTED(keep_moved_copies)) return {};
  KV_TRY(core_.drop_copy(partition));
  return end_refilling(partition);
}

/// Copies without a record are not found, and yet may be refilling.
void MovedCopies::end_empty_ones() {
  std::vector<PartitionKey> marked = core_.partitions.refilling.list();
  for (const auto& [partition, changed] : core_.partitions.refilling.returning())
    marked.push_back(partition);
  for (const PartitionKey& partition : marked) {
    if (held_.count(partition) != 0 || end_refilling(partition)) continue;
    due_ = true;
    again_at_ = core_.now() + limits::promotion_retry_interval;
  }
}

Status MovedCopies::end_refilling(const PartitionKey& partition) {
  WriteBatch batch;
  if (!core_.partitions.refilling.end(partition, &batch)) return {};
  const auto applied = core_.store.apply(batch);
  if (!applied) return fail(applied.error());
  core_.partitions.refilling.forget(partition);
  return {};
}

}  // namespace kv
