#include "libkv/node/partitions/filling.h"

#include <utility>

#include "libkv/node/partitions/standing.h"
#include "libkv/ring/row_sync.h"

namespace kv {

void Filling::set_map(const ClusterMap& map, MemberNumber member) {
  const std::map<PartitionKey, Copy> before = std::exchange(copies_, {});
  for (const Placement& placement : map.placements) {
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const PartitionRow& row = placement.table[id];
      const PartitionKey partition{placement.id, id};
      if (!standing_of(row, member).filling && !must_sync(map, partition, member)) continue;
      const auto known = before.find(partition);
      const bool stands = known != before.end() && known->second.changed == row.changed;
      copies_[partition] = {row.changed, stands && known->second.level};
    }
  }
}

void Filling::became_level(const PartitionKey& partition) {
  const auto copy = copies_.find(partition);
  if (copy != copies_.end()) copy->second.level = true;
}

std::vector<PartitionKey> Filling::list() const {
  std::vector<PartitionKey> partitions;
  for (const auto& [partition, copy] : copies_)
    if (!copy.level) partitions.push_back(partition);
  return partitions;
}

}  // namespace kv
