#include "libkv/coordinator/cp/transaction_pauses.h"

#include <gtest/gtest.h>

#include "libkv/coordinator/transactions.h"

namespace kv {
namespace {

TEST(TransactionPauses, AClientThatKeepsAskingGetsATenthOfTheTime) {
  for (const bool is_passed_on : {false, true}) {
    TransactionPauses pauses;
    Duration paused{};
    for (Instant now{1h}; now < Instant{1h + 100s}; now += 1ms) {
      pauses.begin(1, now, is_passed_on);
      paused += pauses.end_of(1) > now ? 1ms : 0ms;
    }
    EXPECT_GE(paused, 9s);
    EXPECT_LE(paused, 11s);
    EXPECT_EQ(pauses.end_of(2), Instant::min());
  }
}

TEST(TransactionPauses, OnlyAPauseThatEndsEarlyMayBeFollowedAtOnce) {
  TransactionPauses pauses;
  const Instant start{1h};
  EXPECT_TRUE(pauses.begin(1, start, false));
  EXPECT_TRUE(pauses.resume(1, start + 20ms));
  EXPECT_TRUE(pauses.begin(1, start + 20ms, false));
  EXPECT_FALSE(pauses.begin(1, start + 520ms, false));
}

class PausedTransactionsTest : public ::testing::Test {
 protected:
  PausedTransactionsTest() {
    keyspace_.id = 1;
    EXPECT_TRUE(transactions_.pause({1, false}, at_.now, false));
  }
  /// Returns how long it takes until the transaction sends its first step.
  Duration delay_of(msg::TxnAction action, Duration time, std::optional<Duration> resume = {}) {
    const Instant began = at_.now;
    msg::ClientTxn txn;
    txn.time_left = time;
    txn.put = {1, 1};
    txn.is_batch = is_batch_;
    txn.keys = {{SharedBytes::copy_of("a"), action}, {SharedBytes::copy_of("b"), action}};
    transactions_.begin(PeerId{1}, txn, keyspace_, true, at_);
    while (!transactions_.has_output()) {
      at_.now += 1ms;
      if (at_.now - began == resume) transactions_.pause({1, true}, at_.now, true);
      transactions_.on_tick(at_);
    }
    EXPECT_TRUE(transactions_.take_output().replies.empty());
    return at_.now - began;
  }

  bool is_batch_ = false;

 private:
  Keyspace keyspace_;
  Moment at_{Instant{1h}, WallTime()};
  Transactions transactions_{1, 1s, 1024};
};

TEST_F(PausedTransactionsTest, AWriteGoesOnByItselfAfterHalfASecond) {
  EXPECT_EQ(delay_of(msg::TxnAction::put, 5s), 500ms);
}

TEST_F(PausedTransactionsTest, AWriteGoesOnWhenThePauseIsEnded) {
  EXPECT_EQ(delay_of(msg::TxnAction::put, 5s, 30ms), 30ms);
}

TEST_F(PausedTransactionsTest, AWriteKeepsTwoThirdsOfItsTime) {
  const Duration delay = delay_of(msg::TxnAction::put, 600ms);
  EXPECT_GT(delay, 50ms);
  EXPECT_LE(delay, 200ms);
}

TEST_F(PausedTransactionsTest, ABatchDoesNotWait) {
  is_batch_ = true;
  EXPECT_EQ(delay_of(msg::TxnAction::put, 5s), 0ms);
}

TEST_F(PausedTransactionsTest, ASnapshotDoesNotWait) {
  EXPECT_EQ(delay_of(msg::TxnAction::read, 5s), 0ms);
}

}  // namespace
}  // namespace kv
