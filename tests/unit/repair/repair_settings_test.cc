#include <gtest/gtest.h>

#include "libkv/repair/repair_service.h"

namespace kv {
namespace {

TEST(RepairSettings, TheTimerSpeedupDividesIntervalsDownToAFloor) {
  const RepairSettings usual, fast = repair_settings(10);
  EXPECT_EQ(fast.purges.interval, usual.purges.interval / 10);
  EXPECT_EQ(fast.anti_entropy.interval, usual.anti_entropy.interval / 10);
  EXPECT_EQ(fast.moves.pause_min, usual.moves.pause_min / 10);
  EXPECT_EQ(fast.hints.interval, 100ms);
  EXPECT_EQ(repair_settings(1).hints.interval, usual.hints.interval);
}

TEST(RepairSettings, TheTimerSpeedupChangesNoTimeout) {
  const RepairSettings usual, fast = repair_settings(100);
  EXPECT_EQ(fast.moves.answer_timeout, usual.moves.answer_timeout);
  EXPECT_EQ(fast.moves.proposal_timeout, usual.moves.proposal_timeout);
  EXPECT_EQ(fast.purges.answer_timeout, usual.purges.answer_timeout);
  EXPECT_EQ(fast.purges.retry_interval, usual.purges.retry_interval) << "it bounds a wait, too";
  EXPECT_EQ(fast.purges.run_max, usual.purges.run_max);
}

}  // namespace
}  // namespace kv
