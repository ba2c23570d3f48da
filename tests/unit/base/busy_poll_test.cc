#include "libkv/base/busy_poll.h"

#include <gtest/gtest.h>

#include "tests/kit/hand_clock.h"

namespace kv {
namespace {

class BusyPollTest : public ::testing::Test {
 protected:
  /// Waits `count` times for an event that takes `delay`. Returns how many waits polled.
  int wait(int count, Duration delay, Duration limit = 1s) {
    int polled = 0;
    for (int i = 0; i < count; ++i) {
      const Instant begun = clock.time;
      const bool came = poll.await(clock, limit, [&] {
        clock.time += BusyPoll::kShort.time_max / 2;
        return clock.time >= begun + delay;
      });
      EXPECT_EQ(came, clock.time >= begun + delay);
      EXPECT_LE(clock.time - begun, BusyPoll::kShort.time_max);
      polled += clock.time > begun ? 1 : 0;
    }
    return polled;
  }
  HandClock clock;
  BusyPoll poll;
};

TEST_F(BusyPollTest, PollsWhileEventsComeSoon) {
  EXPECT_EQ(wait(50, BusyPoll::kShort.time_max), 50);
}

TEST_F(BusyPollTest, HardlyPollsUnderLittleLoadAndRecovers) {
  EXPECT_LT(wait(10'000, 1ms), 25);
  EXPECT_GT(wait(BusyPoll::kPauseMax + 1, 1us), 0);
  EXPECT_EQ(wait(10, BusyPoll::kShort.time_max), 10);
}

TEST_F(BusyPollTest, OnlyALongPollSeesALaterEvent) {
  const auto comes = [this](const BusyPoll::Manner& manner) {
    const Instant due = clock.time + 150us;
    return BusyPoll().await(
        clock, 1s, [&] { return (clock.time += 10us) >= due; }, manner);
  };
  EXPECT_FALSE(comes(BusyPoll::kShort));
  EXPECT_TRUE(comes(BusyPoll::kLong));
}

TEST_F(BusyPollTest, AYieldThatEndsLateStopsPollingForAWhile) {
  EXPECT_FALSE(poll.await(clock, 1s, [this] {
    clock.time += 1ms;
    return false;
  }));
  EXPECT_EQ(wait(500, 1us), 0);
  EXPECT_GT(wait(BusyPoll::kPauseMax, 1us), 0);
}

TEST_F(BusyPollTest, NeverPollsPastTheCallersLimit) {
  EXPECT_EQ(wait(5, 1us, BusyPoll::kShort.time_max / 2), 0);
}

}  // namespace
}  // namespace kv
