#include "libkv/client/transaction_chase.h"

#include <functional>

#include <gtest/gtest.h>

#include "tests/kit/drawn_thresholds.h"

namespace kv {
namespace {

/// Partition 0 is at members 1, 2 and 3, and partition 1 at members 2, 3 and 4.
class TransactionChaseTest : public ::testing::Test {
 protected:
  using Partitions = std::vector<PartitionId>;

  TransactionChaseTest() {
    news_.intents = {true, {1, 2, 3, 4}, {}, {}, {}};
    news_.intents.partitions = {{1, 2, {1, 2, 3}, {1, 2, 3}}, {1, 2, {2, 3, 4}, {2, 3, 4}}};
  }

  /// Answers all requests until the chase asks for a scan, ends, or the time has passed.
  void run_for(Duration time) {
    actions_.scan.reset();
    const Instant end = now_ + time;
    for (; now_ < end && !actions_.scan && !actions_.end; now_ += 1ms) {
      chase_.on_tick(now_, &actions_);
      if (actions_.requests.empty() || actions_.end) continue;
      const auto [number, request] = actions_.requests.front();
      actions_.requests.erase(actions_.requests.begin());
      chase_.on_reply(number, reply_to(request), now_, &actions_);
    }
  }
  void begin_scan() {
    news_.intents.reset = news_.intents.answered;
    run_for(1s);
    ASSERT_EQ(actions_.scan, Partitions{});
  }
  /// Returns "whole", "scan", or the reason of the end.
  std::string finish_scan() {
    run_for(500ms);
    chase_.on_scanned(now_, &actions_);
    run_for(1h);
    return actions_.scan ? "scan" : actions_.end.value().empty() ? "whole" : *actions_.end;
  }

  msg::ScanDone news_;        // The next poll's reply. Its resets are told only once.
  size_t pauses_needed_ = 1;  // The transactions stop when so many polls have asked for a pause.
  ChaseActions actions_;

 private:
  ClientReply reply_to(const ClientMessage& request) {
    const auto* poll = std::get_if<msg::ClientScan>(&request);
    if (poll == nullptr) return msg::GetDone();
    if (poll->intents == msg::IntentPoll::pause && --pauses_needed_ == 0) news_.watch.keys.clear();
    msg::ScanDone reply = news_;
    // The other members' answers find no room in a full reply.
    if (reply.watch.keys.size() >= thresholds.changes_reply_keys) reply.intents.answered.resize(1);
    news_.intents.reset.clear();
    return reply;
  }

  TransactionChase chase_{{"bank"}, 1};
  Instant now_{1h};
};

TEST_F(TransactionChaseTest, BusyKeysAreReadAgainInAPauseWhichIsThenEnded) {
  begin_scan();
  news_.watch.keys = {"a", "b"};
  EXPECT_EQ(finish_scan(), "whole");
  EXPECT_GE(actions_.records.size(), 2U);
  ASSERT_EQ(actions_.requests.size(), 1U);
  EXPECT_EQ(std::get<msg::ClientScan>(actions_.requests[0].second).intents,
            msg::IntentPoll::resume);
}

TEST_F(TransactionChaseTest, TransactionsThatFillEachReplyArePaused) {
  begin_scan();
  news_.watch.keys = {"a", "b"};
  pauses_needed_ = 3;
  Thresholds values = kDefaultThresholds;
  values.changes_reply_keys = 2;
  const ScopedThresholds lowered(values);
  EXPECT_EQ(finish_scan(), "whole");
}

TEST_F(TransactionChaseTest, ItGivesUpIfTransactionsNeverStop) {
  begin_scan();
  news_.watch.keys = {"a"};
  pauses_needed_ = SIZE_MAX;
  EXPECT_TRUE(finish_scan().starts_with("transactions kept changing"));
}

TEST_F(TransactionChaseTest, TheLossOfOneMemberCostsNoScan) {
  begin_scan();
  news_.intents.answered = {1, 3, 4};
  EXPECT_EQ(finish_scan(), "whole");
}

TEST_F(TransactionChaseTest, APartitionIsScannedAgainIfItsMajorityHasRestartedOrIsSilent) {
  begin_scan();
  news_.intents.reset = {2};
  news_.intents.answered = {1, 2, 3};
  EXPECT_EQ(finish_scan(), "scan");
  EXPECT_EQ(actions_.scan, Partitions{1});
  EXPECT_EQ(finish_scan(), "whole");
}

TEST_F(TransactionChaseTest, APartitionThatHasMovedIsScannedAgain) {
  begin_scan();
  ++news_.intents.partitions[0].version;
  EXPECT_EQ(finish_scan(), "scan");
  EXPECT_EQ(actions_.scan, Partitions{0});
}

TEST_F(TransactionChaseTest, AMovingSlotCountsOnlyWithBothOfItsMembers) {
  news_.intents.partitions[0].successors[0] = 5;
  news_.intents.answered = {1, 2, 4};
  begin_scan();
  EXPECT_TRUE(finish_scan().starts_with("too few members"));
}

}  // namespace
}  // namespace kv
