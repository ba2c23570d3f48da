// A kv-node's part in purges: it lists dead records, drops those that were agreed on, and refuses
// records that were read before.
#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

class PurgesTest : public ReplicaTest {
 protected:
  PurgesTest() { settings.purge_age = 5s; }

  /// A purge has begun, and with `floor` 1 it has been closed.
  static MapPointer purging(Epoch epoch, Round round, Round floor) {
    ClusterMap map = make_map(epoch);
    for (PartitionRow& row : map.placements[0].table) {
      row.round = round;
      row.floor = floor;
    }
    return share(std::move(map));
  }
  void remove(const std::string& key) {
    msg::Mint request = mint_of(key, "");
    request.tombstone = true;
    mint(request);
  }
  /// Deletes `count` further keys in the partition of `key`.
  void remove_beside(const std::string& key, int count) {
    while (count > 0) {
      const std::string other = key + std::to_string(++last_removed);
      if (partition(other) != partition(key)) continue;
      remove(other);
      --count;
    }
  }
  void become_durable() {
    run();
    engine->sync_now();
    run();
  }
  msg::LeafKeysTold dead_keys(const std::string& key, uint32_t keys_max = 100,
                              msg::DeadKeys request = {}) {
    request.id = ++requests;
    request.epoch = replica->epoch();
    request.partition = partition(key);
    request.keys_max = keys_max;
    replica->on({request.id}, request);
    become_durable();
    return answers.last<msg::LeafKeysTold>();
  }
  Answer purge(const std::string& key, const std::vector<msg::KeyDigest>& keys) {
    msg::Purge request;
    request.id = ++requests;
    request.epoch = replica->epoch();
    request.partition = partition(key);
    request.keys = keys;
    replica->on({request.id}, request);
    become_durable();
    return answers.last<msg::Done>().answer;
  }
  msg::PurgeStatusTold status() {
    msg::PurgeStatus request;
    request.epoch = replica->epoch();
    replica->on({1}, request);
    become_durable();
    return answers.last<msg::PurgeStatusTold>();
  }
  void start_in_doubt() {
    open(1, nullptr);
    replica->begin_in_doubt(true);
    replica->set_map(purging(7, 1, 1));
    run();
  }
  /// Starts with a disk that has the key "k", and is older than a purge.
  void start_outdated() {
    open();
    mint("k", "v");
    engine->sync_now();
    start_in_doubt();
    replica->end_doubt();
  }
  void drop_copy(const std::string& key) {
    msg::DropCopy request;
    request.epoch = replica->epoch();
    request.partitions = {partition(key)};
    replica->on({1}, request);
    run();
  }
  void put_expiring(const std::string& key, size_t value_bytes, Duration ttl) {
    msg::Mint request = mint_of(key, std::string(value_bytes, 'v'));
    request.ttl = ttl;
    EXPECT_EQ(mint(request).answer, Answer::ok);
  }
  static MapPointer limited(Epoch epoch, uint64_t bytes_max) {
    ClusterMap map = make_map(epoch);
    map.keyspaces[0].bytes_max = bytes_max;
    return share(std::move(map));
  }
  bool holds(const std::string& key) const { return engine->rows().count(own_key(key)) != 0; }

  int last_removed = 0;
};

TEST_F(PurgesTest, OnlyWhatIsLongDeadIsListed) {
  open();
  remove("gone");
  mint("there", "v");
  msg::Mint brief = mint_of("brief", "v");
  brief.ttl = 1s;
  mint(brief);
  EXPECT_TRUE(dead_keys("gone").keys.empty()) << "it may still be tried again";
  pass(7s);
  const auto gone = dead_keys("gone");
  ASSERT_EQ(gone.answer, Answer::ok);
  std::set<std::string> listed;
  for (const std::string name : {"gone", "there", "brief"})
    for (const msg::KeyDigest& key : dead_keys(name).keys) listed.emplace(key.key.view());
  EXPECT_EQ(listed, (std::set<std::string>{"gone", "brief"}));
}

TEST_F(PurgesTest, ALongListIsCutShortAndSaysSo) {
  open();
  size_t in_first = 0;
  for (int i = 0; i < 20; ++i) {
    const std::string key = "k" + std::to_string(i);
    remove(key);
    if (partition(key) == partition("k0")) ++in_first;
  }
  ASSERT_GT(in_first, 2u);
  pass(7s);
  EXPECT_EQ(dead_keys("k0", 2).keys.size(), 2u);
  EXPECT_TRUE(dead_keys("k0", 2).more);
  EXPECT_EQ(dead_keys("k0").keys.size(), in_first);
  EXPECT_FALSE(dead_keys("k0").more);
}

TEST_F(PurgesTest, WhatHasChangedSinceStays) {
  open();
  remove("gone");
  remove("back");
  pass(7s);
  const auto gone = dead_keys("gone").keys;
  const auto back = dead_keys("back").keys;
  mint("back", "again");
  EXPECT_EQ(purge("gone", gone), Answer::ok);
  EXPECT_EQ(purge("back", back), Answer::ok);
  EXPECT_FALSE(holds("gone"));
  EXPECT_EQ(values(read("back").record), std::vector<std::string>{"again"});
  EXPECT_EQ(replica->counters().purged, 1u);
  EXPECT_EQ(told_leaves(), computed_leaves());
}

TEST_F(PurgesTest, OnlySlotsDropAndOnlyByThePresentRow) {
  open(4);
  EXPECT_EQ(purge("k", {}), Answer::ok);
  EXPECT_EQ(purge("k", {{kKeyspace, bytes("k"), {1, 2}}}), Answer::not_replica);
  EXPECT_EQ(dead_keys("k").answer, Answer::not_replica);
}

TEST_F(PurgesTest, MuchThatIsDeadIsTold) {
  settings.purge_dead_min = 2;
  open();
  EXPECT_TRUE(status().dead.empty());
  remove("k");
  pass(7s);
  EXPECT_TRUE(status().dead.empty()) << "one is not much";
  for (int i = 0; i < 20; ++i) remove("k" + std::to_string(i));
  pass(2s);
  EXPECT_TRUE(status().dead.empty()) << "a walk would not list them yet";
  pass(5s);
  uint64_t dead = 0;
  for (const msg::DeadRecords& told : status().dead) dead += told.records;
  EXPECT_EQ(dead, 21u);
}

TEST_F(PurgesTest, DeletesThatWereTooYoungForAPurgeGetOneMoreWalk) {
  settings.purge_dead_min = 4;
  open();
  const auto purge_listed = [&] {
    const std::vector<msg::KeyDigest> keys = dead_keys("k").keys;
    EXPECT_EQ(purge("k", keys), Answer::ok);
    return keys.size();
  };
  remove_beside("k", 6);
  pass(6s);
  remove_beside("k", 2);
  EXPECT_EQ(purge_listed(), 6u);
  pass(2s);
  EXPECT_TRUE(status().dead.empty()) << "they are still too young";
  pass(4s);
  EXPECT_EQ(status().dead.size(), 1u);

  remove_beside("k", 1);
  EXPECT_EQ(purge_listed(), 2u);
  pass(6s);
  EXPECT_TRUE(status().dead.empty()) << "a single delete is worth no walk";
}

TEST_F(PurgesTest, DeletesThatAnotherReplicaLackedGetOneMoreWalk) {
  settings.purge_dead_min = 4;
  open();
  remove_beside("k", 6);
  pass(7s);
  std::vector<msg::KeyDigest> agreed = dead_keys("k").keys;
  agreed.resize(4);
  EXPECT_EQ(purge("k", agreed), Answer::ok);
  pass(7s);
  EXPECT_EQ(status().dead.size(), 1u);
}

TEST_F(PurgesTest, APurgeThatLeftNothingLeadsToNoFurtherWalk) {
  settings.purge_dead_min = 4;
  open();
  remove_beside("k", 6);
  pass(7s);
  EXPECT_EQ(purge("k", dead_keys("k").keys), Answer::ok);
  EXPECT_TRUE(status().dead.empty());
  remove("k");
  pass(7s);
  EXPECT_TRUE(status().dead.empty());
}

TEST_F(PurgesTest, APurgeIsPendingFromTheDeletesUntilTheLastOfThemIsDropped) {
  settings.purge_dead_min = 4;
  open();
  remove_beside("k", 3);
  EXPECT_FALSE(replica->is_purge_pending()) << "so few wait for the daily sweep";
  remove_beside("k", 3);
  EXPECT_TRUE(replica->is_purge_pending());
  pass(6s);
  remove_beside("k", 1);
  EXPECT_EQ(purge("k", dead_keys("k").keys), Answer::ok);
  EXPECT_TRUE(replica->is_purge_pending()) << "one was too young";
  pass(6s);
  EXPECT_EQ(purge("k", dead_keys("k").keys), Answer::ok);
  EXPECT_FALSE(replica->is_purge_pending());
}

TEST_F(PurgesTest, TheSweepAfterARestartIsPendingBeforeItIsDue) {
  open();
  stop_and_open();
  EXPECT_TRUE(replica->is_purge_pending());
  pass(31s);
  run();
  EXPECT_FALSE(replica->is_purge_pending());
}

TEST_F(PurgesTest, FewDeadRecordsAreDueOnlyOnceScansKeepPassingThem) {
  settings.purge_dead_min = 1000;
  open();
  remove("a");
  remove_beside("k", 100);
  pass(10s);
  const auto scan = [this](const std::string& to, int times, uint32_t page = 0) {
    msg::ScanPage request;
    request.records_max = page;
    request.epoch = replica->epoch();
    request.time_left = 5s;
    request.keyspace = kKeyspace;
    request.to = to;
    for (int i = 0; i < times; ++i) {
      replica->on({1}, request);
      run();
      pass(1us);
    }
  };
  scan("b", 1000);
  scan("z", 1);
  EXPECT_TRUE(status().dead.empty());
  scan("z", 2);
  EXPECT_EQ(status().dead.size(), 1U);
  dead_keys("k", 1000);
  EXPECT_TRUE(status().dead.empty());
  scan("z", 20, 34);
  EXPECT_EQ(status().dead.size(), 1U) << "the small pages of a queue are all dead";
}

TEST_F(PurgesTest, ANewMemberCountsTheDeletesThatAreOlderThanItself) {
  settings.purge_dead_min = 1;
  open();
  Record deleted = foreign(2, 1, "");
  deleted.siblings[0].tombstone = true;
  deleted.siblings[0].timestamp = WallTime(1h);
  merge("k", deleted);
  run();
  EXPECT_EQ(status().dead.size(), 1u);
}

TEST_F(PurgesTest, APartitionWithDeadRecordsIsListedOnceAfterARestart) {
  open();
  remove("k");
  pass(31s);
  EXPECT_TRUE(status().dead.empty());
  stop_and_open();
  EXPECT_TRUE(status().dead.empty());
  pass(31s);
  run();
  EXPECT_EQ(status().dead.size(), 1U);
  EXPECT_EQ(dead_keys("k").keys.size(), 1u);
  EXPECT_TRUE(status().dead.empty());
}

TEST_F(PurgesTest, TheTimerSpeedupShortensTheAgeAndTheSweepAfterARestart) {
  settings.timer_speedup = 10;
  open();
  remove("k");
  EXPECT_TRUE(dead_keys("k").keys.empty());
  pass(1s);
  EXPECT_EQ(dead_keys("k").keys.size(), 1u);
  stop_and_open();
  pass(1s);
  EXPECT_TRUE(status().dead.empty());
  pass(3s);
  run();
  EXPECT_EQ(status().dead.size(), 1U);
}

TEST_F(PurgesTest, OneLargeExpiredValueAmongManySmallKeysIsWorthAPurge) {
  open();
  for (int i = 0; i < 400; ++i) mint("small" + std::to_string(i), "v");
  put_expiring("page", 100'000, 1s);
  pass(8s);
  const std::vector<msg::DeadRecords> due = status().dead;
  ASSERT_EQ(due.size(), 1U);
  EXPECT_FALSE(due[0].is_whole_due);
  EXPECT_EQ(due[0].keyspaces, std::vector<KeyspaceId>{kKeyspace});
  EXPECT_EQ(due[0].expired, std::vector<KeyspaceId>{kKeyspace});
}

TEST_F(PurgesTest, OnAFullDiskLittleIsWorthAPurgeAndItIsUrgent) {
  open();
  put_expiring("page", 1'000, 1s);
  pass(8s);
  EXPECT_TRUE(status().dead.empty());
  EXPECT_FALSE(status().is_urgent);
  replica->note_full_disk(true);
  EXPECT_EQ(status().dead.size(), 1U);
  EXPECT_TRUE(status().is_urgent);
}

TEST_F(PurgesTest, AValueThatExpiresLongAfterARestartIsWorthAPurgeThen) {
  open();
  put_expiring("page", 100'000, 10min);
  pass(1s);
  stop_and_open();
  pass(31s);
  run();
  EXPECT_TRUE(dead_keys("page").keys.empty());
  EXPECT_TRUE(status().dead.empty());
  pass(11min);
  EXPECT_EQ(status().dead.size(), 1U);
}

TEST_F(PurgesTest, OnlyTheKeyspacesThatAreAskedForAreListed) {
  open();
  remove("k");
  pass(7s);
  EXPECT_TRUE(dead_keys("k", 100, {.keyspaces = {kCpKeyspace, kOtherKeyspace}}).keys.empty());
  EXPECT_EQ(dead_keys("k", 100, {.keyspaces = {kKeyspace - 1, kKeyspace}}).keys.size(), 1U);
}

TEST_F(PurgesTest, AStrippedValueLosesItsBytesAndDoesNotComeBackByAMerge) {
  open();
  put_expiring("k", 1'000, 1s);
  remove_beside("k", 1);
  const Record whole = read("k").record;
  pass(8s);
  const auto keys =
      dead_keys("k", 100, {.keyspaces = {kKeyspace}, .expired_only = {kKeyspace}}).keys;
  ASSERT_EQ(keys.size(), 1U) << "a tombstone has nothing to strip";
  EXPECT_EQ(purge("k", keys), Answer::ok);
  merge("k", whole);
  const Record stripped = read("k").record;
  EXPECT_EQ(stripped.value_bytes(), 0U);
  EXPECT_EQ(stripped.context, whole.context) << "it still covers what the value has replaced";
  EXPECT_TRUE(stripped.is_dead(WallTime()));
  EXPECT_EQ(told_leaves(), computed_leaves());
}

TEST_F(PurgesTest, APurgeOfCpRecordsLeavesOldHintsValidAndApRecordsInPlace) {
  open();
  remove("gone");
  pass(7s);
  const auto keys = dead_keys("gone").keys;
  replica->set_map(purging(6, 1, 0));
  ClusterMap map = *purging(7, 1, 1);
  for (PartitionRow& row : map.placements[0].table) row.ap_floor = 0;
  replica->set_map(share(map));
  merge("k", foreign(2, 1, "of round 0"));
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::ok);
  msg::Merge copy = merge_of("k", {});
  copy.keyspace = kCpKeyspace;
  merge(copy);
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::stale_round);
  EXPECT_EQ(purge("gone", keys), Answer::ok);
  EXPECT_TRUE(holds("gone"));
}

TEST_F(PurgesTest, AtItsSizeLimitAKeyspaceTakesOnlyWritesThatAddNothing) {
  open(1, limited(5, 1'000));
  EXPECT_EQ(mint("a", std::string(2'000, 'v')).answer, Answer::ok);
  EXPECT_EQ(mint("b", "").answer, Answer::denied);
  EXPECT_EQ(mint("a", std::string(2'001, 'v')).answer, Answer::denied);
  EXPECT_EQ(mint("a", std::string(1'999, 'v')).answer, Answer::ok);
  merge("c", foreign(2, 1, "another replica has accepted it"));
  EXPECT_TRUE(holds("c"));
  pass(1s);
  stop_and_open(limited(6, 1'000));
  replica->on_start_judged(true);
  run();
  EXPECT_EQ(mint("b", "").answer, Answer::denied) << "the restart has counted it again";
  remove("a");
  EXPECT_EQ(mint("b", "").answer, Answer::ok);
}

TEST_F(PurgesTest, WhatWasReadBeforeAPurgeIsRefusedAfterIt) {
  open();
  replica->set_map(purging(6, 3, 0));
  replica->set_map(purging(7, 3, 2));
  msg::Merge old = merge_of("k", foreign(2, 1, "w"));
  old.round = 1;
  merge(old);
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::stale_round);
  EXPECT_EQ(read("k").round, 3u);
  old.round = 2;
  merge(old);
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::ok) << "the purge is not closed yet";
  EXPECT_EQ(mint("k", "v").round, 3u);
  EXPECT_EQ(replica->counters().refused_stale_round, 1u);
}

TEST_F(PurgesTest, FallbacksTakeNoHintOfAnEarlierRound) {
  open(4, purging(5, 3, 2));
  EXPECT_TRUE(status().behind.empty());
  EXPECT_EQ(status().begun.size(), 4u);
  msg::Merge hint = merge_of("k", foreign(2, 1, "w"), {1});
  hint.round = 2;
  merge(hint);
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::stale_round);
  hint.round = 3;
  merge(hint);
  EXPECT_EQ(answers.last<msg::Merged>().answer, Answer::ok);
  EXPECT_EQ(status().behind, std::vector<PartitionKey>{partition("k")}) << "it holds the purge up";
}

// In the node's own round, a read repair could store the hint's value after its purge.
TEST_F(PurgesTest, AReadOfAHintHasTheRoundOfTheHint) {
  open(4, purging(5, 3, 0));
  msg::Merge hint = merge_of("k", foreign(2, 1, "w"), {1});
  hint.round = 3;
  merge(hint);
  replica->set_map(purging(6, 4, 1));
  run();
  EXPECT_EQ(read("no hint").round, 4u);
  EXPECT_EQ(values(read("k").record), std::vector<std::string>{"w"});
  EXPECT_EQ(read("k").round, 3u);
}

TEST_F(PurgesTest, AHintThatComesBackWithAnEarlierDiskIsPassedOver) {
  open(4);
  merge("k", foreign(2, 1, "delivered, deleted and purged"), {1});
  ASSERT_EQ(values(read("k").record).size(), 1u);
  replica->set_map(purging(6, 1, 0));
  EXPECT_EQ(values(read("k").record).size(), 1u) << "it holds the purge up, and is not lost";
  EXPECT_EQ(read("k").round, 0u);
  replica->set_map(purging(7, 1, 1));
  EXPECT_TRUE(read("k").record.is_empty());
  msg::ScanPage scan;
  scan.epoch = replica->epoch();
  scan.time_left = 5s;
  scan.keyspace = kKeyspace;
  scan.records_max = 10;
  replica->on({1}, scan);
  run();
  EXPECT_TRUE(answers.last<msg::ScanPageDone>().records.empty());
  // A new hint for the key is not taken for an old one.
  msg::Mint request = mint_of("k", "new");
  request.hint_for = {1};
  EXPECT_EQ(mint(request).round, 1u);
  EXPECT_EQ(values(read("k").record), std::vector<std::string>{"new"});
}

TEST_F(PurgesTest, ADiskThatWasSetBackBeforeAPurgeBeginsAnew) {
  open();
  mint("k", "dead by now");
  engine->sync_now();
  stop_and_open();
  const FakeStore earlier = store;
  replica->set_map(purging(6, 1, 0));
  engine->sync_now();
  start_in_doubt();
  replica->end_doubt();
  EXPECT_TRUE(holds("k")) << "a copy that has kept up stays";
  EXPECT_EQ(read("k").round, 1u);
  replica.reset();
  store = earlier;
  start_in_doubt();
  replica->end_doubt();
  EXPECT_EQ(read("k").answer, Answer::refilling) << "what it shows may have been purged since";
  drop_copy("k");
  EXPECT_FALSE(holds("k"));
  EXPECT_TRUE(read("k").refilling) << "whatever the voters know";
  EXPECT_EQ(told_leaves(), computed_leaves());
}

TEST_F(PurgesTest, AnOutdatedCopyIsKeptUntilAWholeOneIsFound) {
  start_outdated();
  pass(1h);
  run();
  EXPECT_TRUE(holds("k"));
  EXPECT_EQ(mint("k", "w").answer, Answer::refilling);
}

TEST_F(PurgesTest, AnOutdatedCopyServesAgainOnceItsLossIsAccepted) {
  start_outdated();
  replica->accept_loss({partition("k")});
  drop_copy("k");
  EXPECT_EQ(values(read("k").record), std::vector<std::string>{"v"});
}

TEST_F(PurgesTest, AnAdoptedCopyIsKeptWhileItsRoundCannotBeWritten) {
  start_outdated();
  engine->refuse_with = ErrorKind::busy;
  replica->accept_loss({partition("k")});
  engine->refuse_with.reset();
  drop_copy("k");
  pass(100ms);
  EXPECT_EQ(values(read("k").record), std::vector<std::string>{"v"});
}

TEST_F(PurgesTest, AnOutdatedCopyIsNotAdoptedBesideAWholeOne) {
  start_outdated();
  replica->accept_loss({partition("k")}, {partition("k")});
  drop_copy("k");
  EXPECT_FALSE(holds("k"));
}

TEST_F(PurgesTest, TheOnlyCopyStaysWhateverItHasMissed) {
  const auto alone = [](Epoch epoch, Round round) {
    return map_with_rows(epoch, [round](PartitionRow& row) {
      row.slots.resize(1);
      row.round = row.floor = round;
    });
  };
  open(1, alone(5, 0));
  mint("k", "v");
  replica->set_map(alone(6, 1));
  run();
  EXPECT_EQ(values(read("k").record), std::vector<std::string>{"v"});
}

TEST_F(PurgesTest, ARoundThatCannotBeWrittenHoldsThePurgeUp) {
  open();
  mint("k", "v");
  engine->refuse_with = ErrorKind::no_space;
  replica->set_map(purging(6, 1, 0));
  EXPECT_EQ(status().lagging.size(), 4U);
  engine->refuse_with.reset();
  pass(100ms);
  EXPECT_TRUE(status().lagging.empty());
  start_in_doubt();
  replica->end_doubt();
  drop_copy("k");
  EXPECT_TRUE(holds("k"));
}

TEST_F(PurgesTest, ADroppedCopyRefillsAfterARestartEvenIfItsFirstMarkHasFailed) {
  open();
  mint("k", "v");
  engine->refuse_with = ErrorKind::no_space;
  replica->set_map(purging(7, 1, 1));
  engine->refuse_with.reset();
  drop_copy("k");
  ASSERT_FALSE(holds("k"));
  become_durable();
  start_in_doubt();
  replica->end_doubt();
  EXPECT_TRUE(read("k").refilling);
}

TEST_F(PurgesTest, ItSaysHowFarItIsOnceThatIsDurable) {
  open();
  engine->sync_by_itself = false;
  replica->set_map(purging(6, 1, 0));
  msg::PurgeStatus request;
  request.epoch = replica->epoch();
  replica->on({1}, request);
  run();
  EXPECT_TRUE(answers.all<msg::PurgeStatusTold>().empty()) << "a crash could take its round back";
  become_durable();
  EXPECT_EQ(answers.all<msg::PurgeStatusTold>().size(), 1u);
}

TEST_F(PurgesTest, ACopyThatIsBehindHoldsAPurgeUpUntilItIsLevel) {
  open(1, nullptr);
  replica->begin_in_doubt(true);
  replica->set_map(purging(6, 1, 0));
  run();
  hear_that_it_is_behind();
  EXPECT_EQ(status().behind.size(), 4u);
  msg::OwedPaid paid;
  paid.epoch = replica->epoch();
  paid.level = {partition("k")};
  replica->on({1}, paid);
  pass(1s);
  EXPECT_EQ(status().behind.size(), 3u);
}

class TrimTest : public PurgesTest {
 protected:
  /// Member 2 overwrites what this one has minted, and has seen 40 more actors.
  void SetUp() override {
    open();
    first = mint("k", "first").record;
    last = foreign(2, 1, "last");
    last.siblings[0].timestamp = first.newest_timestamp();
    Record grown = last;
    grown.context.join(first.context);
    for (Birth birth = 1; birth <= 40; ++birth) grown.context.see(Dot{Actor(3, birth), 1});
    merge("k", grown);
  }
  Record first, last;
};

TEST_F(TrimTest, ALongClockIsTrimmedOnceItHasRested) {
  EXPECT_TRUE(status().dead.empty());
  pass(7s);
  EXPECT_EQ(status().dead.size(), 1u);
  const auto keys = dead_keys("k").keys;
  ASSERT_EQ(keys.size(), 1u);
  EXPECT_NE(keys[0].digest, read("k").digest) << "nobody is to take it for a dead one";
  EXPECT_EQ(purge("k", keys), Answer::ok);
  EXPECT_EQ(read("k").record, last);
  EXPECT_EQ(told_leaves(), computed_leaves());
  EXPECT_EQ(replica->counters().clocks_trimmed, 1u);
  EXPECT_TRUE(status().dead.empty());
  EXPECT_TRUE(dead_keys("k").keys.empty());
}

TEST_F(TrimTest, AContextFromBeforeCoversNoLaterPut) {
  pass(7s);
  ASSERT_EQ(purge("k", dead_keys("k").keys), Answer::ok);
  EXPECT_FALSE(first.context.covers(mint("k", "next").record.siblings.at(0).dot));
}

TEST_F(TrimTest, ARecordThatHasChangedKeepsItsClock) {
  pass(7s);
  const auto keys = dead_keys("k").keys;
  const Record changed = mint("k", "next").record;
  EXPECT_EQ(purge("k", keys), Answer::ok);
  EXPECT_EQ(read("k").record, changed);
  EXPECT_TRUE(dead_keys("k").keys.empty()) << "its put may still be tried again";
}

}  // namespace
}  // namespace kv::test
