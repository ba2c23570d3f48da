#include "libkv/node/core/put_memory.h"

#include <deque>
#include <set>

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "tests/kit/hand_clock.h"

namespace kv::test {
namespace {

TEST(MarkOfPut, TellsKeyspaceKeyAndPutApart) {
  const uint64_t mark = mark_of_put(7, "k", {1, 2});
  EXPECT_EQ(mark, mark_of_put(7, "k", {1, 2}));
  for (const uint64_t other : {mark_of_put(8, "k", {1, 2}), mark_of_put(7, "l", {1, 2}),
                               mark_of_put(7, "k", {2, 2}), mark_of_put(7, "k", {1, 3})}) {
    EXPECT_NE(mark, other);
  }
}

// Against a plain set; marks are chosen to meet at the same places.
TEST(MarkSet, HoldsWhatWasInserted) {
  Random random(5);
  MarkSet marks;
  std::set<uint64_t> plain;
  for (int i = 0; i < 5'000; ++i) {
    const uint64_t mark = 1 + random.below(300) + (random.below(20) << 32);
    ASSERT_EQ(marks.contains(mark), plain.count(mark) != 0) << mark;
    if (random.chance(0.5)) continue;
    marks.insert(mark);
    plain.insert(mark);
    ASSERT_EQ(marks.size(), plain.size());
  }
}

TEST(PutMemory, KnowsWhatWasDroppedSinceItSays) {
  HandClock clock;
  PutMemory memory(clock, {3, 1});
  EXPECT_EQ(memory.since(), clock.time);
  std::deque<std::pair<uint64_t, Instant>> dropped;
  for (uint64_t mark = 1; mark <= 20; ++mark) {
    clock.time += 1s;
    memory.drop(mark);
    dropped.emplace_back(mark, clock.time);
    size_t known = 0;
    for (const auto& [each, at] : dropped) {
      known += memory.has_dropped(each);
      if (at > memory.since()) {
        EXPECT_TRUE(memory.has_dropped(each)) << each << " after " << mark;
      }
    }
    EXPECT_GE(known, std::min<size_t>(mark, 3));
    EXPECT_LE(known, 6u);
  }
}

TEST(PutMemory, ARefusalOutlastsItsTimeWhileThereIsRoom) {
  HandClock clock;
  PutMemory memory(clock, {1, 10});
  memory.refuse(5, 1, clock.time);
  clock.time += 10s;
  memory.refuse(6, 1, clock.time);
  EXPECT_TRUE(memory.refuses(5, 1));
  clock.time += 60s;
  memory.refuse(6, 1, clock.time);
  EXPECT_FALSE(memory.refuses(5, 1));
}

TEST(PutMemory, RefusesUpToAnAttemptWhileItMayCome) {
  HandClock clock;
  PutMemory memory(clock, {1, 2});
  EXPECT_FALSE(memory.refuses(5, 1));
  EXPECT_TRUE(memory.refuse(5, 3, clock.time + 2s));
  EXPECT_TRUE(memory.refuses(5, 3));
  EXPECT_FALSE(memory.refuses(5, 4));
  EXPECT_FALSE(memory.refuses(6, 1));
  EXPECT_TRUE(memory.refuse(5, 1, clock.time + 5s)) << "the higher attempt and the later time stay";
  EXPECT_TRUE(memory.refuse(6, 1, clock.time + 1s));
  EXPECT_FALSE(memory.refuse(7, 1, clock.time + 1s)) << "it says when there are too many";
  clock.time += 1s;
  EXPECT_TRUE(memory.refuse(7, 1, clock.time + 2s)) << "what is over makes room before what is not";
  EXPECT_TRUE(memory.refuses(5, 3));
  clock.time += 4s;
  EXPECT_TRUE(memory.refuse(7, 1, clock.time + 1s));
  EXPECT_FALSE(memory.refuses(5, 3));
}

}  // namespace
}  // namespace kv::test
