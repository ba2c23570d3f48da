#include "libkv/node/partitions/dead_tally.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

constexpr PartitionKey kPartition{1, 2};
constexpr WallTime kBegan{1000s};

Record record_of(WallTime at, bool tombstone, std::optional<WallTime> expiry = {}) {
  Record record;
  Sibling sibling;
  sibling.timestamp = at;
  sibling.tombstone = tombstone;
  sibling.expiry = expiry;
  record.siblings.push_back(sibling);
  return record;
}

TEST(DeadTallyTest, ADeleteCountsUntilAnotherValueTakesItsPlace) {
  DeadTally tally(kBegan);
  const Record value = record_of(kBegan + 1s, false);
  const Record gone = record_of(kBegan + 2s, true);
  tally.changed(kPartition, {}, value);
  EXPECT_EQ(tally.dead(kPartition, kBegan + 5s), 0u);
  tally.changed(kPartition, value, gone);
  EXPECT_EQ(tally.dead(kPartition, kBegan + 5s), 1u);
  EXPECT_EQ(tally.dead({1, 3}, kBegan + 5s), 0u);
  tally.changed(kPartition, gone, value);
  EXPECT_EQ(tally.dead(kPartition, kBegan + 6s), 0u);
}

TEST(DeadTallyTest, AValueCountsOnceItsTimeIsOver) {
  DeadTally tally(kBegan);
  for (int i = 0; i < 10; ++i)
    tally.changed(kPartition, {}, record_of(kBegan, false, kBegan + std::chrono::seconds(60 + i)));
  EXPECT_EQ(tally.dead(kPartition, kBegan + 59s), 0u);
  EXPECT_EQ(tally.dead(kPartition, kBegan + 80s), 10u);
  EXPECT_EQ(tally.dead(kPartition, kBegan + 70s), 10u) << "a clock that goes back forgets nothing";
}

TEST(DeadTallyTest, WhatWasNotCountedIsNotTakenAway) {
  DeadTally tally(kBegan);
  const Record earlier = record_of(kBegan - 100s, true);
  tally.changed(kPartition, earlier, {});
  const Record gone = record_of(kBegan + 1s, true);
  tally.changed(kPartition, {}, gone);
  EXPECT_EQ(tally.dead(kPartition, kBegan + 5s), 1u);
  tally.forget(kPartition);
  EXPECT_EQ(tally.dead(kPartition, kBegan + 5s), 0u);
}

}  // namespace
}  // namespace kv
