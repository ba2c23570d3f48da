// Compares the lists of dead records that the replicas of a partition have made for a purge. Pure.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/repair/machines/purge_choice.h"

namespace kv {

using KeyPosition = std::pair<KeyspaceId, std::string>;

struct DeadKeyList {
  MemberNumber member = 0;
  msg::LeafKeysTold told;
};

struct DeadKeyVerdict {
  /// All replicas have listed these with the same digest, so they can be dropped after a round.
  std::vector<msg::KeyDigest> to_drop;
  /// The values of these become tombstones at once. All replicas have listed them as expired, or
  /// only a majority has listed them: a replica with a full disk or a bad link lacks records, and
  /// anti-entropy then brings it the tombstones.
  std::vector<msg::KeyDigest> to_strip;
  bool has_unagreed = false;  ///< An owner has listed a record that another replica has not.
  /// Where the shortest list ends, unless all have reached the partition's end.
  std::optional<KeyPosition> end;
};

/// REQUIRES: there is a list, and each is in key order.
DeadKeyVerdict compare_dead_keys(const std::vector<DeadKeyList>& lists, const PartitionRow& row,
                                 const PurgeChoice& choice);

}  // namespace kv
