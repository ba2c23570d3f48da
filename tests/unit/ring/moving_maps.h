// Cluster maps whose partitions move, for tests of map changes.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "libkv/ring/map_change.h"
#include "libkv/ring/ring_moves.h"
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

/// Takes the next step of moves that nothing holds up. Returns false if there is none.
inline bool advance_moves(ClusterMap* map) {
  MoveWords words;
  std::set<MemberNumber> ready;
  for (const MemberInfo& member : map->members) {
    if (member.state == MemberState::dead) continue;
    words[member.number] = {};
    ready.insert(member.number);
  }
  std::optional<ClusterMap> next = take_steps(*map, words).next;
  if (!next) next = begin_moves(*map, ready).next;
  if (!next) return false;
  EXPECT_TRUE(check(*next)) << next->reason;
  *map = std::move(*next);
  return true;
}

}  // namespace kv
