// The partitions that this member fills as a successor, or must compare with all other replicas
// (ring/row_sync.h). The next step of the row waits until the copy is level (ring/ring_moves.h).
//
// In memory only: after a restart copies are compared once more, which costs little. That one was
// found level holds until its row changes. Lives on the loop's thread.
#pragma once

#include <map>
#include <vector>

#include "libkv/ring/cluster_map.h"

namespace kv {

class Filling {
 public:
  void set_map(const ClusterMap& map, MemberNumber member);
  /// Nothing happens to one that is not being filled.
  void became_level(const PartitionKey& partition);
  /// The partitions that are not level.
  std::vector<PartitionKey> list() const;

 private:
  struct Copy {
    Epoch changed = 0;  ///< Its row.
    bool level = false;
  };
  std::map<PartitionKey, Copy> copies_;
};

}  // namespace kv
