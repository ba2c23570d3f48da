#include "libkv/protocol/cluster_time.h"

#include <gtest/gtest.h>

#include "libkv/protocol/heartbeat_limits.h"
#include "tests/kit/gossip_maps.h"

namespace kv {
namespace {

using msg::TimeSource;

class ClusterTimeTest : public ::testing::Test {
 protected:
  ClusterTimeTest() { agreement_.on_map(make_map(5, 3), now_); }

  void pass(std::chrono::microseconds time) {
    now_ += time;
    right_ += time;
  }
  void hear(MemberNumber member, WallTime clock, WallTime cluster_time = {}) {
    agreement_.on_heartbeats({member, 1, {msg::HeartbeatRow{}}, clock, cluster_time}, now_);
  }
  WallTime agreed_with(WallTime own) {
    agreement_.agree(own, now_);
    return agreement_.time(now_);
  }
  /// After one interval, two peers report clocks that are `behind` this host's. Returns how far the
  /// agreed time is then behind it.
  std::chrono::microseconds lag_after_heartbeats(std::chrono::microseconds behind) {
    pass(std::chrono::duration_cast<std::chrono::microseconds>(limits::heartbeat_interval));
    for (const MemberNumber member : msg::Members{2, 3}) hear(member, right_ - behind);
    return right_ - agreed_with(right_);
  }
  msg::ViewTold told(TimeSource source, WallTime time = {}, Duration delay = {}) const {
    msg::ViewTold view;
    view.epoch = 1;
    view.time_source = source;
    view.cluster_time = time;
    view.watch_sent_at = (now_ - delay).time_since_epoch();
    return view;
  }

  Instant now_ = Instant() + 1h;
  WallTime right_ = WallTime() + 500'000h;
  ClockAgreement agreement_;
  AgreedTime daemon_;
};

TEST_F(ClusterTimeTest, OneWrongClockAmongThreeHasNoEffect) {
  hear(2, right_);
  hear(3, right_);
  EXPECT_EQ(agreed_with(right_ + 48h), right_);
  EXPECT_EQ(agreed_with(right_ - 48h), right_);
  hear(3, right_ + 48h);
  EXPECT_EQ(agreed_with(right_), right_);
}

TEST_F(ClusterTimeTest, WithTooFewClocksTheLastAgreedTimeRunsOn) {
  hear(2, right_);
  ASSERT_EQ(agreed_with(right_), right_);
  pass(1min);
  EXPECT_EQ(agreed_with(right_ + 48h), right_);
  hear(2, right_);
  EXPECT_EQ(agreed_with(right_ + 48h), right_);
}

TEST_F(ClusterTimeTest, AMemberThatStartsWithAWrongClockAdoptsTheTimeOfItsOnlyPeer) {
  hear(2, right_, right_);
  EXPECT_EQ(agreed_with(right_ + 48h), right_);
}

TEST_F(ClusterTimeTest, ADelayedHeartbeatDoesNotSetTheTimeBack) {
  for (const auto delay : {0s, 3s})
    for (const MemberNumber member : msg::Members{2, 3}) hear(member, right_ - delay);
  EXPECT_EQ(agreed_with(right_ - 48h), right_);
}

TEST_F(ClusterTimeTest, DelaysThatLastUnderFiveSecondsDoNotSetTheTimeBack) {
  ASSERT_EQ(lag_after_heartbeats(0ms), 0ms);
  for (int stall = 0; stall < 3; ++stall) {
    // The delay grows in steps that are each within the tolerance.
    for (auto delay = 200ms; delay <= 4s; delay += 200ms)
      ASSERT_LE(lag_after_heartbeats(delay), limits::clock_tolerance);
    ASSERT_EQ(lag_after_heartbeats(0ms), 0ms);
  }
}

TEST_F(ClusterTimeTest, DelaysDoNotSetTheTimeBackOnAHostWhoseClockIsBehind) {
  for (int i = 0; i < 16; ++i) {
    pass(200ms);
    for (const MemberNumber member : msg::Members{2, 3}) hear(member, right_ - (i == 0 ? 0s : 2s));
    ASSERT_EQ(agreed_with(right_ - 10s), right_);
  }
}

TEST_F(ClusterTimeTest, ADelayThatGrowsInSmallStepsDoesNotSetTheTimeBackOnAHostWithAWrongClock) {
  for (const auto error : {-10'000ms, -400ms, 3'600'000ms}) {
    for (auto delay = 0ms; delay <= 4s; delay += 200ms) {
      pass(200ms);
      for (const MemberNumber member : msg::Members{2, 3}) hear(member, right_ - delay);
      ASSERT_EQ(agreed_with(right_ + error), right_) << error.count() << " " << delay.count();
    }
  }
}

TEST_F(ClusterTimeTest, HeartbeatsThatWaitedDuringAPauseDoNotSetTheTimeBack) {
  ASSERT_EQ(lag_after_heartbeats(0ms), 0ms);
  for (int pause = 0; pause < 2; ++pause) {
    pass(1h);
    ASSERT_EQ(agreed_with(right_), right_);
    EXPECT_EQ(lag_after_heartbeats(1h), 0ms);
  }
}

TEST_F(ClusterTimeTest, AMemberThatStartsDoesNotTakeItsTimeFromDelayedHeartbeats) {
  lag_after_heartbeats(600ms);
  EXPECT_EQ(agreement_.source(now_), TimeSource::pending);
  EXPECT_EQ(lag_after_heartbeats(0ms), 0ms);
}

TEST_F(ClusterTimeTest, AMemberThatStartsSlightlyAheadIsOutvotedAfterHalfASecond) {
  for (int i = 0; i < 2; ++i) lag_after_heartbeats(2s);
  EXPECT_EQ(lag_after_heartbeats(2s), 2s);
}

TEST_F(ClusterTimeTest, TheTimeFollowsClocksThatStayBehind) {
  ASSERT_EQ(lag_after_heartbeats(0ms), 0ms);
  for (const Instant end = now_ + 6s; now_ < end;) lag_after_heartbeats(2s);
  EXPECT_EQ(lag_after_heartbeats(2s), 2s);
}

TEST_F(ClusterTimeTest, AnAbsurdReadingIsIgnored) {
  hear(2, WallTime::max());
  hear(3, WallTime::min());
  EXPECT_EQ(agreed_with(right_), WallTime());
}

TEST_F(ClusterTimeTest, TheWaitForOtherClocksEnds) {
  EXPECT_EQ(agreement_.source(now_), TimeSource::pending);
  EXPECT_EQ(agreement_.source(now_ + limits::cluster_time_wait_max), TimeSource::disputed);
  daemon_.on_view_told(told(TimeSource::pending), right_, now_);
  EXPECT_TRUE(daemon_.is_pending(now_));
  EXPECT_FALSE(daemon_.is_pending(now_ + limits::cluster_time_wait_max));
}

TEST_F(ClusterTimeTest, ADaemonKeepsTheTimeWhenItsClockJumpsAndItsGossipRestarts) {
  daemon_.on_view_told(told(TimeSource::agreed, right_), right_, now_);
  pass(1min);
  daemon_.on_view_told(told(TimeSource::pending), right_ + 48h, now_);
  EXPECT_FALSE(daemon_.is_pending(now_));
  EXPECT_EQ(daemon_.time(right_ + 48h, now_), right_);
}

TEST_F(ClusterTimeTest, ADaemonUsesItsOwnClockWhileThatIsClose) {
  daemon_.on_view_told(told(TimeSource::agreed, right_), right_ + 10ms, now_);
  EXPECT_EQ(daemon_.time(right_ + 10ms, now_), right_ + 10ms);
}

TEST_F(ClusterTimeTest, AViewThatWaitedInAQueueDoesNotSetADaemonBack) {
  daemon_.on_view_told(told(TimeSource::agreed, right_ - 30s, 30s), right_, now_);
  EXPECT_EQ(daemon_.time(right_, now_), right_);
}

TEST_F(ClusterTimeTest, TwoClocksThatDisagreeAreDisputedUntilAThirdIsHeard) {
  pass(1min);
  hear(2, right_);
  agreed_with(right_ + 2h);
  EXPECT_EQ(agreement_.source(now_), TimeSource::disputed);
  hear(3, right_);
  EXPECT_EQ(agreed_with(right_ + 2h), right_);
}

TEST_F(ClusterTimeTest, CorrectingTheClockEndsADispute) {
  hear(2, right_);
  ASSERT_EQ(agreed_with(right_ + 2h), WallTime());
  EXPECT_EQ(agreed_with(right_), right_);
}

TEST_F(ClusterTimeTest, TwoMembersThatAreNotDeadHaveNoDispute) {
  ClusterMap map = make_map(3, 3);
  map.members[2].state = MemberState::dead;
  for (const ClusterMap& small : {make_map(2, 1), map}) {
    agreement_.on_map(small, now_);
    daemon_.on_map(small);
    pass(1min);
    hear(2, right_);
    agreed_with(right_ + 2h);
    EXPECT_EQ(agreement_.source(now_), TimeSource::unknown);
    EXPECT_FALSE(daemon_.is_disputed());
  }
}

TEST_F(ClusterTimeTest, ADaemonHasNoTimeUntilItsGossipReportsOne) {
  daemon_.on_map(make_map(3, 3));
  EXPECT_TRUE(daemon_.is_disputed());
  for (const TimeSource source : {TimeSource::pending, TimeSource::disputed}) {
    daemon_.on_view_told(told(source), right_, now_);
    EXPECT_TRUE(daemon_.is_disputed());
  }
  daemon_.on_view_told(told(TimeSource::agreed, right_), right_, now_);
  EXPECT_FALSE(daemon_.is_disputed());
  daemon_.on_view_told(told(TimeSource::disputed), right_, now_);
  EXPECT_FALSE(daemon_.is_disputed()) << "it keeps its offset when kv-gossip restarts";
}

TEST_F(ClusterTimeTest, AGossipWithoutAMapDoesNotMakeADaemonTrustItsClock) {
  daemon_.on_map(make_map(3, 3));
  daemon_.on_view_told(msg::ViewTold(), right_ + 2h, now_);
  EXPECT_TRUE(daemon_.is_disputed());
  daemon_.on_view_told(told(TimeSource::agreed, right_), right_ + 2h, now_);
  daemon_.on_view_told(msg::ViewTold(), right_ + 2h, now_);
  EXPECT_EQ(daemon_.time(right_ + 2h, now_), right_);
}

}  // namespace
}  // namespace kv
