#include "libkv/command/admin/scale_ledger.h"

#include <gtest/gtest.h>

#include "tests/kit/map_of_hosts.h"

namespace kv {
namespace {

TEST(MachineOrders, OrdersThatNeverArriveAreBounded) {
  const auto orders_within = [](std::chrono::minutes time, uint64_t vacancies) {
    MachineOrders orders;
    for (WallTime now{}; now < WallTime(time); now += 1min)
      if (!orders.objection(vacancies, now)) orders.place({1, 2, 3}, now + 1h);
    return orders.open;
  };
  EXPECT_EQ(orders_within(59min, 997), 1u);
  EXPECT_EQ(orders_within(24h, 997), 3u);
  EXPECT_EQ(orders_within(24h, 1), 1u);
}

TEST(MachineOrders, EachNewMemberClosesOneOrder) {
  MachineOrders orders{2, WallTime(1h), {1, 2}};
  EXPECT_EQ(orders.note_arrivals({1, 2, 3}), std::set<MemberNumber>{3});
  orders.note_arrivals({1, 2});
  orders.note_arrivals({1, 2, 3});
  EXPECT_EQ(orders.open, 1u);
  orders.note_arrivals({1, 2, 3, 4, 5});
  EXPECT_FALSE(orders.objection(1, WallTime()));
  EXPECT_EQ(orders.text(), "");
}

TEST(ScaleLedger, ReadsItsFormatsAndRejectsOtherText) {
  EXPECT_EQ(MachineOrders::parse("2 5000000 1 3\n").value_or(MachineOrders()).due, WallTime(5s));
  EXPECT_TRUE(Retirements::parse("4 77 0 0\n5 78 1 9\n").value_or(Retirements()).has_begun(5));
  for (const char* text : {"x", "2 5 1", "-1 5 1 2\n", "99999 5 99999 x\n"}) {
    EXPECT_FALSE(MachineOrders::parse(text)) << text;
    EXPECT_FALSE(Retirements::parse(text)) << text;
  }
}

TEST(Retirements, TheHookIsDueOnlyForTheSameMemberWithoutReplicas) {
  ClusterMap map = testing::map_of_hosts({"h1", "h2", "h3"});
  const auto is_due = [&](MemberNumber member, Retirements::Entry entry) {
    Retirements retirements{{{member, entry}}};
    retirements.drop_cancelled(map);
    return retirements.next_due(map, WallTime(1h)) == member;
  };
  EXPECT_FALSE(is_due(4, {7, 0})) << "somebody else has removed it";
  EXPECT_TRUE(is_due(4, {7, 1})) << "the hook has removed it, and then failed";
  EXPECT_FALSE(is_due(4, {7, 1, WallTime(2h)}));
  MemberInfo& fourth = map.members.emplace_back();
  fourth.number = 4;
  fourth.store_id = 7;
  EXPECT_FALSE(is_due(4, {7, 1})) << "it is active again";
  fourth.state = map.members[2].state = MemberState::standby;
  EXPECT_TRUE(is_due(4, {7, 0}));
  EXPECT_FALSE(is_due(4, {6, 1})) << "another member has its number";
  EXPECT_FALSE(is_due(3, {map.members[2].store_id, 0})) << "it still has replicas";
}

}  // namespace
}  // namespace kv
