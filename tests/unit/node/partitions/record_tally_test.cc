#include "libkv/node/partitions/record_tally.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

constexpr PartitionKey kPartition{1, 2};
constexpr WallTime kBegan{1000s};
constexpr KeyspaceId kFirst = 7, kSecond = 8;

TalliedRecord record_of(WallTime at, bool tombstone, std::optional<WallTime> expiry = {},
                        size_t bytes = 100) {
  Record record;
  Sibling sibling;
  sibling.timestamp = at;
  sibling.tombstone = tombstone;
  sibling.expiry = expiry;
  record.siblings.push_back(sibling);
  return {record, bytes};
}

RecordAmount dead_in(const RecordTally& tally, WallTime then, KeyspaceId keyspace = kFirst) {
  const RecordTally::Keyspaces& all = tally.of(kPartition);
  return all.contains(keyspace) ? all.at(keyspace).dead_by(then) : RecordAmount();
}

TEST(RecordTallyTest, ADeleteCountsUntilAnotherValueTakesItsPlace) {
  RecordTally tally(kBegan);
  const TalliedRecord value = record_of(kBegan + 1s, false);
  const TalliedRecord gone = record_of(kBegan + 2s, true, {}, 30);
  tally.changed(kPartition, kFirst, {}, value);
  EXPECT_EQ(dead_in(tally, kBegan + 5s).records, 0);
  tally.changed(kPartition, kFirst, value, gone);
  EXPECT_EQ(dead_in(tally, kBegan + 5s), (RecordAmount{1, 30, 0, 30}));
  EXPECT_EQ(tally.bytes_of(kFirst), 30U);
  EXPECT_TRUE(tally.of({1, 3}).empty());
  tally.changed(kPartition, kFirst, gone, value);
  EXPECT_EQ(dead_in(tally, kBegan + 6s).records, 0);
  EXPECT_EQ(tally.growth(), 100);
}

TEST(RecordTallyTest, TombstonesCountAgainstALimitOnlyIfTheyOutweighTheValues) {
  RecordTally tally(kBegan);
  const TalliedRecord gone = record_of(kBegan + 2s, true, {}, 60);
  tally.changed(kPartition, kFirst, {}, record_of(kBegan + 1s, false));
  tally.changed(kPartition, kFirst, {}, gone);
  EXPECT_EQ(tally.limited_bytes_of(kFirst), 100U);
  tally.changed(kPartition, kFirst, {}, gone);
  EXPECT_EQ(tally.limited_bytes_of(kFirst), 110U);
}

TEST(RecordTallyTest, AValueCountsOnceItsTimeIsOver) {
  RecordTally tally(kBegan);
  for (int i = 0; i < 10; ++i)
    tally.changed(kPartition, kFirst, {}, record_of(kBegan, false, kBegan + 60s + i * 1s));
  EXPECT_EQ(dead_in(tally, kBegan + 59s).records, 0);
  EXPECT_EQ(dead_in(tally, kBegan + 80s).bytes, 1000);
  tally.settle(kBegan + 80s);
  EXPECT_EQ(dead_in(tally, kBegan + 70s).records, 10) << "a clock that goes back forgets nothing";
}

TEST(RecordTallyTest, ARecordThatWasNotCountedIsNotSubtracted) {
  RecordTally tally(kBegan);
  tally.changed(kPartition, kFirst, record_of(kBegan - 100s, true), {});
  tally.changed(kPartition, kFirst, {}, record_of(kBegan + 1s, true));
  EXPECT_EQ(dead_in(tally, kBegan + 5s).records, 1);
  EXPECT_FALSE(tally.is_counted(kPartition));
  tally.dropped(kPartition);
  EXPECT_EQ(dead_in(tally, kBegan + 5s).records, 0);
  EXPECT_TRUE(tally.is_counted(kPartition));
}

TEST(RecordTallyTest, AWalkAndTheWritesBesideItAddUp) {
  RecordTally tally(kBegan);
  const TalliedRecord old = record_of(kBegan - 100s, false, kBegan + 100s);
  const TalliedRecord early = record_of(kBegan + 1s, false, {}, 7);
  tally.changed(kPartition, kFirst, {}, early);
  tally.begin_count(kPartition, std::nullopt);
  RecordTally::Keyspaces walked;
  for (const TalliedRecord& each : {old, old, early}) walked[kFirst].add(each);
  tally.changed(kPartition, kFirst, old, record_of(kBegan + 2s, false, {}, 50));
  tally.end_count(walked);
  EXPECT_TRUE(tally.is_counted(kPartition));
  EXPECT_EQ(tally.bytes_of(kFirst), 157U);
  EXPECT_EQ(dead_in(tally, kBegan + 200s).records, 1) << "it was written before the restart";
  tally.changed(kPartition, kFirst, old, {});
  EXPECT_EQ(tally.bytes(), 57U);
}

TEST(RecordTallyTest, OneKeyspaceIsCountedOrDroppedWithoutTheOthers) {
  RecordTally tally(kBegan);
  tally.changed(kPartition, kSecond, {}, record_of(kBegan + 1s, true));
  tally.begin_count(kPartition, kFirst);
  RecordTally::Keyspaces walked;
  walked[kFirst].add(record_of(kBegan - 1s, false));
  tally.end_count(walked);
  EXPECT_TRUE(tally.is_counted(kPartition, kFirst));
  EXPECT_FALSE(tally.is_counted(kPartition, kSecond));
  EXPECT_EQ(tally.bytes(), 200U);
  tally.dropped(kPartition, [](KeyspaceId each) { return each == kFirst; });
  EXPECT_EQ(tally.bytes_of(kFirst), 0U);
  EXPECT_EQ(dead_in(tally, kBegan + 5s, kSecond).records, 1);
}

TEST(RecordTallyTest, AWalkOverRecordsThatWereDroppedMeanwhileIsDiscarded) {
  RecordTally tally(kBegan);
  tally.begin_count(kPartition, std::nullopt);
  RecordTally::Keyspaces walked;
  walked[kFirst].add(record_of(kBegan - 1s, false));
  tally.dropped(kPartition);
  tally.end_count(walked);
  EXPECT_EQ(tally.bytes(), 0U);
}

}  // namespace
}  // namespace kv
