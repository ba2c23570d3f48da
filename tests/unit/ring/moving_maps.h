// Cluster maps whose partitions move, for tests of map changes.
#pragma once

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "libkv/ring/map_change.h"
#include "libkv/ring/ring_moves.h"
#include "libkv/ring/row_sync.h"
#include "libkv/ring/voters.h"

namespace kv {

/// Members 1 to `members`, with one keyspace.
inline ClusterMap map_with(MemberNumber members, const WantedKeyspace& keyspace) {
  ClusterMap map;
  map.cluster = {1, 2};
  map.epoch = 1;
  map.partition_bits = 3;
  for (MemberNumber number = 1; number <= members; ++number) {
    MemberInfo& member = map.members.emplace_back();
    member.number = number;
    member.endpoints[0] = "sim://" + std::to_string(number);
  }
  map.voters = choose_voters(map.members);
  std::vector<std::string> warnings;
  EXPECT_TRUE(add_keyspace(keyspace, &map, &warnings));
  return map;
}

inline ClusterMap altered(const ClusterMap& map, const KeyspaceChange& change) {
  return with_changed_keyspace(map, "default", change).value();
}

/// Returns the answers of the living members. A full disk finishes no fill and no comparison.
inline MoveWords words_of_all(const ClusterMap& map, const FullMembers& full = {}) {
  MoveWords words;
  for (const MemberInfo& member : map.members) {
    if (member.state == MemberState::dead) continue;
    MoveWord& word = words[member.number];
    word.is_full = full.contains(member.number);
    for (const Placement& placement : map.placements)
      for (PartitionId id = 0; word.is_full && id < placement.table.size(); ++id)
        if (std::ranges::contains(placement.table[id].slots, member.number, &Slot::successor) ||
            must_sync(map, {placement.id, id}, member.number))
          word.filling.insert({placement.id, id});
  }
  return words;
}

/// Takes the next step that nothing but the full disks holds up. Returns false if there is none.
inline bool advance_moves(ClusterMap* map, const FullMembers& full = {}) {
  const MoveWords words = words_of_all(*map, full);
  std::optional<ClusterMap> next = take_steps(*map, words).next;
  if (!next) next = begin_moves(*map, {std::from_range, words | std::views::keys}, full).next;
  if (!next) return false;
  EXPECT_TRUE(check(*next)) << next->reason;
  *map = std::move(*next);
  return true;
}

inline ClusterMap finished(ClusterMap map, const FullMembers& full = {}) {
  while (advance_moves(&map, full)) {
  }
  return map;
}

}  // namespace kv
