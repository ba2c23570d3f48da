#include "libkv/ring/member_checks.h"

#include <gtest/gtest.h>

#include "libkv/ring/intact_replicas.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

MemberNumber owner(const ClusterMap& map, size_t slot) {
  return map.placements[0].table[0].slots[slot].owner;
}

DeadPlan plan_for(const ClusterMap& map, MemberNumber member) {
  return {last_copies_at(map, member), puts_at_risk(map, member)};
}

TEST(MemberChecksTest, TheSecondOfTwoAdminsDoesNotGiveUpALastCopyUnasked) {
  const ClusterMap seen = map_with(5, {.n = 2, .w = 1});
  const MemberNumber second = owner(seen, 1);
  const DeadPlan plan = plan_for(seen, second);
  ASSERT_TRUE(check_as_planned(seen, second, plan));

  const ClusterMap replaced = *with_state(seen, owner(seen, 0), MemberState::dead);
  const Status refused = check_as_planned(replaced, second, plan);
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().what.find("--last-copies"), std::string::npos);
  EXPECT_TRUE(check_as_planned(replaced, second, plan_for(replaced, second)));
}

TEST(MemberChecksTest, TheSecondOfTwoAdminsIsShownThePutsThatBothMembersMayHoldAlone) {
  const ClusterMap seen = map_with(5, {.n = 3, .w = 2});
  const MemberNumber second = owner(seen, 1);
  EXPECT_TRUE(puts_at_risk(seen, second).empty());

  const ClusterMap replaced = *with_state(seen, owner(seen, 0), MemberState::dead);
  EXPECT_TRUE(last_copies_at(replaced, second).empty());
  EXPECT_FALSE(check_as_planned(replaced, second, plan_for(seen, second)));
  EXPECT_TRUE(check_as_planned(replaced, second, plan_for(replaced, second)));
}

TEST(MemberChecksTest, TheDeathThatCompletesAWriteQuorumIsRecordedAsALoss) {
  ClusterMap map = map_with(5, {.n = 3, .w = 2});
  map.release = 8;
  const ClusterMap one = *with_death_and_losses(map, owner(map, 0));
  EXPECT_FALSE(one.keyspaces[0].has_loss);

  const ClusterMap two = *with_death_and_losses(one, owner(map, 1));
  EXPECT_TRUE(two.keyspaces[0].has_loss);
  for (PartitionId id = 0; id < two.partitions(); ++id)
    EXPECT_EQ(two.placements[0].losses.contains(id),
              living_holders(two, two.placements[0].table[id]).size() == 1);
}

TEST(MemberChecksTest, ACopyThatIsStillToBeMadeSavesNoPut) {
  ClusterMap map = map_with(5, {.n = 3, .w = 3});
  for (PartitionRow& row : map.placements[0].table) row.slots.push_back(row.slots[0]);
  EXPECT_TRUE(puts_at_risk(map, owner(map, 2)).empty());
  map.members[owner(map, 1) - 1u].state = MemberState::dead;
  EXPECT_TRUE(puts_at_risk(map, owner(map, 2)).contains({map.placements[0].id, 0}));
}

TEST(MemberChecksTest, AMajorityOfTheVotersMustRemain) {
  const ClusterMap map = map_with(3, {.n = 1});
  EXPECT_TRUE(check_voters_remain(map, 2));
  EXPECT_FALSE(check_voters_remain(*with_state(map, 1, MemberState::dead), 2));
}

}  // namespace
}  // namespace kv
