#include "libkv/ring/shortage.h"

#include <gtest/gtest.h>

#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

void finish_moves(ClusterMap* map) {
  for (int steps = 0; advance_moves(map); ++steps) ASSERT_LT(steps, 100);
}

ClusterMap with_dead(ClusterMap map, const std::vector<MemberNumber>& dead) {
  for (const MemberNumber member : dead) map = with_state(map, member, MemberState::dead).value();
  finish_moves(&map);
  return map;
}

MemberInfo newcomer_in(MemberNumber number, const std::string& dc = "") {
  MemberInfo member;
  member.number = number;
  member.labels.dc = dc;
  member.endpoints[0] = "sim://" + std::to_string(number);
  return member;
}

/// Members 1 to 3 are in data centre a, and 4 and 5 in b. The keyspace has two copies in each.
ClusterMap map_of_two_centres() {
  ClusterMap map = map_with(5, {.name = "other", .n = 1});
  for (MemberInfo& member : map.members) member.labels.dc = member.number <= 3 ? "a" : "b";
  return with_keyspace(map, {.strict = true, .counts = {{"a", 2}, {"b", 2}}}).value();
}

const Placement& default_placement(const ClusterMap& map) {
  return *map.placement(map.keyspace("default")->placement);
}

/// Returns the fewest copies that any partition has on living members of the data centre.
size_t living_copies(const ClusterMap& map, const std::string& dc = "") {
  size_t fewest = SIZE_MAX;
  for (const PartitionRow& row : default_placement(map).table) {
    std::set<MemberNumber> owners;
    for (const Slot& slot : row.slots)
      if (!map.is_dead(slot.owner) && map.member(slot.owner)->labels.dc == dc)
        owners.insert(slot.owner);
    fewest = std::min(fewest, owners.size());
  }
  return fewest;
}

TEST(Shortage, EachNewMemberRestoresOneCopy) {
  ClusterMap map = with_dead(map_with(5, {.n = 5}), {4, 5});
  EXPECT_EQ(shortage_text(map, default_placement(map)), "keyspace default needs 2 more hosts");
  for (const MemberNumber number : {MemberNumber{6}, MemberNumber{7}}) {
    ClusterMap next = with_member(map, newcomer_in(number)).value();
    ASSERT_TRUE(check_no_shorter(map, next));
    map = std::move(next);
    finish_moves(&map);
    EXPECT_EQ(living_copies(map), number - 2u);
  }
  EXPECT_TRUE(is_at_rest(map));
  EXPECT_EQ(shortage_text(map, default_placement(map)), "");
}

TEST(Shortage, AChangeThatMakesItWorseIsRefused) {
  const ClusterMap map = with_dead(map_with(5, {.n = 5}), {5});
  EXPECT_FALSE(check_no_shorter(map, with_state(map, 4, MemberState::leaving).value()));
  EXPECT_TRUE(check_no_shorter(map, with_weight(map, 4, 2).value()));
}

TEST(Shortage, OnlyADeadMembersEndpointsAreFree) {
  const ClusterMap map = with_dead(map_with(3, {.n = 3}), {3});
  MemberInfo newcomer = newcomer_in(4);
  newcomer.endpoints[0] = "sim://2";
  EXPECT_FALSE(with_member(map, newcomer));
  newcomer.endpoints[0] = "sim://3";
  const Result<ClusterMap> next = with_member(map, newcomer);
  ASSERT_TRUE(next);
  EXPECT_EQ(next->member(3)->endpoints[0], "");
}

TEST(Shortage, ALostDataCentreIsGivenUpAndAnotherOneAdded) {
  const KeyspaceChange give_up{.counts = {{"a", 2}}};
  ClusterMap map = with_dead(map_of_two_centres(), {4, 5});
  EXPECT_EQ(shortage_text(map, default_placement(map)), "keyspace default needs 2 more hosts in b");
  map = with_changed_keyspace(map, "default", give_up).value();
  finish_moves(&map);
  EXPECT_TRUE(is_at_rest(map));
  EXPECT_EQ(default_placement(map).n, 2);
  EXPECT_EQ(living_copies(map, "a"), 2u);
  EXPECT_GT(map.keyspace("default")->r + map.keyspace("default")->w, 2);

  const KeyspaceChange add{.counts = {{"a", 2}, {"c", 2}}};
  map = with_member(map, newcomer_in(6, "c")).value();
  EXPECT_FALSE(with_changed_keyspace(map, "default", add)) << "c has one host";
  map =
      with_changed_keyspace(with_member(map, newcomer_in(7, "c")).value(), "default", add).value();
  finish_moves(&map);
  EXPECT_EQ(default_placement(map).n, 4);
  EXPECT_EQ(living_copies(map, "a"), 2u);
  EXPECT_EQ(living_copies(map, "c"), 2u);
}

TEST(Shortage, TheSlotsOfDeadMembersAreDroppedFirst) {
  ClusterMap map = with_dead(map_with(5, {.n = 5}), {2});
  map = with_changed_keyspace(map, "default", {.n = 4}).value();
  while (default_placement(map).n == 5) ASSERT_TRUE(advance_moves(&map));
  EXPECT_EQ(living_copies(map), 4u);
}

}  // namespace
}  // namespace kv
