#include <gtest/gtest.h>

#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

class DebtsTest : public ReplicaTest {
 protected:
  msg::OwedTold list() {
    replica->on({1}, msg::OwedList{});
    return answers.last<msg::OwedTold>();
  }
  Answer pay(std::vector<msg::OwedRepair> paid, std::vector<PartitionKey> level = {},
             Epoch epoch = 5) {
    msg::OwedPaid request;
    request.epoch = epoch;
    request.paid = std::move(paid);
    request.level = std::move(level);
    replica->on({1}, request);
    return answers.last<msg::Done>().answer;
  }
  void owe(msg::Members members) {
    msg::Owe request;
    request.epoch = 5;
    request.partitions = {{kPlacement, 0}, {kPlacement, 1}, {kPlacement, 99}};
    request.members = std::move(members);
    replica->on({1}, request);
  }
};

TEST_F(DebtsTest, OwedIsListedAndPaid) {
  open();
  owe({2, 6});
  EXPECT_EQ(answers.last<msg::Done>().answer, Answer::ok);
  const auto owed = list().owed;
  ASSERT_EQ(owed.size(), 2u);
  EXPECT_EQ(owed[0].member, 2);
  EXPECT_EQ(pay({owed[0]}), Answer::ok);
  EXPECT_EQ(list().owed.size(), 1u);
  crash_and_open();
  ASSERT_EQ(list().owed.size(), 1u);
  EXPECT_EQ(list().owed[0].partition, owed[1].partition);
}

TEST_F(DebtsTest, ADebtIncurredAgainIsNotPaidByAnEarlierRepair) {
  open();
  owe({2});
  const auto before = list().owed;
  owe({2});
  EXPECT_GT(list().owed[0].mark, before[0].mark);
  pay(before);
  EXPECT_EQ(list().owed.size(), 2u);
}

TEST_F(DebtsTest, MarksRiseAcrossACrash) {
  open();
  engine->sync_by_itself = false;
  owe({2});
  const auto shown = list().owed;  // Listed before it was durable.
  crash_and_open();
  EXPECT_TRUE(list().owed.empty());
  owe({2});
  pay(shown);
  EXPECT_EQ(list().owed.size(), 2u);
}

// Refilling.

TEST_F(DebtsTest, AWipedDiskNeitherMintsNorCountsUntilLevel) {
  open();
  hear_that_it_is_behind();
  EXPECT_EQ(list().refilling.size(), 4u);
  EXPECT_EQ(mint("k", "v").answer, Answer::refilling);
  merge("k", foreign(2, 1, "w"));
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::ok);
  EXPECT_TRUE(read("k").refilling);
  EXPECT_EQ(values(read("k").record), std::vector<std::string>{"w"});
  crash_and_open();  // It is durable.
  EXPECT_EQ(mint("k", "v").answer, Answer::refilling);
  EXPECT_EQ(pay({}, {partition("k")}), Answer::ok);
  EXPECT_EQ(mint("k", "v").answer, Answer::ok);
  EXPECT_FALSE(read("k").refilling);
  EXPECT_EQ(list().refilling.size(), 3u);
}

TEST_F(DebtsTest, AWipeBeforeTheFirstMapIsRemembered) {
  open(1, nullptr);
  hear_that_it_is_behind();
  crash_and_open(nullptr);
  replica->set_map(share(make_map()));
  EXPECT_EQ(list().refilling.size(), 4u);
  EXPECT_EQ(mint("k", "v").answer, Answer::refilling);
}

/// The directory's own map gives the member no partition. Later maps give it all four.
class OldMapTest : public DebtsTest {
 protected:
  static MapPointer old_map(Epoch epoch = 3) {
    return map_with_rows(epoch, [](PartitionRow& row) { row.slots[0].owner = 6; });
  }
  /// As a kv-node starts: in doubt, and then with the map that its directory has.
  void start_with(MapPointer map) {
    open(1, nullptr);
    replica->begin_in_doubt(true);
    if (map) replica->set_map(std::move(map));
  }
  void hear_behind() {
    replica->note_behind([](const Status& marked) { EXPECT_TRUE(marked); });
    run();
  }
  void expect_that_all_refill() {
    run();
    EXPECT_EQ(list().incomplete.size(), 4u);
    EXPECT_TRUE(read("k").refilling);
    crash_and_open();
    EXPECT_EQ(list().incomplete.size(), 4u);
    EXPECT_EQ(pay({}, list().refilling), Answer::ok);
    EXPECT_FALSE(read("k").refilling);
  }
};

TEST_F(OldMapTest, PartitionsGainedSinceRefillInAnyOrderOfMapAndVerdict) {
  enum class MapComes { first, between_verdicts, after_a_crash, last };
  for (const MapComes when :
       {MapComes::first, MapComes::between_verdicts, MapComes::after_a_crash, MapComes::last}) {
    for (const bool is_empty : {false, true}) {
      SCOPED_TRACE(::testing::Message() << static_cast<int>(when) << " " << is_empty);
      replica.reset();
      store = {};
      const auto give_map_if = [&](MapComes now) {
        if (when == now) replica->set_map(share(make_map()));
      };
      start_with(is_empty ? nullptr : old_map());
      give_map_if(MapComes::first);
      hear_behind();
      replica->set_map(old_map(4));
      give_map_if(MapComes::between_verdicts);
      if (when == MapComes::after_a_crash) start_with(old_map(4));
      give_map_if(MapComes::after_a_crash);
      replica->end_doubt(5);
      pass(100ms);
      give_map_if(MapComes::last);
      expect_that_all_refill();
    }
  }
}

TEST_F(OldMapTest, ALostLogCoversThePartitionsOfTheCurrentMap) {
  store.corruption = {{"000007.log", 4096, "checksum", {}}};
  start_with(old_map());
  store.corruption.clear();
  replica->end_doubt(5);
  replica->set_map(share(make_map()));
  expect_that_all_refill();
}

TEST_F(OldMapTest, ALossDoesNotCoverPartitionsThatComeAfterIt) {
  start_with(old_map());
  hear_behind();
  replica->end_doubt(3);
  replica->set_map(share(make_map()));
  EXPECT_TRUE(list().incomplete.empty());
}

TEST_F(DebtsTest, ACopyIsNoWholeSourceUntilItTakesPartInRoundsAgain) {
  open();
  hear_that_it_is_behind();
  const auto is_shown_as_refilling = [this] {
    run();
    root("k");
    return answers.last<msg::TreeRootsTold>().roots.at(0).refilling;
  };
  EXPECT_EQ(pay({}, {partition("k")}), Answer::ok);
  EXPECT_TRUE(is_shown_as_refilling());
  replica->set_map(map_with_rows(6, [](PartitionRow&) {}));
  EXPECT_TRUE(is_shown_as_refilling());
  EXPECT_EQ(std::ranges::count(list().incomplete, partition("k")), 1);
  EXPECT_EQ(pay({}, {partition("k")}, 6), Answer::ok);
  EXPECT_FALSE(is_shown_as_refilling());
}

TEST_F(DebtsTest, ASuccessorThatHasLostDataHoldsUpItsMove) {
  open(6, map_with_rows(5, [](PartitionRow& row) { row.slots[0] = {1, 6, SlotStage::read_new}; }));
  const auto unfilled = [this] {
    replica->on({1}, msg::MoveStatus{1, replica->epoch()});
    return answers.last<msg::MoveStatusTold>().filling.size();
  };
  EXPECT_EQ(unfilled(), 0u);
  hear_that_it_is_behind();
  EXPECT_EQ(unfilled(), 4u);
}

// Else one crash could forget that the voters had told of a loss, and the loss.
TEST_F(DebtsTest, AVerdictOfLossIsHeardOnceItsMarksAreDurable) {
  open();
  engine->sync_by_itself = false;
  bool is_noted = false;
  replica->note_behind([&is_noted](const Status& marked) { is_noted = marked.has_value(); });
  run();
  EXPECT_FALSE(is_noted);
  engine->sync_now();
  run();
  EXPECT_TRUE(is_noted);
}

TEST_F(DebtsTest, AComparisonFromBeforeAVerdictEndsNoRefill) {
  open();
  hear_that_it_is_behind();
  msg::OwedPaid paid;
  paid.epoch = replica->epoch();
  paid.level = {partition("k")};
  paid.life = list().life;
  hear_that_it_is_behind();
  replica->on({1}, paid);
  EXPECT_EQ(list().refilling.size(), 4u);
  paid.life = list().life;
  replica->on({1}, paid);
  EXPECT_EQ(list().refilling.size(), 3u);
}

TEST_F(DebtsTest, ASloppyPutIsMintedAtARefillingCopyAsALastResort) {
  open();
  hear_that_it_is_behind();
  msg::Mint request = mint_of("k", "v");
  request.last_resort = true;
  EXPECT_EQ(mint(request).answer, Answer::ok);
}

TEST_F(DebtsTest, AnAcceptedLossDoesNotCoverALaterOne) {
  open();
  hear_that_it_is_behind();
  replica->accept_loss({partition("k")});
  EXPECT_EQ(list().accepted, std::vector{partition("k")});
  hear_that_it_is_behind();
  EXPECT_TRUE(list().accepted.empty());
}

TEST_F(DebtsTest, LevelByAnOlderMapDoesNotCount) {
  open();
  hear_that_it_is_behind();
  replica->set_map(map_with_rows(6, [](PartitionRow& row) {
    row.slots[1] = {2, 6, SlotStage::write_both};
  }));
  EXPECT_EQ(pay({}, {partition("k")}, 5), Answer::stale_epoch);
  EXPECT_EQ(list().refilling.size(), 4u);
  EXPECT_EQ(pay({}, {partition("k")}, 6), Answer::ok);
  EXPECT_EQ(list().refilling.size(), 3u);
}

TEST_F(DebtsTest, CorruptionIsRefilledWhereItLies) {
  open();
  mint("k", "v");
  ASSERT_TRUE(engine->close());
  KeyRange range{own_key("k"), key_after(own_key("k"))};
  store.corruption = {{"000007.sst", 4096, "checksum", range}};
  crash_and_open();
  EXPECT_EQ(list().refilling, std::vector<PartitionKey>{partition("k")});
  EXPECT_TRUE(replica->incarnation().is_new());
}

TEST_F(DebtsTest, CorruptionOfUnknownExtentIsEverything) {
  store.corruption = {{"000007.log", 4096, "checksum", {}}};
  open();
  EXPECT_EQ(list().refilling.size(), 4u);
}

TEST_F(DebtsTest, DamageThatAFullDiskHasNoRoomForIsNotedBeforeAnythingElse) {
  for (const bool writes : {false, true}) {
    SCOPED_TRACE(writes);
    store = {};
    open();
    mint("k", "v");
    replica.reset();
    store.corruption = {{"000007.log", 4096, "checksum", {}}};
    engine = std::make_unique<FakeEngine>(&store);
    engine->refuse_with = ErrorKind::no_space;
    auto opened =
        Replica::open(process.environment(), *engine, *meta, 1, settings, answers, answers);
    ASSERT_TRUE(opened) << opened.error().what;
    replica = std::move(*opened);
    replica->set_map(share(make_map()));
    EXPECT_EQ(list().refilling.size(), 4u);
    engine->refuse_with.reset();
    if (writes) {
      merge("k", foreign(2, 1, "v"));
    } else {
      pass(100ms);
    }
    store.corruption.clear();  // What was damaged has gone: nothing else tells of it any more.
    crash_and_open();
    EXPECT_EQ(list().refilling.size(), 4u);
    EXPECT_EQ(told_leaves(), computed_leaves());
    // And once it is level, that is that.
    EXPECT_EQ(pay({}, list().refilling), Answer::ok);
    crash_and_open();
    EXPECT_TRUE(list().refilling.empty());
  }
}

TEST_F(DebtsTest, LostHintsAreOwedToAllTheyMayHaveBeenFor) {
  store.corruption = {{"000007.sst", 0, "checksum", space_range(Space::hint)}};
  open(4);
  EXPECT_TRUE(list().refilling.empty());
  EXPECT_EQ(list().owed.size(), 4u * 3u);
}

}  // namespace
}  // namespace kv::test
