#include "libkv/gossip/machines/capability_table.h"

#include <gtest/gtest.h>

#include "tests/kit/gossip_maps.h"

namespace kv {
namespace {

/// Member 1 judges a change that raises N. Member 2 is of its version; member 3 varies.
class CapabilityTableTest : public ::testing::Test {
 protected:
  CapabilityTableTest() {
    held_.placements.emplace_back().n = 1;
    members_.on_map(held_, now_);
    hear(2, 1, kOwnCapabilities);
  }

  void hear(MemberNumber member, uint64_t start, Capabilities bits) {
    members_.hear({member, start, 1, 0, {}, bits}, member, now_);
    look();
  }
  void look() {
    actions_.clear();
    table_.look(members_, kOwnCapabilities, now_, actions_);
  }
  /// Returns 0 if no member objects.
  MemberNumber objector(const CapabilityTable& table) const {
    ClusterMap next = held_;
    next.placements[0].target_n = 2;
    return table.objection(held_, next).value_or(CapabilityTable::Objection{}).member;
  }

  ClusterMap held_ = make_map(3, 3);
  const Instant now_ = Instant() + 1h;
  MemberTable members_{{1, {}}};
  CapabilityTable table_{1, {}};
  GossipActions actions_;
};

TEST_F(CapabilityTableTest, AMemberThatWasNeverHeardObjectsUnlessItIsDead) {
  EXPECT_EQ(objector(table_), 3);
  EXPECT_FALSE(table_.objection(held_, *next_of(held_, "needs no capability")));
  held_.members[2].state = MemberState::dead;
  EXPECT_EQ(objector(table_), 0);
}

TEST_F(CapabilityTableTest, TheBitsOfAMemberThatIsDownSurviveARestart) {
  hear(3, 1, kOwnCapabilities);
  ASSERT_EQ(actions_.size(), 1u);
  const CapabilityTable restarted(1, std::get<CapabilitiesRow>(std::get<Persist>(actions_[0]).row));
  EXPECT_EQ(objector(restarted), 0);
  look();
  EXPECT_TRUE(actions_.empty());
}

TEST_F(CapabilityTableTest, AMemberThatWentBackToAnOlderVersionIsAskedAndObjects) {
  hear(3, 1, kOwnCapabilities);
  hear(3, 2, 0);
  ASSERT_EQ(actions_.size(), 1u);
  msg::HelloDone answer;
  answer.id = std::get<msg::Hello>(std::get<Send>(actions_[0]).message).id;
  answer.member = 3;
  answer.software = "kv-gossip 0.2.0";
  table_.on_hello_done(answer);
  look();
  EXPECT_EQ(objector(table_), 3);
  EXPECT_TRUE(table_.judges_no_stores(3));
  EXPECT_TRUE(table_.lacks(3, kRaisesInSteps));
  EXPECT_FALSE(table_.lacks(2, kRaisesInSteps));
  ClusterMap dropping = held_;
  dropping.dropped = {7};
  EXPECT_FALSE(table_.objection(held_, dropping)) << "0.2.0 knows dropped keyspaces";
}

}  // namespace
}  // namespace kv
