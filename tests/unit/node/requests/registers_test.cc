// A kv-node's part in rounds for linearizable keys.
#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

class RegistersTest : public ReplicaTest {
 protected:
  static PartitionKey place(const std::string& key) {
    return {kPlacement, partition_of(token_of(kCpKeyspace, key), kPartitionBits)};
  }
  msg::RegisterStep step_of(msg::RegisterVerb verb, uint64_t time) {
    msg::RegisterStep step;
    step.id = ++requests;
    step.epoch = replica->epoch();
    step.time_left = 5s;
    step.keyspace = kCpKeyspace;
    step.key = bytes("k");
    step.verb = verb;
    step.ballot = {1, time, 7, 0};
    return step;
  }
  msg::RegisterTold ask(const msg::RegisterStep& step) {
    replica->on({step.id}, step);
    run();
    engine->sync_now();
    run();
    return answers.last<msg::RegisterTold>();
  }
  msg::RegisterTold prepare(uint64_t time) {
    return ask(step_of(msg::RegisterVerb::prepare, time));
  }
  msg::RegisterTold accept(uint64_t time, bool tombstone = false) {
    msg::RegisterStep step = step_of(msg::RegisterVerb::accept, time);
    step.record = record_at(time, tombstone);
    return ask(step);
  }
  msg::RegisterTold read() { return ask(step_of(msg::RegisterVerb::read, 0)); }
  static Record record_at(uint64_t time, bool tombstone = false) {
    Record record;
    record.kind = RecordKind::linearizable;
    record.ballot = {1, time, 7, 0};
    Sibling sibling;
    sibling.dot = {Actor(), 1};
    sibling.put = {5, time};
    sibling.tombstone = tombstone;
    record.context.see(sibling.put, 1);
    record.siblings.push_back(sibling);
    return record;
  }
};

class IntentsTest : public RegistersTest {
 protected:
  void SetUp() override { open(); }
  /// Returns an accept of the tombstone of time 20, with an intent.
  msg::RegisterStep lock(uint64_t time) {
    Intent intent;
    intent.attempt = {3, 1};
    intent.primary = "a";
    intent.change = foreign(2, 1, "new").siblings[0];
    msg::RegisterStep step = step_of(msg::RegisterVerb::accept, time);
    step.record = record_at(20, true);
    step.record.ballot = step.ballot;
    step.record.intent = SharedIntent(intent);
    return step;
  }
  template <typename Request>
  typename Request::Told answer_of(const Request& request) {
    replica->on({1}, request);
    run();
    engine->sync_now();
    run();
    return answers.last<typename Request::Told>();
  }
  size_t old_intents() {
    return answer_of(msg::PurgeStatus{1, replica->epoch()}).old_intents.size();
  }
};

TEST_F(IntentsTest, AnOldIntentIsReportedUntilItIsGone) {
  ask(lock(21));
  EXPECT_EQ(read().record, lock(21).record);
  EXPECT_EQ(old_intents(), 0u);
  pass(3s);
  EXPECT_EQ(old_intents(), 1u);
  accept(22);
  EXPECT_EQ(old_intents(), 0u);
}

TEST_F(IntentsTest, AnIntentIsFoundAfterACrash) {
  ask(lock(21));
  crash_and_open();
  pass(3s);
  EXPECT_EQ(old_intents(), 1u);
}

TEST_F(IntentsTest, AStartReadsACpKeyspaceOnceToFindItsIntentsAndToCountIt) {
  ask(lock(21));
  stop_and_open();
  replica->recount().hurry();
  pass(3s);
  EXPECT_EQ(old_intents(), 1U);
  EXPECT_FALSE(replica->recount().is_pending());
  const auto walks_from = [this](const KeyRange& range) {
    return std::ranges::count(engine->iterated, range.from);
  };
  EXPECT_EQ(walks_from(keyspace_range(Space::own, place("k"), kCpKeyspace)), 1);
  EXPECT_EQ(walks_from(keyspace_range(Space::own, place("k"), kOtherKeyspace)), 1)
      << "the rest of the partition is counted without it";
}

TEST_F(IntentsTest, ATombstoneUnderAnIntentIsNotPurged) {
  const msg::DeadKeys list{1, replica->epoch(), place("k"), 10};
  accept(20, true);
  EXPECT_EQ(answer_of(list).keys.size(), 1u);
  ask(lock(21));
  EXPECT_EQ(answer_of(list).keys.size(), 0u);
}

TEST_F(IntentsTest, WhatALockLeavesOfAMissingKeyCountsAsDead) {
  msg::RegisterStep step = lock(21);
  step.record.siblings.clear();
  step.record.intent = {};
  ask(step);
  EXPECT_EQ(replica->dead_records()[kPlacement].records, 1);
}

TEST_F(IntentsTest, ANewIntentWakesWatchersOnce) {
  accept(20, true);
  msg::ChangesPolled last;
  const auto changes = [&] {
    last = answer_of(msg::PollChanges{1, 1, {}, kCpKeyspace, {}, "", "", last.run, last.position});
    return last.keys.size();
  };
  changes();
  ask(lock(21));
  EXPECT_EQ(changes(), 1u);
  ask(lock(22));
  EXPECT_EQ(changes(), 0u);
}

TEST_F(IntentsTest, ABackupHearsOfAnIntentWhileItStandsAndOnceAfterItsEndButOfNoPut) {
  msg::ChangesPolled last;
  const auto reported = [&] {
    last = answer_of(
        msg::PollChanges{1, 1, {}, kCpKeyspace, {}, "", "", last.run, last.position, true});
    return last.keys.size();
  };
  reported();
  accept(20, true);
  EXPECT_EQ(reported(), 0U);
  ask(lock(21));
  EXPECT_EQ(reported(), 1U);
  EXPECT_EQ(reported(), 1U);
  accept(22, true);
  accept(23, true);
  EXPECT_EQ(reported(), 1U);
  EXPECT_EQ(reported(), 0U);
}

TEST_F(IntentsTest, AHoldWakesWatchersWhenItGetsItsChange) {
  accept(20, true);
  msg::ChangesPolled last;
  const auto changes = [&] {
    last = answer_of(msg::PollChanges{1, 1, {}, kCpKeyspace, {}, "", "", last.run, last.position});
    return last.keys.size();
  };
  changes();
  msg::RegisterStep hold = lock(21);
  Intent intent = *hold.record.intent;
  intent.change.reset();
  hold.record.intent = SharedIntent(intent);
  ask(hold);
  EXPECT_EQ(changes(), 0U);
  ask(lock(22));
  EXPECT_EQ(changes(), 1U);
}

TEST_F(IntentsTest, AFullDiskRefusesANewValueButNotSettling) {
  replica->note_full_disk(true);
  msg::RegisterStep step = lock(21);
  EXPECT_EQ(ask(step).answer, Answer::no_space);
  step.settles = true;
  EXPECT_EQ(ask(step).answer, Answer::ok);
  EXPECT_EQ(ask(lock(22)).answer, Answer::ok) << "it replaces an intent";
}

TEST_F(RegistersTest, WhatIsBelowAPromiseIsRefused) {
  open();
  EXPECT_EQ(prepare(20).answer, Answer::ok);
  const msg::RegisterTold refused = accept(19);
  EXPECT_EQ(refused.answer, Answer::conflict);
  EXPECT_EQ(refused.time, 20u);
  EXPECT_EQ(prepare(19).answer, Answer::conflict);
  EXPECT_EQ(accept(20).answer, Answer::ok);
  EXPECT_EQ(read().record, record_at(20));
  EXPECT_EQ(told_leaves(), computed_leaves());
}

// Its epoch could not be reached by bids for keys whose row has not changed.
TEST_F(RegistersTest, APromiseBindsNoOtherPartition) {
  open();
  ClusterMap map = make_map(9);
  map.placements[0].table[place("k").partition].changed = 9;
  replica->set_map(share(map));
  for (int i = 0; i < 2'000; ++i) {
    msg::RegisterStep later = step_of(msg::RegisterVerb::prepare, 20);
    later.ballot.epoch = 9;
    const std::string other = "other" + std::to_string(i);
    later.key = bytes(other);
    if (place(other) == place("k")) ask(later);
  }
  for (int i = 0; i < 200; ++i) {
    msg::RegisterStep bid = step_of(msg::RegisterVerb::prepare, 30);
    const std::string key = "key" + std::to_string(i);
    bid.key = bytes(key);
    if (place(key) != place("k")) {
      EXPECT_EQ(ask(bid).answer, Answer::ok);
    }
  }
}

TEST_F(RegistersTest, ACrashForgetsNoPromise) {
  open();
  EXPECT_EQ(prepare(20).answer, Answer::ok);
  crash_and_open();
  EXPECT_EQ(accept(19).answer, Answer::conflict);
  const uint64_t above = prepare(21).time;
  EXPECT_GT(above, 21u) << "the next ballot must be above all that may have been promised";
  EXPECT_EQ(prepare(above).answer, Answer::ok);
}

TEST_F(RegistersTest, NothingIsShownThatACrashCouldTakeBack) {
  open();
  prepare(20);
  engine->sync_by_itself = false;
  const msg::RegisterStep step = [this] {
    msg::RegisterStep accept = step_of(msg::RegisterVerb::accept, 20);
    accept.record = record_at(20);
    return accept;
  }();
  const size_t told = answers.all<msg::RegisterTold>().size();
  replica->on({step.id}, step);
  const msg::RegisterStep read = step_of(msg::RegisterVerb::read, 0);
  replica->on({read.id}, read);
  run();
  EXPECT_EQ(answers.all<msg::RegisterTold>().size(), told);
  engine->sync_now();
  run();
  EXPECT_EQ(answers.all<msg::RegisterTold>().size(), told + 2);
}

TEST_F(RegistersTest, ACopyWinsByItsBallotWhateverWasPromised) {
  open();
  accept(20);
  prepare(50);
  msg::Merge copy = merge_of("k", record_at(30));
  copy.keyspace = kCpKeyspace;
  merge(copy);
  EXPECT_EQ(read().record, record_at(30));
  copy.record = record_at(25);
  merge(copy);
  EXPECT_EQ(read().record, record_at(30));
  EXPECT_EQ(accept(40).answer, Answer::conflict);
}

TEST_F(RegistersTest, WhoHasLostDataIsSilentUntilItsRowHasChangedOnceMore) {
  open(1, nullptr);
  replica->begin_in_doubt(true);
  replica->set_map(share(make_map()));
  EXPECT_EQ(read().answer, Answer::refilling);
  replica->on({1}, msg::MoveStatus{1, replica->epoch()});
  EXPECT_EQ(answers.last<msg::MoveStatusTold>().answer, Answer::busy);
  hear_that_it_is_behind();
  run();
  EXPECT_EQ(prepare(20).answer, Answer::refilling);
  msg::OwedPaid paid;
  paid.epoch = replica->epoch();
  paid.level = {place("k")};
  replica->on({1}, paid);
  EXPECT_EQ(prepare(20).answer, Answer::refilling) << "it may have promised more";
  replica->on({1}, msg::MoveStatus{1, replica->epoch()});
  EXPECT_EQ(answers.last<msg::MoveStatusTold>().returning, paid.level);
  EXPECT_EQ(answers.last<msg::MoveStatusTold>().silent.size(), 3u);
  // A restart does not forget it.
  engine->sync_now();
  crash_and_open();
  EXPECT_EQ(prepare(20).answer, Answer::refilling);
  // Filled before the change it may lack what was agreed on since: so it is compared once more.
  replica->set_map(map_with_rows(9, [](PartitionRow&) {}));
  EXPECT_EQ(prepare(20'000'000).answer, Answer::refilling);
  replica->on({1}, msg::OwedList{});
  EXPECT_NE(std::ranges::count(answers.last<msg::OwedTold>().refilling, place("k")), 0);
  // Until then, a lowering of N must keep the other replicas.
  ClusterMap falling = *map_with_rows(10, [](PartitionRow&) {});
  falling.placements[0].target_n = 2;
  replica->set_map(share(std::move(falling)));
  run();
  replica->on({1}, msg::MoveStatus{1, replica->epoch()});
  EXPECT_EQ(std::ranges::count(answers.last<msg::MoveStatusTold>().silent, place("k")), 1);
  paid.epoch = replica->epoch();
  replica->on({1}, paid);
  EXPECT_EQ(prepare(20'000'000).answer, Answer::ok);
}

TEST_F(RegistersTest, APromiseOutlivesItsPurgedRecord) {
  open();
  msg::Merge copy = merge_of("k", record_at(20, true));
  copy.keyspace = kCpKeyspace;
  merge(copy);
  msg::Purge purge;
  purge.id = ++requests;
  purge.epoch = replica->epoch();
  purge.partition = place("k");
  purge.keys = {{kCpKeyspace, bytes("k"), digest_of(record_at(20, true))}};
  replica->on({purge.id}, purge);
  EXPECT_EQ(replica->counters().purged, 0u) << "a crash would forget the promise";
  run();
  EXPECT_EQ(replica->counters().purged, 1u) << "the leader sends a purge only once";
  EXPECT_EQ(answers.last<msg::Done>().answer, Answer::ok);
  EXPECT_TRUE(read().record.is_empty());
  EXPECT_EQ(accept(19).answer, Answer::conflict);
}

}  // namespace
}  // namespace kv::test
