#include "libkv/node/maintenance/mending.h"

#include <gtest/gtest.h>

#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

class MendingTest : public ReplicaTest {
 protected:
  void SetUp() override {
    open();
    for (int i = 0; i < 40; ++i) mint("k" + std::to_string(i), "v");
  }
  /// It is met by a read, and the whole copy read through.
  void damage(const std::string& key) {
    engine->damaged = {own_key(key)};
    read(key);
    run();
    ASSERT_EQ(replica->counters().trees_unreadable, 1u);
  }
  Answer mend(const std::string& key) {
    msg::Mend request;
    request.id = ++requests;
    request.epoch = replica->epoch();
    request.partition = partition(key);
    replica->on({request.id}, request);
    run();
    EXPECT_EQ(answers.last<msg::Done>().id, request.id);
    return answers.last<msg::Done>().answer;
  }
  std::vector<PartitionKey> refilling() {
    replica->on({1}, msg::OwedList{});
    return answers.last<msg::OwedTold>().refilling;
  }
};

TEST_F(MendingTest, WhatTheBlockHeldIsDroppedAndTheRestStays) {
  damage("k7");
  EXPECT_EQ(mend("k7"), Answer::ok);
  EXPECT_EQ(replica->counters().trees_unreadable, 0u);
  EXPECT_EQ(replica->counters().keys, 39u);
  EXPECT_EQ(told_leaves(), computed_leaves());
  EXPECT_EQ(refilling(), std::vector<PartitionKey>{partition("k7")});
  // It takes what the others have, and mints once it is level with them.
  merge("k7", foreign(2, 1, "from another"));
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::ok);
  EXPECT_EQ(replica->counters().keys, 40u);
  crash_and_open();
  EXPECT_EQ(refilling(), std::vector<PartitionKey>{partition("k7")});
  EXPECT_EQ(told_leaves(), computed_leaves());
}

TEST_F(MendingTest, TheMarkIsOnTheDiskBeforeAnythingGoes) {
  engine->refuse_with = ErrorKind::no_space;
  damage("k7");
  EXPECT_EQ(mend("k7"), Answer::no_space);
  EXPECT_EQ(replica->counters().trees_unreadable, 1u);
  engine->refuse_with.reset();
  EXPECT_EQ(mend("k7"), Answer::ok);
  crash_and_open();
  EXPECT_EQ(refilling(), std::vector<PartitionKey>{partition("k7")});
}

// What its other blocks hold of the same keys may be the last copy.
TEST_F(MendingTest, ABlockThatReachesIntoASecondPartitionWaitsForThatOne) {
  std::string first, second;
  for (int i = 0; i < 40; ++i) {
    const std::string key = "k" + std::to_string(i);
    if (partition(key).partition == 0) first = key;
    if (partition(key).partition == 1) second = key;
  }
  engine->damaged_block = {own_key(first), own_key(second) + '\0'};
  damage(first);
  EXPECT_EQ(mend(first), Answer::busy);
  EXPECT_TRUE(refilling().empty());
  EXPECT_EQ(engine->rows().count(own_key(second)), 1u);
  // kv-repair asks for it once its other copies are whole.
  EXPECT_EQ(mend(second), Answer::ok);
  EXPECT_EQ(engine->rows().count(own_key(second)), 1u) << "it can be read";
  EXPECT_EQ(mend(first), Answer::ok);
  EXPECT_EQ(refilling(), (std::vector<PartitionKey>{partition(first), partition(second)}));
  EXPECT_EQ(engine->rows().count(own_key(second)), 0u);
  EXPECT_EQ(told_leaves(), computed_leaves());
}

TEST_F(MendingTest, WhatReachesIntoRowsOfTheStartStaysAsItIs) {
  engine->damaged_block = {own_key("k7"), partition_row_key(Space::refilling, partition("k7"))};
  damage("k7");
  EXPECT_EQ(mend("k7"), Answer::corrupt);
  EXPECT_EQ(replica->counters().trees_unreadable, 1u);
}

TEST_F(MendingTest, AWholeCopyKeepsAll) {
  EXPECT_EQ(mend("k7"), Answer::ok);
  EXPECT_EQ(replica->counters().keys, 40u);
  EXPECT_TRUE(refilling().empty());
}

}  // namespace
}  // namespace kv::test
