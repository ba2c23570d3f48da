// The maps that a simulated cluster has agreed on, and how far each kv-node has come in them. The
// judges read it.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "libkv/ring/preference_list.h"
#include "libkv/ring/slot_members.h"

namespace kv {

class MapLog {
 public:
  /// False if it is not the newest so far.
  bool add(const MapPointer& map) {
    return maps_.emplace(map->epoch, map).second && map->epoch == maps_.rbegin()->first;
  }
  /// Null if there is none.
  MapPointer newest() const { return maps_.empty() ? nullptr : maps_.rbegin()->second; }
  const ClusterMap* of(Epoch epoch) const {
    const auto found = maps_.find(epoch);
    return found == maps_.end() ? nullptr : found->second.get();
  }
  const PartitionRow* row(Epoch epoch, const PartitionKey& partition) const {
    return of(epoch) == nullptr ? nullptr : of(epoch)->row(partition);
  }
  const PartitionRow* row(Epoch epoch, KeyspaceId keyspace, BytesView key) const {
    const ClusterMap* map = of(epoch);
    if (map == nullptr || map->keyspace(keyspace) == nullptr) return nullptr;
    return map->row(preference_list(*map, *map->keyspace(keyspace), key).partition);
  }

  void note_reached(MemberNumber member, Epoch epoch) {
    reached_[member] = std::max(reached_[member], epoch);
  }
  /// The newest map by which the member has ever served.
  Epoch reached(MemberNumber member) const {
    return reached_.contains(member) ? reached_.at(member) : 0;
  }

 private:
  std::map<Epoch, MapPointer> maps_;
  std::map<MemberNumber, Epoch> reached_;
};

inline std::string member_name(MemberNumber member) {
  return "member " + std::to_string(member);
}

}  // namespace kv
