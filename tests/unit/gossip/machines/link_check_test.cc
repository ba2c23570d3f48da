#include "libkv/gossip/machines/link_check.h"

#include <gtest/gtest.h>

#include "tests/kit/gossip_maps.h"

namespace kv {
namespace {

/// Member 1 of a hundred, all of which are alive.
class LinkCheckTest : public ::testing::Test {
 protected:
  LinkCheckTest() {
    members_.on_map(make_map(100, 3), now_);
    for (MemberRow& row : members_.rows()) row.liveness = Liveness::alive;
  }

  /// Ticks once after `time`. All members but `silent` answer. Returns the number of probes.
  size_t tick(Duration time, MemberNumber silent) {
    GossipActions actions;
    check_.on_tick(members_, now_ += time, actions);
    for (const GossipAction& action : actions)
      if (const MemberNumber to = std::get<Send>(action).to; to != silent) check_.on_answer(to);
    return actions.size();
  }

  Instant now_ = Instant() + 1h;
  MemberTable members_{{1, {}}};
  LinkCheck check_;
};

TEST_F(LinkCheckTest, ALargeClusterRaisesNoAlarmAndNeedsFewProbes) {
  for (int second = 0; second < 200; ++second) {
    ASSERT_LE(tick(1s, 0), LinkCheck::kTurnsPerInterval);
    ASSERT_TRUE(check_.unreachable().empty());
  }
}

TEST_F(LinkCheckTest, ASilentMemberIsFoundInALargeCluster) {
  for (int second = 0; second < 65; ++second) tick(1s, 100);
  EXPECT_EQ(check_.unreachable(), std::vector<MemberNumber>{100});
  tick(1s, 0);
  EXPECT_TRUE(check_.unreachable().empty());
}

TEST_F(LinkCheckTest, ItsOwnPauseRaisesNoAlarm) {
  tick(1s, 2);
  tick(1h, 2);
  EXPECT_TRUE(check_.unreachable().empty());
}

}  // namespace
}  // namespace kv
