#include "libkv/gossip/machines/map_upgrade.h"

#include <gtest/gtest.h>

#include "libkv/codec/map_codec.h"
#include "libkv/ring/map_change.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

class MapUpgradeTest : public ::testing::Test {
 protected:
  static constexpr uint8_t kAllDaemons = 15;

  MapUpgradeTest() {
    held_.release = kOldestServedRelease;
    for (const MemberInfo& member : held_.members)
      members_[member.number] = {Liveness::alive, kAllDaemons, kOwnRelease};
  }

  /// Agrees on the upgrade, if there is one, and returns the map's release.
  Release agree() {
    held_ = decode_map(encode_map(upgraded_map(held_, members_).value_or(held_))).value();
    EXPECT_FALSE(upgraded_map(held_, members_));
    return held_.release;
  }

  ClusterMap held_ = map_with(4, {.n = 3});
  std::map<MemberNumber, MemberLiveness> members_;
};

TEST_F(MapUpgradeTest, TheReleaseRisesOnceAllMembersWereSeenToRunIt) {
  members_[4] = {};
  EXPECT_EQ(agree(), kOldestServedRelease) << "it was never heard";
  members_[4] = {Liveness::alive, kAllDaemons, kOldestServedRelease};
  EXPECT_EQ(agree(), kOldestServedRelease);
  members_[4] = {Liveness::alive, 1U << static_cast<int>(DaemonKind::gossip), kOwnRelease};
  EXPECT_EQ(agree(), kOldestServedRelease) << "its other daemons were not heard";
  members_[4] = {Liveness::down, kAllDaemons, kOwnRelease};
  EXPECT_EQ(agree(), kOwnRelease);
}

TEST_F(MapUpgradeTest, PendingQuorumsWaitForTheReleaseAndKeepItFromFalling) {
  const KeyspaceChange change{.r = 1, .w = 3};
  EXPECT_FALSE(with_changed_keyspace(held_, "default", change));
  ASSERT_EQ(agree(), kOwnRelease);
  held_ = altered(held_, change);
  members_[4].release = kOldestServedRelease;
  EXPECT_EQ(agree(), kOwnRelease);
  EXPECT_TRUE(held_.keyspaces[0].pending);
}

TEST_F(MapUpgradeTest, OnlyADowngradeLowersIt) {
  EXPECT_EQ(agree(), kOwnRelease);
  members_[4] = {};
  EXPECT_EQ(agree(), kOwnRelease);
  members_[4] = {Liveness::alive, kAllDaemons, kOldestServedRelease};
  EXPECT_EQ(agree(), kOldestServedRelease);
  held_ = *with_state(held_, 4, MemberState::dead);
  EXPECT_EQ(agree(), kOwnRelease);
}

TEST_F(MapUpgradeTest, ACpKeyspaceKeepsThePreviousReleaseOutUntilADowngrade) {
  held_ = *with_keyspace(held_, {.name = "cp", .kind = KeyspaceKind::cp});
  const auto format_of = [](const std::string& bytes) { return int{bytes.at(1)}; };
  EXPECT_FALSE(held_.allows_staging());
  ASSERT_EQ(agree(), kOwnRelease);
  EXPECT_TRUE(held_.allows_staging());
  EXPECT_EQ(format_of(encode_map(held_)), 6);
  EXPECT_EQ(format_of(encode_map_for_commands(held_)), 5);

  held_.downgrade = held_.epoch;
  EXPECT_FALSE(held_.allows_staging());
  members_[4].release = kOldestServedRelease;
  EXPECT_EQ(agree(), kOwnRelease) << "staged intents may be left";
  EXPECT_NE(held_.downgrade, 0U);

  members_[4].release = kOwnRelease;
  held_.release = kOldestServedRelease;
  EXPECT_EQ(agree(), kOldestServedRelease);
  EXPECT_EQ(format_of(encode_map(held_)), 5);
  members_[4].release = kOldestServedRelease;
  EXPECT_EQ(agree(), kOldestServedRelease);
  members_[4].release = kOwnRelease;
  EXPECT_EQ(agree(), kOwnRelease) << "the next upgrade needs no command";
  EXPECT_TRUE(held_.allows_staging());
}

TEST_F(MapUpgradeTest, OneNewMemberGivesEveryCpKeyspaceTransactions) {
  members_[2].release = members_[3].release = members_[4].release = kOldestServedRelease;
  held_ = *with_keyspace(held_, {.name = "cp", .kind = KeyspaceKind::cp});
  held_.keyspaces.back().old_transaction_flags = 0;
  EXPECT_FALSE(held_.may_have_intents());
  EXPECT_EQ(agree(), kOldestServedRelease);
  EXPECT_TRUE(held_.keyspaces.back().has_transactions());
}

}  // namespace
}  // namespace kv
