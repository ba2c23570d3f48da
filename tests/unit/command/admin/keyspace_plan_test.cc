#include "libkv/command/admin/keyspace_plan.h"

#include <gtest/gtest.h>

#include "libkv/command/report_path.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

/// The nine members are dealt to data centres a, b and c.
Report plan_of_change(WantedKeyspace keyspace, const KeyspaceChange& change) {
  ClusterMap map = map_with(9, {.name = "other", .n = 1});
  for (MemberInfo& member : map.members)
    member.labels.dc = std::string(1, static_cast<char>('a' + member.number % 3));
  keyspace.name = "app";
  map = with_keyspace(map, keyspace).value();
  const ClusterMap next = with_changed_keyspace(map, "app", change).value();
  return keyspace_plan(map, next, "app", {{"app", 8000}}).value();
}

const Report& state_after(const Report& plan) {
  return *elements_at(plan, {"keyspaces"}).at(0).find("after");
}

TEST(KeyspacePlan, AMajoritySurvivesTheLossOfACentreOnlyWithThreeOfThem) {
  const WantedKeyspace cp{.kind = KeyspaceKind::cp, .counts = {{"a", 3}}};
  const Report two = plan_of_change(cp, {.counts = {{"a", 3}, {"b", 3}}});
  EXPECT_EQ(number_at(state_after(two), {"survives_members"}), 2U);
  EXPECT_FALSE(flag_at(state_after(two), {"survives_centre"}));
  EXPECT_FALSE(flag_at(two, {"needs_confirmation"}));
  EXPECT_EQ(number_at(two, {"bytes_copied"}), 24'000U);
  const Report three = plan_of_change(cp, {.counts = {{"a", 3}, {"b", 3}, {"c", 3}}});
  EXPECT_EQ(number_at(state_after(three), {"survives_members"}), 4U);
  EXPECT_TRUE(flag_at(state_after(three), {"survives_centre"}));
}

TEST(KeyspacePlan, AChangeThatLowersOneCentreNeedsConfirmationAlthoughNRises) {
  const Report plan = plan_of_change({.counts = {{"a", 3}}}, {.counts = {{"a", 2}, {"b", 3}}});
  EXPECT_TRUE(flag_at(plan, {"needs_confirmation"}));
  EXPECT_EQ(number_at(plan, {"slots_copied"}), 24U);
  EXPECT_EQ(number_at(plan, {"slots_dropped"}), 8U);
}

TEST(KeyspacePlan, WarnsIfLocalQuorumsLoseSomePartitionsInACentre) {
  constexpr auto kLocal = static_cast<uint64_t>(Quorum::local);
  const Report local = plan_of_change({.r = kLocal, .w = kLocal}, {.n = 2});
  EXPECT_EQ(elements_at(local, {"warnings"}).size(), 3U);
  EXPECT_TRUE(elements_at(plan_of_change({}, {.n = 2}), {"warnings"}).empty());
}

}  // namespace
}  // namespace kv
