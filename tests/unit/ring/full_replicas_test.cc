#include "libkv/ring/full_replicas.h"

#include <gtest/gtest.h>

#include "libkv/ring/row_sync.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

TEST(FullReplicasTest, ALoweringDropsTheFullReplicas) {
  for (MemberNumber full = 1; full <= 3; ++full) {
    const ClusterMap map = finished(altered(map_with(3, {}), {.n = 2}), {full});
    EXPECT_EQ(map.placements[0].n, 2);
    for (const PartitionRow& row : map.placements[0].table)
      EXPECT_EQ(std::ranges::count(row.slots, full, &Slot::owner), 0);
  }
}

TEST(FullReplicasTest, ALoweringChoosesAgainIfADiskFillsDuringAnyStep) {
  ClusterMap map = altered(map_with(3, {}), {.n = 2});
  for (; map.placements[0].n == 3; advance_moves(&map))
    for (MemberNumber full = 1; full <= 3; ++full)
      EXPECT_EQ(finished(map, {full}).placements[0].n, 2) << map.reason;
}

TEST(FullReplicasTest, AFullReplicaThatMustStayIsNamedAndNoStepBeginsBesideIt) {
  const ClusterMap map = altered(map_with(3, {}), {.n = 2});
  EXPECT_TRUE(full_members_needed(map, map.placements[0], {2}).empty());
  EXPECT_FALSE(full_members_needed(map, map.placements[0], {1, 2}).empty());
  const ClusterMap stuck = finished(map, {1, 2});
  for (const PartitionRow& row : stuck.placements[0].table)
    EXPECT_TRUE(std::ranges::all_of(row.slots, &Slot::is_stable));
}

TEST(FullReplicasTest, RemovingTheFullMembersEndsALoweringThatTheyHoldUp) {
  ClusterMap map = finished(altered(map_with(6, {}), {.n = 2}), {1, 2});
  ASSERT_EQ(map.placements[0].n, 3);
  for (const MemberNumber member : {MemberNumber{1}, MemberNumber{2}})
    map = with_state(map, member, MemberState::leaving).value();
  map = finished(map, {1, 2});
  EXPECT_TRUE(is_at_rest(map));
  EXPECT_EQ(map.members.size(), 4U);
}

TEST(FullReplicasTest, AFullMemberWithTheSecondSlotOfACancelledRaiseCanLeave) {
  ClusterMap raised = altered(map_with(5, {}), {.n = 4});
  ASSERT_TRUE(advance_moves(&raised));
  for (MemberNumber full = 1; full <= 5; ++full) {
    ClusterMap map = with_state(altered(raised, {.n = 3}), full, MemberState::leaving).value();
    for (int steps = 0; advance_moves(&map, {full}); ++steps) ASSERT_LT(steps, 100);
    EXPECT_TRUE(is_at_rest(map)) << full;
  }
}

TEST(FullReplicasTest, NoStepOfARaiseBeginsBesideAFullDisk) {
  const ClusterMap map = finished(altered(map_with(3, {.n = 1}), {.n = 2}), {1});
  EXPECT_EQ(map.placements[0].n, 1);
  EXPECT_EQ(finished(map).placements[0].n, 2);
}

}  // namespace
}  // namespace kv
