// A sound cluster map: members 1, 2, … stand on the hosts named, all in dc1, and have the copies of
// a keyspace `default`, N = 3.
#pragma once

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "libkv/ring/map_change.h"

namespace kv::testing {

inline ClusterMap map_of_hosts(const std::vector<std::string>& hosts) {
  ClusterMap map;
  map.cluster = {1, 2};
  map.epoch = 4;
  map.partition_bits = 4;
  for (const std::string& host : hosts) {
    MemberInfo member;
    member.number = static_cast<MemberNumber>(map.members.size() + 1);
    member.labels = {"dc1", "", host};
    map.members.push_back(member);
  }
  map.voters = {1, 2, 3};
  std::vector<std::string> warnings;
  EXPECT_TRUE(add_keyspace({.name = "default", .n = 3}, &map, &warnings));
  return map;
}

}  // namespace kv::testing
