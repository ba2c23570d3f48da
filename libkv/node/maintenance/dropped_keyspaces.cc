#include "libkv/node/maintenance/dropped_keyspaces.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "libkv/node/formats/key_layout.h"

namespace kv {

void DroppedKeyspaces::look() {
  const std::vector<KeyspaceId>& dropped = core_.partitions.map->dropped;
  const bool is_due = std::any_of(dropped.begin(), dropped.end(),
                                  [this](KeyspaceId id) { return done_.count(id) == 0; });
  if (is_due) begin();
}

void DroppedKeyspaces::on_time(Instant now) {
  if (now < again_at_) return;
  again_at_ = Instant::max();
  look();
}

void DroppedKeyspaces::begin() {
  if (running_ || core_.store.stopping) return;
  running_ = true;
  std::vector<KeyspaceId> due;
  std::copy_if(core_.partitions.map->dropped.begin(), core_.partitions.map->dropped.end(),
               std::back_inserter(due), [this](KeyspaceId id) { return done_.count(id) == 0; });
  const std::shared_ptr<const EngineSnapshot> snapshot = core_.store.engine.snapshot();
  auto found = std::make_shared<Found>();
  auto status = std::make_shared<Status>();
  core_.store.tasks.run(
      Lane::read,
      [snapshot, held = core_.partitions.held(), due, found, status] {
        for (const PartitionKey& partition : held) {
          for (const KeyspaceId id : due) {
            const auto iterator =
                snapshot->iterate(keyspace_range(Space::own, partition, id), false);
            if (iterator->valid()) (*found)[partition].push_back(id);
            if (!iterator->valid() && !iterator->status()) *status = iterator->status();
          }
        }
      },
      // The snapshot is held here too, so that what it keeps ends on the loop.
      [this, snapshot, due, found, status] {
        running_ = false;
        if (core_.store.stopping) return;
        remove(*found);
        if (again_at_ == Instant::max() && *status) {
          done_.insert(due.begin(), due.end());
          return look();  // Others may have been dropped meanwhile.
        }
        again_at_ = core_.now() + limits::unreadable_retry_interval;
      });
}

void DroppedKeyspaces::remove(const Found& found) {
  if (found.empty()) return;
  const std::vector<PartitionKey> held = core_.partitions.held();
  std::vector<PartitionKey> rest;
  std::copy_if(held.begin(), held.end(), std::back_inserter(rest),
               [&found](const PartitionKey& partition) { return found.count(partition) == 0; });
  core_.store.leaves.set_partitions(core_.partitions.map->partition_bits, rest);
  for (const auto& [partition, keyspaces] : found) {
    const Status removed = remove_from(partition, keyspaces);
    if (removed) continue;
    again_at_ = core_.now() + limits::promotion_retry_interval;
    core_.environment.log.warning("dropped_keyspace_not_removed", {{"why", removed.error().what}});
    break;
  }
  core_.store.leaves.set_partitions(core_.partitions.map->partition_bits, held);
  core_.environment.log.info("dropped_keyspaces_removed", {{"partitions", found.size()}});
}

/// The leaves first: without their data they would be believed.
Status DroppedKeyspaces::remove_from(const PartitionKey& partition,
                                     const std::vector<KeyspaceId>& keyspaces) {
  std::vector<KeyRange> ranges = {partition_range(Space::leaf, partition)};
  for (const KeyspaceId id : keyspaces) ranges.push_back(keyspace_range(Space::own, partition, id));
  KV_TRY(core_.drop(ranges));
  core_.partitions.dead.forget(partition);
  return {};
}

}  // namespace kv
