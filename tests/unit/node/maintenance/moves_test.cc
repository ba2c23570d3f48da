// What a kv-node does while partitions move to it and away from it.
#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

class MovesTest : public ReplicaTest {
 protected:
  /// Member 6 takes the slot of member 3.
  static auto moving(SlotStage stage) {
    return [stage](PartitionRow& row) { row.slots[2] = {3, 6, stage}; };
  }
  static void moved(PartitionRow& row) { row.slots[2] = {6, 0, SlotStage::stable}; }

  msg::MoveStatusTold status() {
    msg::MoveStatus request;
    request.epoch = replica->epoch();
    replica->on({1}, request);
    return answers.last<msg::MoveStatusTold>();
  }
  std::vector<PartitionKey> listed_as_refilling() {
    replica->on({1}, msg::OwedList{});
    return answers.last<msg::OwedTold>().refilling;
  }
  void tell_level(const PartitionKey& partition) {
    msg::OwedPaid paid;
    paid.epoch = replica->epoch();
    paid.level = {partition};
    replica->on({1}, paid);
  }
};

TEST_F(MovesTest, ASuccessorFillsUntilItIsLevel) {
  open(6, map_with_rows(5, moving(SlotStage::write_both)));
  EXPECT_EQ(status().filling.size(), 4u);
  EXPECT_EQ(listed_as_refilling(), status().filling);
  const PartitionKey first = status().filling[0];
  tell_level(first);
  EXPECT_EQ(status().filling.size(), 3u);
  // Changes of other rows leave it standing, one of its own does not.
  ClusterMap other = *map_with_rows(5, moving(SlotStage::write_both));
  other.epoch = 6;
  replica->set_map(share(other));
  EXPECT_EQ(status().filling.size(), 3u);
  replica->set_map(map_with_rows(7, moving(SlotStage::write_both)));
  EXPECT_EQ(status().filling.size(), 4u);
}

TEST_F(MovesTest, ADamagedSuccessorStillNeedsTheOwner) {
  open(6, map_with_rows(5, moving(SlotStage::read_new)));
  merge("k", foreign(2, 1, "w"));
  ASSERT_TRUE(status().filling.empty());
  engine->damaged = {own_key("k")};
  read("k");
  run();
  EXPECT_EQ(std::ranges::count(status().filling, partition("k")), 1);
}

TEST_F(MovesTest, DamageInAnUnknownPlaceHoldsAllMoves) {
  open(6, map_with_rows(5, moving(SlotStage::read_new)));
  ASSERT_TRUE(status().filling.empty());
  replica->look_for_damage();
  EXPECT_EQ(status().filling.size(), 4u);
}

TEST_F(MovesTest, AFullDiskIsExcusedFromTheSecondComparisonOfARaise) {
  ClusterMap map = *map_with_rows(5, [](PartitionRow& row) {
    row.slots.push_back({3, 6, SlotStage::read_new});
  });
  map.keyspaces[0].w_quorum = Quorum::local;
  open(1, share(map));
  EXPECT_EQ(status().filling.size(), 4u);
  replica->note_full_disk(true);
  EXPECT_TRUE(status().filling.empty());
}

TEST_F(MovesTest, ARestartHasThemComparedAgain) {
  open(6, map_with_rows(5, moving(SlotStage::write_both)));
  tell_level(status().filling[0]);
  crash_and_open(map_with_rows(5, moving(SlotStage::write_both)));
  EXPECT_EQ(status().filling.size(), 4u);
}

TEST_F(MovesTest, ACopyThatMovedAwayIsDropped) {
  open(3);
  merge("k", foreign(2, 1, "w"));
  merge("l", foreign(2, 1, "w"));
  replica->set_map(map_with_rows(6, moving(SlotStage::read_new)));
  run();
  EXPECT_EQ(engine->rows().count(own_key("k")), 1u);
  replica->set_map(map_with_rows(7, moved));
  run();
  for (const auto& [key, value] : engine->rows())
    EXPECT_NE(static_cast<Space>(key.front()), Space::own);
}

TEST_F(MovesTest, TheDataOfADroppedKeyspaceIsRemovedWithItsShareOfTheTrees) {
  open();
  mint("k", "v");
  msg::Merge other = merge_of("k", foreign(2, 1, "w"));
  other.keyspace = kOtherKeyspace;
  merge(other);
  const auto before = told_leaves();
  ClusterMap map = make_map(6);
  std::erase_if(map.keyspaces, [](const Keyspace& each) { return each.id == kOtherKeyspace; });
  map.dropped = {kOtherKeyspace};
  replica->set_map(share(map));
  run();
  EXPECT_EQ(engine->rows().count(own_key("k")), 1u);
  for (const auto& [key, value] : engine->rows()) {
    const auto parsed = parse_record_key(key);
    EXPECT_FALSE(parsed && parsed->keyspace == kOtherKeyspace);
  }
  EXPECT_NE(told_leaves(), before);
  EXPECT_EQ(told_leaves(), computed_leaves());
}

TEST_F(MovesTest, ASmallDroppedKeyspaceGoesKeyByKeyAndLeavesTheOthersAlone) {
  open();
  for (int i = 0; i < 8; ++i) mint("large" + std::to_string(i), std::string(500'000, 'v'));
  msg::Mint remove = mint_of("gone", "");
  remove.tombstone = true;
  mint(remove);
  for (int i = 0; i < 1'500; ++i) {
    msg::Merge other = merge_of("k" + std::to_string(i), foreign(2, 1, "w"));
    other.keyspace = kOtherKeyspace;
    merge(other);
  }
  ClusterMap map = make_map(6);
  std::erase_if(map.keyspaces, [](const Keyspace& each) { return each.id == kOtherKeyspace; });
  map.dropped = {kOtherKeyspace};
  replica->set_map(share(map));
  for (int i = 0; i < 1'000 && replica->is_drop_pending(); ++i) {
    if (!scheduler.run_one()) engine->sync_now();
    ASSERT_EQ(replica->counters().trees_building, 0U);
  }
  EXPECT_FALSE(replica->is_drop_pending());
  EXPECT_EQ(replica->counters().keys, 9U);
  EXPECT_EQ(told_leaves(), computed_leaves());
  pass(2s);
  EXPECT_EQ(replica->dead_records()[kPlacement].records, 1);
}

TEST_F(MovesTest, AndAlsoWhereTheLastProcessDidNotComeToIt) {
  open(3);
  merge("k", foreign(2, 1, "w"));
  engine->sync_now();
  crash_and_open(map_with_rows(7, moved));
  EXPECT_EQ(engine->rows().count(own_key("k")), 0u);
}

TEST_F(MovesTest, AnEmptyCopyThatMovedAwayIsNotRefilledAnyMore) {
  open(3);
  replica->begin_in_doubt(true);
  hear_that_it_is_behind();
  EXPECT_EQ(listed_as_refilling().size(), 4u);
  replica->set_map(map_with_rows(7, moved));
  run();
  EXPECT_TRUE(listed_as_refilling().empty());
}

TEST_F(MovesTest, ACopyThatComesBackAtOnceStays) {
  open(3);
  merge("k", foreign(2, 1, "w"));
  replica->set_map(map_with_rows(7, moved));
  replica->set_map(map_with_rows(8, [](PartitionRow& row) {
    row.slots[2] = {6, 3, SlotStage::write_both};
  }));
  run();
  EXPECT_EQ(engine->rows().count(own_key("k")), 1u);
}

TEST_F(MovesTest, ACopyThatMovedAwayIsDroppedEvenIfItIsDamaged) {
  open(3);
  merge("k", foreign(2, 1, "w"));
  merge("l", foreign(2, 1, "w"));
  engine->damaged.insert(own_key("k"));
  replica->set_map(map_with_rows(7, moved));
  run();
  EXPECT_EQ(engine->rows().count(own_key("k")), 0U);
  EXPECT_EQ(engine->rows().count(own_key("l")), 0U);
}

TEST_F(MovesTest, WhatCannotBeDroppedIsDroppedLater) {
  open(3);
  merge("k", foreign(2, 1, "w"));
  engine->refuse_with = ErrorKind::no_space;
  replica->set_map(map_with_rows(7, moved));
  run();
  EXPECT_EQ(engine->rows().count(own_key("k")), 1u);
  engine->refuse_with.reset();
  pass(10s);
  run();
  EXPECT_EQ(engine->rows().count(own_key("k")), 0u);
}

TEST_F(MovesTest, NothingIsOwedToWhoHasLeft) {
  open(1);
  msg::Merge request = merge_of("k", foreign(2, 1, "w"));
  request.owed = {3};
  merge(request);
  EXPECT_EQ(replica->counters().owed, 1u);
  replica->set_map(map_with_rows(7, moved));
  EXPECT_EQ(replica->counters().owed, 0u);
}

TEST_F(MovesTest, WhoLeavesTellsOfItsHints) {
  open(4);
  merge("k", foreign(2, 1, "w"), {2});
  EXPECT_TRUE(status().hints.empty());
  replica->set_map(map_with_rows(6, [](PartitionRow& row) {
    row.fallbacks = {5};
    row.leaving = {4};
  }));
  EXPECT_EQ(status().hints, std::vector<PartitionKey>{partition("k")});
}

// Its copy is gone, and with it what it showed of puts.
TEST_F(MovesTest, WhoGaveItsCopyAwayCannotTellOfEarlierPuts) {
  open(3);
  const msg::NodeTime begun = replica->time();
  pass(1s);
  replica->set_map(map_with_rows(7, [](PartitionRow& row) {
    row.slots[2] = {6, 0, SlotStage::stable};
    row.fallbacks = {3};
  }));
  msg::FindPut search;
  search.epoch = 7;
  search.time_left = 5s;
  search.keyspace = kKeyspace;
  search.key = bytes("k");
  search.put = {9, 9};
  search.begun = begun;
  replica->on({1}, search);
  EXPECT_EQ(answers.last<msg::PutFound>().known, msg::PutKnown::cannot_tell);
}

}  // namespace
}  // namespace kv::test
