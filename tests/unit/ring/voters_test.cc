#include "libkv/ring/voters.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

MemberInfo member_in(MemberNumber number, const std::string& dc = "") {
  MemberInfo info;
  info.number = number;
  info.labels.dc = dc;
  return info;
}

ClusterMap map_of(MemberNumber members, std::vector<MemberNumber> voters) {
  ClusterMap map;
  for (MemberNumber number = 1; number <= members; ++number)
    map.members.push_back(member_in(number));
  map.voters = std::move(voters);
  return map;
}

using Numbers = std::vector<MemberNumber>;
const std::set<MemberNumber> kAll = {1, 2, 3, 4, 5, 6, 7, 8, 9};

TEST(Voters, AreOddAndSpread) {
  std::vector<MemberInfo> members;
  for (MemberNumber number = 1; number <= 10; ++number)
    members.push_back(member_in(number, number <= 6 ? "a" : number <= 9 ? "b" : "c"));
  EXPECT_EQ(choose_voters(members), (Numbers{1, 2, 3, 7, 8, 9, 10}));
  members.resize(4);
  EXPECT_EQ(choose_voters(members).size(), 3u);
  EXPECT_EQ(choose_voters(members, {2, 3, 4}), (Numbers{2, 3, 4}));
  members.resize(2);
  EXPECT_EQ(choose_voters(members).size(), 1u);
}

TEST(Voters, ComeInPairsOnceTheyAreReady) {
  EXPECT_EQ(next_voters(map_of(4, {1, 2, 3}), kAll), (Numbers{1, 2, 3}));
  EXPECT_EQ(next_voters(map_of(5, {1, 2, 3}), kAll), (Numbers{1, 2, 3, 4, 5}));
  EXPECT_EQ(next_voters(map_of(5, {1, 2, 3}), {1, 2, 3, 4}), (Numbers{1, 2, 3}));
  EXPECT_EQ(next_voters(map_of(7, {1}), kAll), (Numbers{1, 2, 3}));
}

TEST(Voters, WhoLeavesGivesWayToOneOther) {
  ClusterMap map = map_of(5, {1, 2, 3});
  map.members[0].state = MemberState::leaving;
  map.members[1].state = MemberState::dead;
  map.voters = next_voters(map, kAll);
  EXPECT_EQ(map.voters, (Numbers{2, 3, 4}));
  map.voters = next_voters(map, kAll);
  EXPECT_EQ(map.voters, (Numbers{3, 4, 5}));
}

TEST(Voters, FewerVotersKeepALiveMajority) {
  ClusterMap map = map_of(5, {1, 2, 3, 4, 5});
  map.members[0].state = MemberState::leaving;
  EXPECT_EQ(next_voters(map, {1, 4, 5}), (Numbers{3, 4, 5}));
  EXPECT_EQ(next_voters(map, {1, 2, 4, 5}), (Numbers{2, 4, 5}));
  map.members[3].state = MemberState::leaving;
  EXPECT_EQ(next_voters(map, {1, 4, 5}), map.voters);
}

TEST(Voters, ThreeVoteWhileThreeHaveData) {
  ClusterMap map = map_of(4, {2, 3, 4});
  map.members[0].state = MemberState::leaving;
  map.members[3].state = MemberState::dead;
  std::vector<Slot>& slots = map.placements.emplace_back().table.emplace_back().slots;
  slots = {{1}, {2}, {3}};
  EXPECT_EQ(next_voters(map, {2, 3}), map.voters);
  map.voters = next_voters(map, {1, 2, 3});
  EXPECT_EQ(map.voters, (Numbers{1, 2, 3}));
  EXPECT_EQ(next_voters(map, {1, 2, 3}), map.voters);
  slots = {{2}, {3}};
  EXPECT_EQ(next_voters(map, {1, 2, 3}), Numbers{2});
}

TEST(Voters, OneThatIsSilentStays) {
  EXPECT_EQ(next_voters(map_of(3, {1, 2, 3}), {1}), (Numbers{1, 2, 3}));
}

// Else the one that is left could be one that has lost its votes, and no map change would ever be.
TEST(Voters, NobodyGoesWhileWhoTakesItsPlaceIsSilent) {
  ClusterMap map = map_of(4, {1, 2, 3});
  map.members[1].state = MemberState::leaving;
  EXPECT_EQ(next_voters(map, {1, 2, 3}), (Numbers{1, 2, 3}));
  EXPECT_EQ(next_voters(map, kAll), (Numbers{1, 3, 4}));
}

}  // namespace
}  // namespace kv
