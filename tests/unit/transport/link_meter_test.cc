#include "libkv/transport/link_meter.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

class LinkMeterTest : public ::testing::Test {
 protected:
  LinkMeterTest() {
    sample_.round_trip = sample_.round_trip_min = 300ms;
    meter_.add(sample_, now_);
  }
  /// One interval, in which so many bytes come and so many are acknowledged.
  void pass(uint64_t received, uint64_t acknowledged) {
    sample_.received += received;
    sample_.acknowledged += acknowledged;
    now_ += LinkMeter::kInterval;
    meter_.add(sample_, now_);
  }
  bool is_busy() const { return meter_.state().busy_until > now_; }

  Instant now_{100s};
  TcpSample sample_;
  LinkMeter meter_;
};

TEST_F(LinkMeterTest, AFrameThatComesSlowlyKeepsItBusyUntilTheBytesStop) {
  pass(25'000, 0);
  for (int i = 0; i < 600; ++i) {
    pass(25'000, 0);
    ASSERT_TRUE(is_busy());
  }
  EXPECT_NEAR(static_cast<double>(meter_.state().bytes_per_second), 250'000, 100);
  for (int i = 0; i < 30; ++i) pass(0, 0);
  EXPECT_FALSE(is_busy());
  EXPECT_NE(meter_.state().bytes_per_second, 0U);
  for (int i = 0; i < 300; ++i) pass(0, 0);
  EXPECT_EQ(meter_.state().bytes_per_second, 0U) << "the link may be faster by now";
}

TEST_F(LinkMeterTest, ManyQuickFramesDoNotMakeItBusy) {
  sample_.unacknowledged = sample_.unsent = 1'000'000;
  for (int i = 0; i < 50; ++i) {
    meter_.on_frame();
    pass(10'000'000, 10'000'000);
    ASSERT_FALSE(is_busy());
  }
}

TEST_F(LinkMeterTest, AnswersThatArriveJustBeforeASampleDoNotMakeItBusy) {
  for (int i = 0; i < 50; ++i) {
    pass(5000, 1000);
    ASSERT_FALSE(is_busy());
    meter_.on_frame();
    pass(0, 0);
  }
}

TEST_F(LinkMeterTest, AFrameThatLeavesSlowlyKeepsItBusy) {
  sample_.unacknowledged = sample_.unsent = 200'000;
  pass(0, 25'000);
  pass(0, 25'000);
  EXPECT_TRUE(is_busy());
}

TEST_F(LinkMeterTest, SoDoesOneThatWaitsInTheQueueOfARouter) {
  for (sample_.unacknowledged = 60'000; sample_.unacknowledged > 0; sample_.unacknowledged -= 1000)
    pass(0, 1000);
  EXPECT_TRUE(is_busy());
}

TEST_F(LinkMeterTest, SoDoesALongQueueOfSmallFramesWhoseAnswersKeepComing) {
  sample_.unacknowledged = sample_.unsent = 100'000;
  for (int i = 0; i < 15; ++i) {
    meter_.on_frame();
    pass(100, 3000);
  }
  EXPECT_TRUE(is_busy());
}

TEST_F(LinkMeterTest, SoDoSegmentsThatArriveBehindALostOne) {
  ++sample_.segments;
  pass(0, 0);
  EXPECT_TRUE(is_busy());
}

TEST_F(LinkMeterTest, ABacklogMakesItBusyOnlyOnceThePeerReadsIt) {
  sample_.window = 200'000;
  pass(1, 0);
  sample_.unacknowledged = sample_.unsent = 10'000;
  for (int i = 0; i < 20; ++i) {
    sample_.window -= 9000;
    pass(0, 10'000);
    ASSERT_FALSE(is_busy());
  }
  pass(0, 10'000);
  EXPECT_TRUE(is_busy());
}

TEST_F(LinkMeterTest, AFrozenPeerDoesNotMakeItBusy) {
  // Its kernel acknowledges the requests of the last round trip, and then its buffer is full.
  sample_.unacknowledged = 30'000;
  for (int i = 0; i < 50; ++i) {
    pass(0, 10'000);
    ASSERT_FALSE(is_busy());
  }
  sample_.unacknowledged = sample_.unsent = 1'000'000;
  for (int i = 0; i < 50; ++i) {
    pass(0, 0);
    ASSERT_TRUE(i < 10 || !is_busy()) << "a frame that has just begun has two round trips";
  }
}

TEST_F(LinkMeterTest, NeitherPingsNorSamplesThatAreFarApartCount) {
  pass(50, 50);
  EXPECT_FALSE(is_busy());
  now_ += 10s;
  pass(1'000'000, 0);
  EXPECT_FALSE(is_busy());
}

}  // namespace
}  // namespace kv
