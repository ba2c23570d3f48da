#include "libkv/command/admin/scale_policy.h"

#include <gtest/gtest.h>

#include "tests/kit/map_of_hosts.h"

namespace kv {
namespace {

using What = ScaleDecision::What;

// A load that is served by what the policy decides, looked at every ten seconds.
class ScalePolicyTest : public ::testing::Test {
 protected:
  /// What was decided in so much time, but for staying.
  std::string run(double rate, Duration time) {
    std::string decisions;
    for (Duration passed{}; passed < time; passed += 10s) {
      now_ += 10s;
      const double shared = static_cast<double>(active_);
      const ScaleDecision decision =
          policy_.decide({now_, rate, active_, standby_, latency_ / shared, disk_ / shared, moves_,
                          away_, is_untold_});
      if (decision.what == What::stay) continue;
      const bool grows = decision.what == What::grow;
      decisions += grows ? '+' : '-';
      active_ += grows ? 1 : static_cast<uint64_t>(-1);
      standby_ -= grows ? 1 : static_cast<uint64_t>(-1);
    }
    return decisions;
  }

  ScaleSettings settings() const {
    ScaleSettings settings;
    settings.limits = {100, 10, 80};
    return settings;
  }
  ScalePolicy policy_{settings()};
  Instant now_{1000s};
  uint64_t active_ = 3, standby_ = 3;
  bool moves_ = false;
  uint64_t away_ = 0;
  bool is_untold_ = false;
  double latency_ = 0, disk_ = 0;  ///< Of one member that had all.
};

TEST_F(ScalePolicyTest, GrowsUntilEachMemberIsBelowTheTarget) {
  EXPECT_EQ(run(290, 10min), "");
  EXPECT_EQ(run(550, 20min), "+++");
  EXPECT_EQ(active_, 6u);
}

TEST_F(ScalePolicyTest, ShrinksToTheLeastAndNotBelow) {
  active_ = 6;
  EXPECT_EQ(run(0, 20min), "---");
  EXPECT_EQ(run(0, 20min), "");
}

TEST_F(ScalePolicyTest, SlowAnswersAndFullDisksAskForMembersToo) {
  latency_ = 35;
  EXPECT_EQ(run(10, 10min), "+");
  disk_ = 80 * 5.5;
  EXPECT_EQ(run(10, 20min), "++");
  latency_ = 0;
  EXPECT_EQ(run(10, 20min), "") << "the disks are too full for fewer members";
  disk_ = 0;
  is_untold_ = true;
  EXPECT_EQ(run(10, 20min), "") << "a disk may be full";
  is_untold_ = false;
  EXPECT_EQ(run(10, 20min), "---");
}

// What it holds may move for ever, and the others have its load.
TEST_F(ScalePolicyTest, WhileAMemberIsAwayOthersMayJoinAndNoneLeaves) {
  active_ = 4;
  moves_ = true;
  away_ = 1;
  EXPECT_EQ(run(0, 20min), "");
  EXPECT_EQ(run(350, 10min), "+");
}

TEST_F(ScalePolicyTest, NothingFlapsAtAnyLoad) {
  for (int rate = 0; rate < 700; rate += 10) {
    run(rate, 20min);
    EXPECT_EQ(run(rate, 60min), "") << rate << " requests/s by " << active_;
  }
}

TEST_F(ScalePolicyTest, APeakShorterThanTheWindowDoesNotCount) {
  run(200, 5min);
  EXPECT_EQ(run(900, 50s), "");
  EXPECT_EQ(run(200, 5min), "");
}

TEST_F(ScalePolicyTest, WaitsWhilePartitionsMove) {
  moves_ = true;
  EXPECT_EQ(run(900, 10min), "");
  moves_ = false;
  EXPECT_EQ(run(900, 10s), "+");
  EXPECT_EQ(run(900, 110s), "");
}

TEST_F(ScalePolicyTest, NoMemberLeavesWithinAWindowOfADoubtfulSample) {
  for (ScaleSample doubtful :
       {ScaleSample{.away = 1}, ScaleSample{.busy_rate = 0.1},
        ScaleSample{.rate = 10, .failure_rate = 1}, ScaleSample{.sparse_latency = 11},
        ScaleSample{.is_incomplete = true}}) {
    ASSERT_EQ(run(0, 10min), "");
    doubtful.at = now_ += 10s;
    doubtful.active = active_ = 4;
    EXPECT_EQ(policy_.decide(doubtful).what, What::stay);
    EXPECT_EQ(run(0, 60s), "");
    EXPECT_EQ(run(0, 10s), "-");
  }
}

TEST_F(ScalePolicyTest, LastingRefusalsExceedTheLatencyLimit) {
  const auto decide = [&](double busy_rate) {
    return policy_.decide({.at = now_ += 60s, .rate = 100, .active = 3, .busy_rate = busy_rate})
        .what;
  };
  EXPECT_EQ(decide(0.5), What::stay);
  EXPECT_EQ(decide(2), What::stay);
  EXPECT_EQ(decide(2), What::grow);
}

class LeastUsefulTest : public ScalePolicyTest {
 protected:
  void see(const std::vector<MemberLoad>& members) {
    now_ += 10s;
    policy_.decide({.at = now_, .active = members.size(), .members = members});
  }
  ScaleLeaver leaver(MemberNumber needed = 0) const {
    return policy_.least_useful([needed](MemberNumber member) { return member != needed; })
        .value_or(ScaleLeaver());
  }
};

TEST_F(LeastUsefulTest, TheLowestRateGoes) {
  see({{1, 50}, {2, 30}, {3, 40}, {4, 60}});
  EXPECT_EQ(leaver().member, 2);
  EXPECT_EQ(leaver().reason,
            "it serves 30 operations/s, about the least of the members that can go");
  EXPECT_EQ(leaver(2).member, 3);
  EXPECT_FALSE(policy_.least_useful([](MemberNumber) { return false; }));
}

TEST_F(LeastUsefulTest, TheWholeWindowCounts) {
  for (int i = 0; i < 5; ++i) see({{1, 10}, {2, 50}});
  see({{1, 10}, {2, 0}});
  EXPECT_EQ(leaver().member, 1);
}

TEST_F(LeastUsefulTest, FormerStandbysGoFirst) {
  policy_.note_joined(2);
  policy_.note_joined(3);
  see({{1, 10}, {2, 50}, {3, 60}});
  EXPECT_EQ(leaver().member, 2);
  EXPECT_NE(leaver().reason.find("former standbys"), std::string::npos);
}

TEST_F(LeastUsefulTest, InAnIdleClusterTheLastMemberGoes) {
  see({{1, 0}, {2, 0.1}, {3, 0.2}});
  EXPECT_EQ(leaver().member, 3);
}

TEST_F(LeastUsefulTest, UnderEvenLoadTheLastMemberGoes) {
  see({{1, 980}, {2, 1010}, {3, 1030}, {4, 1500}});
  EXPECT_EQ(leaver().member, 3);
  EXPECT_EQ(leaver(3).member, 2);
}

TEST(CanStandBy, CopiesKeepTheirHostsRacksAndDataCentres) {
  ClusterMap map = testing::map_of_hosts({"h1", "h2", "h3", "h4", "h5"});
  map.members[3].labels.rack = "r2";
  map.members[4].labels.dc = "dc2";
  EXPECT_TRUE(can_stand_by(map, 1));
  EXPECT_FALSE(can_stand_by(map, 4));
  EXPECT_FALSE(can_stand_by(map, 5));
  EXPECT_FALSE(can_stand_by(testing::map_of_hosts({"h1", "h2", "h3"}), 3));
}

}  // namespace
}  // namespace kv
