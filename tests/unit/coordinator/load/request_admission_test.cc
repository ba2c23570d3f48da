#include "libkv/coordinator/load/request_admission.h"

#include <deque>

#include <gtest/gtest.h>

namespace kv {
namespace {

/// The replicas serve one request every 10 ms.
class RequestAdmissionTest : public ::testing::Test {
 protected:
  static constexpr PeerId kSender{1}, kReplica{9};

  template <typename Request>
  void send(size_t count, Duration until = {}, Duration queued = {}) {
    for (size_t i = 0; i < count; ++i) {
      Request request;
      request.id = ++last_id_;
      request.time_left = 1200ms;
      request.takes_word = true;
      request.until = until;
      request.queued = queued;
      if (admission_.admit({kSender}, 1, request, now_)) running_.push_back(last_id_);
    }
  }
  void pass(Duration time, bool serves = true) {
    for (const Instant end = now_ + time; now_ < end; now_ += 10ms) {
      if (serves && !running_.empty()) {
        msg::PutDone done;
        done.id = running_.front();
        running_.pop_front();
        EXPECT_FALSE(admission_.discards_frame(kReplica, now_));
        admission_.on_reply(kSender, done, now_);
      }
      while (const auto turn = admission_.next(now_))
        std::visit([this](const auto& each) { take(each); }, turn->message);
    }
  }
  /// Runs a turn of 10 ms that brings so many frames, each with one get. Returns the number of
  /// requests that it has started, and serves them all.
  size_t turn(size_t frames, Duration until = {}) {
    for (size_t i = 0; i < frames; ++i) {
      EXPECT_FALSE(admission_.discards_frame(kSender, now_));
      send<msg::ClientGet>(1, until);
    }
    admission_.end_of_input(now_);
    size_t started = 0;
    for (pass(10ms, false); !running_.empty(); ++started) {
      msg::GetDone done;
      done.id = running_.front();
      running_.pop_front();
      admission_.on_reply(kSender, done, now_);
      while (const auto next = admission_.next(now_))
        std::visit([this](const auto& each) { take(each); }, next->message);
    }
    return started;
  }
  void take(const ClientMessage& request) {
    running_.push_back(std::visit([](const auto& each) { return each.id; }, request));
  }
  void take(const ClientReply& /*refusal*/) { ++refused_; }
  void take(const msg::Underway& underway) { waits_until_ = now_ + underway.time; }

  TrafficStats traffic_{1, [](const auto&, Duration) { return MemberNumber{0}; }};
  RequestAdmission admission_{{{.cost_max = 0}, SIZE_MAX}, traffic_};
  std::deque<msg::RequestId> running_;
  msg::RequestId last_id_ = 0;
  Instant now_{1s}, waits_until_{};
  size_t refused_ = 0;
};

TEST_F(RequestAdmissionTest, ARefusalForOverloadComesNearTheEndOfItsTry) {
  send<msg::ClientPut>(1000);
  pass(890ms);
  EXPECT_EQ(refused_, 0U);
  pass(20ms);
  EXPECT_GT(refused_, 800U);
  EXPECT_EQ(waits_until_, Instant());
}

TEST_F(RequestAdmissionTest, AReadWithoutADeadlineIsToldToWaitButNotBeyondItsTimeout) {
  const Instant timeout = now_ + 1200ms;
  send<msg::ClientGet>(1000);
  pass(1100ms);
  EXPECT_EQ(waits_until_, timeout);
  EXPECT_EQ(refused_, 0U);
  pass(100ms);
  EXPECT_EQ(admission_.waiting(), 0U);
}

TEST_F(RequestAdmissionTest, AStandingBacklogWithoutDeadlinesIsReadBeforeMoreRequestsStart) {
  for (int i = 0; i < 25; ++i) ASSERT_EQ(turn(32), 32U);
  EXPECT_EQ(turn(32), 0U);
  EXPECT_LE(admission_.next_wake(), now_);
  EXPECT_EQ(turn(5), 37U);
  EXPECT_EQ(turn(32), 32U);
}

TEST_F(RequestAdmissionTest, ABacklogThatNeverEndsHoldsRequestsForATenthOfASecond) {
  for (int i = 0; i < 25; ++i) turn(32);
  for (int i = 0; i < 10; ++i) ASSERT_EQ(turn(32), 0U);
  EXPECT_EQ(turn(32), 11U * 32);
}

TEST_F(RequestAdmissionTest, ARequestThatShowsAWindowStartsWhileTheBacklogIsRead) {
  for (int i = 0; i < 25; ++i) turn(32);
  ASSERT_FALSE(admission_.discards_frame(kSender, now_));
  send<msg::ClientPut>(1, 1h, 1ms);
  EXPECT_EQ(running_.size(), 1U);
  send<msg::ClientPut>(1, 1h);
  EXPECT_EQ(running_.size(), 1U);
}

TEST_F(RequestAdmissionTest, ReadsWithDeadlinesMakeNoBacklog) {
  for (int i = 0; i < 50; ++i) ASSERT_EQ(turn(32, 1h), 32U);
}

TEST_F(RequestAdmissionTest, AReadWithADeadlineIsRefusedWithinItsTry) {
  send<msg::ClientGet>(1000, 1h);
  pass(400ms);
  EXPECT_EQ(waits_until_, Instant());
  EXPECT_EQ(admission_.waiting(), 0U);
}

TEST_F(RequestAdmissionTest, ALightClientWithAShortTimeoutGetsItsTurn) {
  send<msg::ClientPut>(1000);
  pass(400ms);
  msg::ClientGet get;
  get.id = 5000;
  get.time_left = 600ms;
  ASSERT_FALSE(admission_.admit({PeerId{2}}, 1, get, now_));
  pass(50ms);
  EXPECT_EQ(std::ranges::count(running_, 5000U), 1);
}

TEST_F(RequestAdmissionTest, OnlyTheFramesOfAFloodAreDiscardedAndOnlyWhileItLasts) {
  send<msg::ClientPut>(1000);
  EXPECT_FALSE(admission_.discards_frame(kSender, now_)) << "a burst may wait";
  pass(700ms);
  send<msg::ClientPut>(50);
  EXPECT_TRUE(admission_.discards_frame(kSender, now_));
  EXPECT_FALSE(admission_.discards_frame(PeerId{2}, now_));
  pass(1100ms);
  send<msg::ClientPut>(1000);
  EXPECT_FALSE(admission_.discards_frame(kSender, now_));
}

TEST_F(RequestAdmissionTest, AClientWithAWindowIsRefusedInsteadOfDiscarded) {
  send<msg::ClientPut>(1000, 1h, 1ms);
  pass(700ms);
  send<msg::ClientPut>(50, 1h, 1ms);
  EXPECT_FALSE(admission_.discards_frame(kSender, now_));
}

// The puts of 0.4.0 name a deadline.
TEST_F(RequestAdmissionTest, ADeadlineInAPutDoesNotShowAWindow) {
  send<msg::ClientPut>(1000, 1h);
  pass(700ms);
  send<msg::ClientPut>(50, 1h);
  EXPECT_TRUE(admission_.discards_frame(kSender, now_));
}

TEST_F(RequestAdmissionTest, RequestsForSilentReplicasAreRefusedEarlyAndAreNoFlood) {
  send<msg::ClientPut>(1000);
  pass(700ms, false);
  EXPECT_GT(refused_, 900U);
  send<msg::ClientPut>(1000);
  EXPECT_FALSE(admission_.discards_frame(kSender, now_));
}

}  // namespace
}  // namespace kv
