// Changes of the members as they are typed, and the maps that they lead to.
#include "libkv/command/admin/member_change.h"

#include <gtest/gtest.h>

#include "tests/kit/map_of_hosts.h"

namespace kv {
namespace {

ClusterMap map_with_a_shared_host() {
  return testing::map_of_hosts({"h1", "h1", "h3", "h4"});
}

Result<ClusterMap> changed(const ClusterMap& map, const std::vector<std::string>& words) {
  KV_ASSIGN(const MemberChange change, parse_member_change(words));
  return apply(change, map);
}

TEST(MemberChange, ALabelMustFitIntoTheSettingsFile) {
  for (const char* label : {"rack=row 7", "dc=a,b", "host=h\"1"})
    EXPECT_FALSE(changed(map_with_a_shared_host(), {"label", "3", label})) << label;
}

TEST(MemberChange, MembersOfOneHostGoToAnotherDataCentreTogether) {
  const ClusterMap map = map_with_a_shared_host();
  const auto alone = changed(map, {"label", "1", "dc=dc2"});
  ASSERT_FALSE(alone);
  EXPECT_NE(alone.error().what.find("kv-member label 1 2 dc=dc2"), std::string::npos)
      << alone.error().what;
  const auto both = changed(map, {"label", "1", "2", "dc=dc2"});
  ASSERT_TRUE(both) << both.error().what;
  EXPECT_EQ(both->epoch, 5u);
  EXPECT_EQ(both->reason, "members 1 and 2 have other labels");
  for (const MemberNumber member : {MemberNumber{1}, MemberNumber{2}})
    EXPECT_EQ(both->member(member)->labels, (Labels{"dc2", "", "h1"}));
  EXPECT_TRUE(changed(map, {"label", "1", "dc=dc2", "host=h9"})) << "it stands elsewhere now";
  EXPECT_TRUE(changed(map, {"label", "1", "rack=r7"}));
  EXPECT_TRUE(changed(map, {"label", "3", "dc=dc2"}));
}

TEST(MemberChange, CopiesOfOneKeyDoNotMeetOnAHost) {
  ClusterMap map = map_with_a_shared_host();
  // As an earlier version allowed: the host counts as two.
  map.members[0].labels.dc = "dc2";
  map.placements[0].table[0].slots = {{1}, {2}, {3}};
  const auto refused = changed(map, {"label", "2", "dc=dc2"});
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().what.find("kv-member standby 2 --wait"), std::string::npos)
      << refused.error().what;
}

TEST(MemberChange, APlanLeavesOutPlacementsWithoutKeyspaces) {
  const auto plan_of = [](const ClusterMap& map) {
    return plan_text(*plan_report(map, *changed(map, {"remove", "4"}), std::nullopt));
  };
  const ClusterMap before = testing::map_of_hosts({"h1", "h2", "h3", "h4"});
  ClusterMap map = *with_keyspace(before, {.name = "pairs", .n = 2});
  EXPECT_NE(plan_of(map), plan_of(before));
  map.keyspaces.pop_back();
  EXPECT_EQ(plan_of(map), plan_of(before));
}

TEST(MemberChange, LabelsNeedMembersAndNames) {
  const ClusterMap map = map_with_a_shared_host();
  for (const std::vector<std::string>& words : {std::vector<std::string>{"label", "1"},
                                                {"label", "1", "2"},
                                                {"label", "1", "x", "dc=a"},
                                                {"label", "1", "9", "dc=a"}})
    EXPECT_FALSE(changed(map, words)) << words.back();
}

}  // namespace
}  // namespace kv
