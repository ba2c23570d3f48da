// Whose word counts against a member, and for how long.
#include "libkv/gossip/machines/member_table.h"

#include <gtest/gtest.h>

#include "tests/kit/gossip_maps.h"

namespace kv {
namespace {

/// Member 1 sees four others; 2 and 4 are in one rack, 1, 3 and 5 in the other.
class MemberTableTest : public ::testing::Test {
 protected:
  MemberTableTest() { table_.on_map(make_map(5, 1, 2), now_); }

  void hear(MemberNumber member) {
    table_.hear({member, 1, 1, 0, {}, kOwnCapabilities}, member, now_);
  }
  void accuse(MemberNumber member, MemberNumber by) {
    table_.hear({member, 1, 1, 0, {{by, 1, 1}}, kOwnCapabilities}, by, now_);
  }
  Liveness judged_after(Duration time, MemberNumber member) {
    now_ += time;
    table_.judge_all(now_, 1);
    return table_.find(member)->liveness;
  }

  MemberTable table_{{1, {}, 8}};
  Instant now_ = Instant() + 1h;
};

/// Less than anybody's first patience, and more than a refutation may take.
constexpr Duration kRefuted = 2900ms;

TEST_F(MemberTableTest, ANewMemberHasTimeToSpeak) {
  EXPECT_EQ(judged_after(kRefuted, 2), Liveness::suspect);
  EXPECT_FALSE(table_.find(2)->is_suspected_by(1));
  judged_after(1s, 2);
  EXPECT_TRUE(table_.find(2)->is_suspected_by(1));
}

TEST_F(MemberTableTest, TwoWhoLiveInTwoRacksBringOneDown) {
  for (const MemberNumber member : msg::Members{2, 3, 4}) hear(member);
  accuse(2, 3);
  accuse(2, 4);
  EXPECT_EQ(judged_after(1s, 2), Liveness::suspect);
  EXPECT_EQ(judged_after(kRefuted - 1s, 2), Liveness::down);
}

TEST_F(MemberTableTest, TheWordOfOneThatIsNotAliveDoesNotCount) {
  for (const MemberNumber member : msg::Members{2, 4}) hear(member);
  accuse(2, 3);
  accuse(2, 4);
  judged_after(1s, 2);
  EXPECT_EQ(judged_after(kRefuted - 1s, 2), Liveness::alive);
}

// Its refutation may lie unread.
TEST_F(MemberTableTest, AStallBringsNobodyDownWhoWasAccusedBeforeIt) {
  for (const MemberNumber member : msg::Members{2, 3, 4}) hear(member);
  accuse(2, 3);
  accuse(2, 4);
  now_ += 10s;
  table_.forgive(10s, now_);
  EXPECT_EQ(judged_after(1s, 2), Liveness::suspect);
}

TEST_F(MemberTableTest, NobodyAccusesItself) {
  hear(2);
  accuse(2, 2);
  EXPECT_TRUE(table_.find(2)->suspicions.empty());
}

}  // namespace
}  // namespace kv
