// What comparisons and exchanges have shown about replicas. Each time is when the last one began.
// Pure.
#pragma once

#include <map>

#include "libkv/repair/machines/partition_peers.h"

namespace kv {

struct SyncProofs {
  struct CatchUp {
    Instant began{};
    bool peer_is_whole = false;
  };

  /// True if the copy has all that the peer could read at that time.
  bool is_level_since(const RepairTask& task, Instant since) const {
    const auto taken = taken_at.find(task);
    return is_equal_since(task, since) || (taken != taken_at.end() && taken->second >= since);
  }

  bool is_equal_since(const RepairTask& task, Instant since) const {
    const auto equal = equal_at.find(task);
    return equal != equal_at.end() && equal->second >= since;
  }

  bool is_whole_since(const ReplicaName& copy, Instant since) const {
    const auto at = whole_at.find(copy);
    return at != whole_at.end() && at->second >= since;
  }

  std::map<RepairTask, Instant> equal_at;
  std::map<RepairTask, Instant>
      taken_at;  ///< The first replica got all that the second could read.
  std::map<RepairTask, CatchUp> caught_up;  ///< All but cp keys became equal.
  std::map<ReplicaName, Instant> whole_at;  ///< The peer's replica was whole.
};

}  // namespace kv
