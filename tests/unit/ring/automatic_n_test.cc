#include <gtest/gtest.h>

#include "libkv/codec/map_codec.h"
#include "libkv/ring/raise_copies.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

ClusterMap with_newcomer(const ClusterMap& map, MemberNumber number, const std::string& host = "") {
  MemberInfo member;
  member.number = number;
  member.labels.host = host;
  member.endpoints[0] = "sim://" + std::to_string(number);
  return with_member(map, member).value();
}

int n_of(const ClusterMap& map, const std::string& keyspace) {
  return map.placement(map.keyspace(keyspace)->placement)->n;
}

TEST(AutomaticNTest, ItRisesWithTheHostsUpToThreeAndAChosenOneStays) {
  ClusterMap map = with_keyspace(map_with(1, {}), {.name = "one", .n = 1}).value();
  map = with_keyspace(map, {.name = "cp", .kind = KeyspaceKind::cp}).value();
  EXPECT_EQ(decode_map(encode_map(map)).value(), map);
  for (MemberNumber members = 2; members <= 4; ++members) {
    map = with_newcomer(map, members);
    const std::vector<std::string> warnings = plan_moves(map).value().warnings;
    EXPECT_EQ(std::ranges::any_of(warnings, [](auto& text) { return text.contains("rises from"); }),
              members <= 3);
    map = finished(map);
    EXPECT_EQ(n_of(map, "default"), std::min<int>(members, 3));
    EXPECT_EQ(n_of(map, "cp"), n_of(map, "default"));
    EXPECT_EQ(n_of(map, "one"), 1);
  }
  EXPECT_EQ(map.keyspace("default")->r, 2);
  EXPECT_EQ(map.keyspace("default")->w, 2);
}

TEST(AutomaticNTest, AnotherMemberOnTheSameHostDoesNotRaiseIt) {
  ClusterMap map = map_with(1, {});
  map.members[0].labels.host = "h";
  EXPECT_EQ(n_of(finished(with_newcomer(map, 2, "h")), "default"), 1);
}

TEST(AutomaticNTest, NamingThePresentNKeepsIt) {
  const ClusterMap map = altered(map_with(1, {}), {.n = 1});
  EXPECT_EQ(n_of(finished(with_newcomer(map, 2)), "default"), 1);
}

TEST(AutomaticNTest, AnNFromAnEarlierReleaseStays) {
  ClusterMap map = map_with(1, {});
  map.placements[0].n_origin = NOrigin::unknown;
  map = finished(with_newcomer(map, 2));
  EXPECT_EQ(n_of(map, "default"), 1);
  EXPECT_TRUE(is_at_rest(map));
}

}  // namespace
}  // namespace kv
