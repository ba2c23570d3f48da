#include "libkv/node/store/leaves.h"

#include <functional>
#include <vector>

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/model/short_nodes.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/node/formats/number_row.h"
#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

class LeavesTest : public ReplicaTest {
 protected:
  msg::LeafKeysTold leaf_keys(const std::string& key, std::vector<uint32_t> leaves,
                              uint32_t keys_max = 0) {
    msg::LeafKeys request;
    request.epoch = replica->epoch();
    request.partition = partition(key);
    request.leaves = std::move(leaves);
    request.keys_max = keys_max;
    replica->on({1}, request);
    run();
    return answers.last<msg::LeafKeysTold>();
  }
  static uint32_t leaf(const std::string& key) {
    return leaf_of_key(kPartitionBits, kKeyspace, key);
  }
  /// The process dies; the next has read nothing yet.
  void crash_and_begin() {
    replica.reset();
    engine = std::make_unique<FakeEngine>(&store);
    answers = {};
    begin();
  }
  void begin() {
    auto opened =
        Replica::open(process.environment(), *engine, *meta, 1, settings, answers, answers);
    ASSERT_TRUE(opened) << opened.error().what;
    replica = std::move(*opened);
    replica->set_map(share(make_map()));
  }
  /// Own data of many keys, as another life has left it.
  void have_keys(int count) {
    for (int i = 0; i < count; ++i) {
      StoredRecord stored;
      stored.record = foreign(2, 1, "v");
      store.rows[own_key("k" + std::to_string(i))] = encode_stored_record(stored);
    }
  }
  /// Leaves as the first release stores them: rows written with the records, and empty marks.
  void have_old_leaves() {
    for (PartitionId id = 0; id < 1u << kPartitionBits; ++id)
      store.rows[partition_row_key(Space::leaf, {kPlacement, id})] = "";
    for (const auto& [key, value] : std::map(store.rows)) {
      const auto parsed = parse_record_key(key);
      if (!parsed || parsed->space != Space::own) continue;
      const auto stored = decode_stored_record(SharedBytes::copy_of(value));
      const Token token = token_of(parsed->keyspace, parsed->name);
      std::string row;
      append_word(row, leaf_hash(parsed->keyspace, token, digest_of(stored->record)));
      append_word(row, uint16_t{1});
      const std::string at =
          leaf_key(parsed->partition, MerkleTree::leaf_of(token, kPartitionBits));
      ASSERT_TRUE(store.rows.emplace(at, row).second) << "two keys in a leaf";
    }
  }
  /// Damage takes the record, and not its leaf.
  void lose_a_record(const std::string& key) {
    store.rows.erase(own_key(key));
    store.flushed_rows.erase(own_key(key));
    store.corruption = {{"000001.log", 17, "a record fails its checksum",
                         partition_range(Space::own, partition(key))}};
  }
  void expect_the_next_start_reads_them() {
    engine->flush();
    EXPECT_EQ(replica->counters().trees_stored, 4u);
    crash_and_open();
    EXPECT_FALSE(has_walked_over_data());
    EXPECT_EQ(told_leaves(), computed_leaves());
  }
  /// Of its slots: beside them it looks for copies that have moved.
  bool has_walked_over_data() const {
    return std::any_of(
        engine->iterated.begin(), engine->iterated.end(), [](const std::string& from) {
          const auto held = partition_of_key(from);
          const bool is_own = !from.empty() && static_cast<Space>(from.front()) == Space::own;
          // A start reads the cp keyspace in any case, to find its intents.
          return is_own && held && held->partition < 1U << kPartitionBits &&
                 from != keyspace_range(Space::own, *held, kCpKeyspace).from;
        });
  }
};

TEST_F(LeavesTest, AStartReadsThemFromTheDiskAndNotTheData) {
  open();
  EXPECT_TRUE(has_walked_over_data());  // The first has to.
  for (int i = 0; i < 300; ++i) {
    mint("k" + std::to_string(i % 200), "v" + std::to_string(i));
    if (i % 125 == 124) engine->flush();
  }
  const auto before = told_leaves();
  crash_and_open();
  EXPECT_FALSE(has_walked_over_data());
  EXPECT_EQ(replica->counters().trees_ready, 4u);
  EXPECT_EQ(told_leaves(), before);
  EXPECT_EQ(told_leaves(), computed_leaves());
  EXPECT_EQ(replica->counters().keys, 200u);
}

TEST_F(LeavesTest, WritesBeforeTheyAreReadCount) {
  open();
  for (int i = 0; i < 200; ++i) mint("k" + std::to_string(i), "v");
  engine->flush();
  for (int life = 0; life < 3; ++life) {
    crash_and_begin();
    merge("k3", foreign(2, 1, "w" + std::to_string(life)));
    mint("new" + std::to_string(life), "before anything was read");
    EXPECT_LT(replica->counters().trees_stored, 4u);
  }
  run();
  EXPECT_FALSE(has_walked_over_data());
  EXPECT_EQ(told_leaves(), computed_leaves());
  EXPECT_EQ(replica->counters().keys, 203u);
  EXPECT_EQ(replica->counters().trees_stored, 4u);
  expect_the_next_start_reads_them();
}

// A member that is busy from its first moment reads its rows all the same, and not its data.
TEST_F(LeavesTest, NorDoTheyMakeTheRowsUseless) {
  open();
  for (int i = 0; i < 200; ++i) mint("k" + std::to_string(i), "v");
  engine->flush();
  crash_and_begin();
  int writes = 0;
  do {
    mint("k" + std::to_string(writes * 7 % 250), "w");
    ++writes;
  } while (scheduler.run_one());
  EXPECT_EQ(replica->counters().trees_ready, 4u);
  EXPECT_FALSE(has_walked_over_data());
  EXPECT_EQ(told_leaves(), computed_leaves());
  expect_the_next_start_reads_them();
}

// Keys that were deleted, and purged, since the last flush.
TEST_F(LeavesTest, WhatIsGoneSinceTheFlushDoesNotCount) {
  open();
  for (int i = 0; i < 3'000; ++i) mint("k" + std::to_string(i), "v");
  engine->flush();
  replica.reset();
  for (int i = 0; i < 3'000; i += 2) store.rows.erase(own_key("k" + std::to_string(i)));
  crash_and_open();
  EXPECT_FALSE(has_walked_over_data());
  EXPECT_EQ(told_leaves(), computed_leaves());
  EXPECT_EQ(replica->counters().keys, 1'500u);
}

// The engine flushes what a start has recovered before anybody knows its leaves.
TEST_F(LeavesTest, AFlushWithoutThemMakesThemUseless) {
  open();
  for (int i = 0; i < 50; ++i) mint("k" + std::to_string(i), "v");
  engine->flush();
  mint("k7", "w");
  replica.reset();
  engine->flush();
  crash_and_open();
  EXPECT_TRUE(has_walked_over_data());
  EXPECT_EQ(told_leaves(), computed_leaves());
  expect_the_next_start_reads_them();
}

// A flush to a full disk leaves out what the log has newer versions of.
TEST_F(LeavesTest, NorAreThoseOfAFlushThatLeftSomethingOutBelieved) {
  open();
  mint("k7", "v");
  engine->flush();
  mint("k7", "w");
  engine->flush(own_key("k7"));
  crash_and_open();
  EXPECT_EQ(told_leaves(), computed_leaves());
  expect_the_next_start_reads_them();
}

TEST_F(LeavesTest, ThoseOfTheFirstReleaseAreReadUntilTheFirstWrite) {
  have_keys(40);
  have_old_leaves();
  open();
  EXPECT_FALSE(has_walked_over_data());
  EXPECT_EQ(told_leaves(), computed_leaves());
  crash_and_open();
  EXPECT_FALSE(has_walked_over_data());
  merge("k7", foreign(3, 1, "w"));
  crash_and_open();
  EXPECT_EQ(told_leaves(), computed_leaves());
  expect_the_next_start_reads_them();
}

TEST_F(LeavesTest, AfterDamageNoneOnTheDiskIsBelieved) {
  open();
  for (int i = 0; i < 50; ++i) mint("k" + std::to_string(i), "v");
  engine->flush();
  replica.reset();
  lose_a_record("k7");
  crash_and_open();
  EXPECT_EQ(told_leaves(), computed_leaves());
  store.corruption.clear();
  expect_the_next_start_reads_them();
}

TEST_F(LeavesTest, NorInTheNextLifeIfThisOneIsShort) {
  open();
  for (int i = 0; i < 50; ++i) mint("k" + std::to_string(i), "v");
  engine->flush();
  replica.reset();
  lose_a_record("k7");
  crash_and_begin();
  store.corruption.clear();
  crash_and_open();
  EXPECT_EQ(told_leaves(), computed_leaves());
}

TEST_F(LeavesTest, WhereTheirRowsAreDamagedTheyAreBuiltFromTheData) {
  open();
  for (int i = 0; i < 50; ++i) mint("k" + std::to_string(i), "v");
  engine->flush();
  replica.reset();
  engine = std::make_unique<FakeEngine>(&store);
  engine->damaged = {leaf_key(partition("k7"), leaf("k7"))};
  begin();
  run();
  EXPECT_EQ(replica->counters().trees_unreadable, 0u);
  EXPECT_TRUE(has_walked_over_data());
  EXPECT_EQ(told_leaves(), computed_leaves());
  EXPECT_EQ(replica->counters().trees_stored, 3u);
  expect_the_next_start_reads_them();
}

TEST_F(LeavesTest, WhatAnOlderLifeLeftOfThemIsReplaced) {
  have_keys(40);
  const std::string sum = encode_number_row(77) + std::string("\1\0", 2);
  store.rows[leaf_key(partition("k7"), leaf("k7"))] = sum;
  for (uint32_t other = 0; other < 1u << 18; other += 1u << 10)
    store.rows[leaf_key(partition("k7"), other)] = sum;
  open();
  EXPECT_EQ(told_leaves(), computed_leaves());
  expect_the_next_start_reads_them();
}

TEST_F(LeavesTest, WithoutRoomTheyAreStoredLater) {
  have_keys(100);
  engine = std::make_unique<FakeEngine>(&store);
  engine->refuse_with = ErrorKind::no_space;
  begin();
  run();
  EXPECT_EQ(replica->counters().trees_ready, 4u);
  EXPECT_EQ(replica->counters().trees_stored, 0u);
  EXPECT_EQ(told_leaves(), computed_leaves());
  engine->refuse_with.reset();
  merge("k3", foreign(3, 1, "w"));
  expect_the_next_start_reads_them();
}

// On a full disk damage is noted later; until then no row is read, and then there is none.
TEST_F(LeavesTest, AfterDamageOnAFullDiskNeither) {
  open();
  for (int i = 0; i < 50; ++i) mint("k" + std::to_string(i), "v");
  engine->flush();
  replica.reset();
  lose_a_record("k7");
  engine = std::make_unique<FakeEngine>(&store);
  engine->refuse_with = ErrorKind::no_space;
  begin();
  run();
  pass(100ms);
  EXPECT_EQ(replica->counters().trees_ready, 0u);
  engine->refuse_with.reset();
  pass(100ms);
  run();
  EXPECT_EQ(told_leaves(), computed_leaves());
  for (int i = 0; i < 4; ++i) {
    EXPECT_TRUE(replica->checks().check_next());
    run();
  }
  EXPECT_EQ(replica->counters().leaves_differing, 0u);
  store.corruption.clear();
  expect_the_next_start_reads_them();
}

TEST_F(LeavesTest, WhatCouldNotBeReadIsNotStoredAsItWas) {
  open();
  for (int i = 0; i < 50; ++i) mint("k" + std::to_string(i), "v");
  engine->flush();
  // The check meets damage, and there is no room to strike the mark.
  engine->damaged = {own_key("k7")};
  engine->refuse_with = ErrorKind::no_space;
  for (int i = 0; i < 4; ++i) {
    EXPECT_TRUE(replica->checks().check_next());
    run();
  }
  EXPECT_EQ(replica->counters().trees_unreadable, 1u);
  // The block is gone; what is left can be read.
  engine->refuse_with.reset();
  engine->damaged.clear();
  WriteBatch batch;
  batch.remove(own_key("k7"));
  ASSERT_TRUE(engine->apply(batch, Durability::always));
  pass(limits::unreadable_retry_interval + 1s);
  run();
  EXPECT_EQ(replica->counters().trees_unreadable, 0u);
  EXPECT_EQ(told_leaves(), computed_leaves());
  expect_the_next_start_reads_them();
}

TEST_F(LeavesTest, APartitionThatWasAwayHasThemAsItLeft) {
  open();
  for (int i = 0; i < 50; ++i) mint("k" + std::to_string(i), "v");
  for (Epoch epoch = 6; epoch < 12; epoch += 2) {
    replica->set_map(map_with_rows(epoch, [](PartitionRow& row) { row.slots[0].owner = 6; }));
    EXPECT_EQ(replica->counters().keys, 0u);
    replica->set_map(map_with_rows(epoch + 1, [](PartitionRow&) {}));
    merge("k7", foreign(2, epoch, "before they are read"));
    if (epoch == 8) run();
    if (epoch == 10) engine->flush();
    merge("k8", foreign(2, epoch, "perhaps after"));
  }
  crash_and_open(map_with_rows(20, [](PartitionRow&) {}));
  EXPECT_EQ(told_leaves(), computed_leaves());
  EXPECT_EQ(replica->counters().keys, 50u);
}

class LeavesAfterDropTest : public LeavesTest {
 protected:
  /// Writes 100 keys that stay, and `count` keys of the keyspace that will be dropped.
  void write_both_keyspaces(int count, size_t value_bytes = 1) {
    open();
    const std::string value(value_bytes, 'v');
    for (int i = 0; i < 100; ++i) mint("k" + std::to_string(i), value);
    for (int i = 0; i < count; ++i) {
      msg::Merge other = merge_of("k" + std::to_string(i), foreign(2, 1, value));
      other.keyspace = kOtherKeyspace;
      merge(other);
    }
    engine->flush();
  }
  static MapPointer map_after_drop() {
    ClusterMap map = make_map(6);
    std::erase_if(map.keyspaces, [](const Keyspace& each) { return each.id == kOtherKeyspace; });
    map.dropped = {kOtherKeyspace};
    return share(std::move(map));
  }
  void drop_keyspace() {
    replica->set_map(map_after_drop());
    run();
    ASSERT_EQ(replica->counters().keys, 100U);
  }
  [[nodiscard]] size_t leaf_rows() const {
    const KeyRange range = space_range(Space::leaf);
    const auto& rows = engine->rows();
    return static_cast<size_t>(
        std::distance(rows.lower_bound(range.from), rows.lower_bound(range.to)));
  }
  /// Drops the keyspace. Only a drop of ranges takes the stored leaves with it.
  bool drops_as_ranges() {
    const size_t before = leaf_rows();
    drop_keyspace();
    return leaf_rows() < before;
  }
  void expect_right_trees_after_a_crash() {
    crash_and_open(map_after_drop());
    EXPECT_EQ(replica->counters().keys, 100U);
    EXPECT_EQ(told_leaves(), computed_leaves());
  }
};

// A removal for each empty leaf would take megabytes, which a full disk does not have.
TEST_F(LeavesAfterDropTest, OnlyLeavesWithKeysAreStored) {
  write_both_keyspaces(100);
  drop_keyspace();
  engine->flush();
  EXPECT_EQ(engine->rows_removed_by_flushes, 0U);
  expect_right_trees_after_a_crash();
}

TEST_F(LeavesAfterDropTest, OnAFullDiskTheNewTreesAreStoredOnlyOnceThereIsRoom) {
  write_both_keyspaces(100);
  replica->note_full_disk(true);
  drop_keyspace();
  engine->flush();
  EXPECT_EQ(leaf_rows(), 0U);
  replica->note_full_disk(false);
  engine->flush();
  EXPECT_EQ(replica->counters().trees_stored, 4U);
  expect_right_trees_after_a_crash();
}

TEST_F(LeavesAfterDropTest, AKeyspaceUnderAnEighthIsRemovedKeyByKey) {
  write_both_keyspaces(10, 250'000);
  EXPECT_FALSE(drops_as_ranges());
}

TEST_F(LeavesAfterDropTest, OnAFullDiskItIsDroppedAsRanges) {
  write_both_keyspaces(10, 250'000);
  replica->note_full_disk(true);
  EXPECT_TRUE(drops_as_ranges());
}

TEST_F(LeavesAfterDropTest, OnAFullDiskAVerySmallKeyspaceIsStillRemovedKeyByKey) {
  write_both_keyspaces(10);
  replica->note_full_disk(true);
  EXPECT_FALSE(drops_as_ranges());
}

TEST_F(LeavesAfterDropTest, NoReservedSegmentIsSpentOnRemovingKeyByKey) {
  write_both_keyspaces(10);
  engine->is_on_reserved_segments = true;
  EXPECT_TRUE(drops_as_ranges());
}

TEST_F(LeavesTest, EachPartitionIsReadThroughInTime) {
  open();
  for (int i = 0; i < 20; ++i) mint("k" + std::to_string(i), "v");
  engine->flush();
  crash_and_open();
  WriteBatch batch;
  batch.remove(own_key("k3"));
  ASSERT_TRUE(engine->apply(batch, Durability::always));
  EXPECT_NE(told_leaves(), computed_leaves());
  EXPECT_FALSE(has_walked_over_data());
  for (int i = 0; i < 6; ++i) {
    pass(limits::partition_check_interval);
    run();
  }
  EXPECT_EQ(replica->counters().leaves_differing, 1u);
  EXPECT_EQ(told_leaves(), computed_leaves());
}

TEST_F(LeavesTest, KeptUpToDateTheyAreWhatTheDataGives) {
  Random random(7);
  open();
  uint64_t counter = 0;
  for (int i = 0; i < 600; ++i) {
    const std::string key = "k" + std::to_string(random.below(40));
    switch (random.below(4)) {
      case 0:
        merge(key, foreign(2, ++counter, "m"));
        break;
      case 1: {
        msg::Mint request = mint_of(key, "");
        request.tombstone = true;
        mint(request);
        break;
      }
      case 2:
        engine->cold.insert(own_key(key));
        mint(key, "later");
        if (random.chance(0.5)) merge(key, foreign(3, ++counter, "behind it"));
        break;
      default:
        mint(key, "v" + std::to_string(i));
    }
    if (random.chance(0.3)) {
      while (engine->waiting_reads() > 0) engine->answer_read();
    }
  }
  while (engine->waiting_reads() > 0) engine->answer_read();
  EXPECT_EQ(told_leaves(), computed_leaves());
  const auto before = told_leaves();
  crash_and_open();
  EXPECT_EQ(told_leaves(), before);
}

TEST_F(LeavesTest, WritesDuringTheBuildCount) {
  have_keys(6000);  // More than one slice in each partition.
  crash_and_begin();
  EXPECT_GT(replica->counters().trees_building, 0u);
  // Old keys change and new ones come between the slices of the walk, in partitions that were
  // walked, are being walked, and will be.
  int writes = 0;
  do {
    merge("k" + std::to_string(writes * 17 % 6000), foreign(3, 1, "w"));
    merge("new" + std::to_string(writes), foreign(3, 1, "w"));
    ++writes;
  } while (scheduler.run_one());
  EXPECT_GT(writes, 10);
  EXPECT_EQ(replica->counters().trees_ready, 4u);
  EXPECT_EQ(told_leaves(), computed_leaves());
}

TEST_F(LeavesTest, UntilItIsBuiltATreeIsNotTold) {
  open(1, nullptr);
  replica->set_map(share(make_map()));
  EXPECT_EQ(root("k"), ~uint64_t{0});
  msg::TreeLeaves request;
  request.epoch = 5;
  request.partition = partition("k");
  replica->on({1}, request);
  EXPECT_EQ(answers.last<msg::TreeLeavesTold>().answer, Answer::busy);
  run();
  EXPECT_EQ(root("k"), 0u);  // Built, and empty.
}

TEST_F(LeavesTest, EqualRecordsHaveEqualRoots) {
  open(1);
  merge("k", foreign(3, 1, "a"));
  merge("k", foreign(3, 2, "b"));
  const uint64_t one = root("k");
  store = {};
  durable_meta = {};
  meta = open_memory_meta(&durable_meta);
  open(2);
  merge("k", foreign(3, 2, "b"));
  EXPECT_NE(one, 0u);
  EXPECT_EQ(root("k") == one, digest_of(read("k").record) == digest_of(foreign(3, 2, "b")));
  merge("k", foreign(3, 1, "a"));
  EXPECT_EQ(root("k"), one);
}

TEST_F(LeavesTest, OnlyKeysOfTheLeavesAskedForAreListed) {
  open();
  for (int i = 0; i < 50; ++i) mint("k" + std::to_string(i), "v");
  const msg::LeafKeysTold told = leaf_keys("k7", {leaf("k7")});
  ASSERT_EQ(told.answer, Answer::ok);
  bool found = false;
  for (const msg::KeyDigest& key : told.keys) {
    const std::string name(key.key.view());
    EXPECT_EQ(leaf(name), leaf("k7"));
    EXPECT_EQ(partition(name), partition("k7"));
    EXPECT_EQ(key.digest, digest_of(read(name).record));
    found = found || name == "k7";
  }
  EXPECT_TRUE(found);
}

TEST_F(LeavesTest, ShortNodesAreThoseOfTheTree) {
  open();
  for (int i = 0; i < 50; ++i) mint("k" + std::to_string(i), "v");
  msg::TreeLeaves request;
  request.epoch = 5;
  request.partition = partition("k");
  request.level = 1;
  request.within = {0};
  replica->on({1}, request);
  TreeNodes nodes = answers.last<msg::TreeLeavesTold>().leaves;
  ASSERT_FALSE(nodes.empty());
  request.salt = 3;
  replica->on({1}, request);
  EXPECT_TRUE(answers.last<msg::TreeLeavesTold>().leaves.empty());
  for (auto& [place, hash] : nodes) hash = short_hash(hash, 3);
  EXPECT_EQ(decode_short_nodes({0}, answers.last<msg::TreeLeavesTold>().short_nodes), nodes);

  request.level = 0;
  request.salt = 0;
  request.within.clear();
  replica->on({1}, request);
  nodes = answers.last<msg::TreeLeavesTold>().leaves;
  ASSERT_GT(nodes.size(), 1u);
  request.salt = 3;
  uint32_t empty = 0;
  while (std::any_of(nodes.begin(), nodes.end(), [&](auto& leaf) { return leaf.first == empty; }))
    ++empty;
  for (const auto& [leaf, hash] : nodes) request.leaves.push_back(leaf);
  request.leaves.insert(request.leaves.end(), {empty, ~uint32_t{0}});
  replica->on({1}, request);
  for (auto& [place, hash] : nodes) hash = short_hash(hash, 3);
  const std::string told = answers.last<msg::TreeLeavesTold>().short_nodes;
  EXPECT_EQ(decode_short_leaves(request.leaves, told), nodes);
  EXPECT_EQ(decode_short_leaves(request.leaves, told + "x"), std::nullopt);
}

TEST_F(LeavesTest, ListingGoesOnBehindTheLastKey) {
  open();
  std::vector<uint32_t> leaves;
  std::set<std::string> expected;
  for (int i = 0; i < 60; ++i) {
    const std::string key = "k" + std::to_string(i);
    mint(key, "v");
    if (partition(key) != partition("k0")) continue;
    leaves.push_back(leaf(key));
    expected.insert(key);
  }
  std::sort(leaves.begin(), leaves.end());
  std::set<std::string> listed;
  msg::LeafKeys request;
  request.epoch = 5;
  request.partition = partition("k0");
  request.leaves = leaves;
  request.keys_max = 4;
  bool more = true;
  while (more) {
    replica->on({1}, request);
    run();
    const msg::LeafKeysTold& told = answers.last<msg::LeafKeysTold>();
    ASSERT_LE(told.keys.size(), 4u);
    ASSERT_FALSE(told.keys.empty());
    for (const msg::KeyDigest& key : told.keys) listed.insert(std::string(key.key.view()));
    request.after_keyspace = kKeyspace;
    request.after = std::string(told.keys.back().key.view());
    more = told.more;
  }
  EXPECT_EQ(listed, expected);
}

TEST_F(LeavesTest, KeysThatTheAskerHoldsAlikeAreNotListed) {
  open();
  std::vector<std::string> keys;
  msg::LeafKeys request;
  for (int i = 0; keys.size() < 6; ++i) {
    const std::string key = "k" + std::to_string(10 + i);
    if (partition(key) != partition("k10")) continue;
    mint(key, "v");
    keys.push_back(key);
    request.leaves.push_back(leaf(key));
  }
  std::sort(request.leaves.begin(), request.leaves.end());
  request.epoch = 5;
  request.partition = partition("k10");
  const auto hash_of = [](const std::string& key, const Hash128& digest) {
    return leaf_hash(kKeyspace, token_of(kKeyspace, key), digest);
  };
  request.held = {hash_of(keys[0], digest_of(read(keys[0]).record)), hash_of(keys[1], Hash128{}),
                  hash_of(keys[3], digest_of(read(keys[3]).record))};
  request.last_keyspace = kKeyspace;
  request.last = keys[3];
  for (const uint64_t salt : {0, 5}) {
    request.salt = salt;
    if (salt != 0)
      for (uint64_t& hash : request.held) hash = short_hash(hash, salt);
    replica->on({1}, request);
    run();
    const msg::LeafKeysTold& told = answers.last<msg::LeafKeysTold>();
    EXPECT_TRUE(told.compared);
    EXPECT_TRUE(told.keys.empty());
    EXPECT_EQ(told.lacked, std::vector<uint32_t>{1});
    std::vector<std::string> listed;
    for (const msg::KeyAge& key : told.unlike) listed.emplace_back(key.key.view());
    EXPECT_EQ(listed, (std::vector<std::string>{keys[1], keys[2]}));
  }

  request.held.assign(limits::repair_keys_per_page + 1, 0);
  replica->on({1}, request);
  EXPECT_EQ(answers.last<msg::LeafKeysTold>().answer, Answer::invalid);
}

TEST_F(LeavesTest, ADamagedPartitionIsNotComparedAndIsListedForRepair) {
  open();
  mint("k", "v");
  replica.reset();
  engine = std::make_unique<FakeEngine>(&store);
  engine->damaged = {own_key("k")};
  begin();
  run();
  EXPECT_EQ(root("k"), ~uint64_t{0});
  EXPECT_EQ(leaf_keys("k", {leaf("k")}).answer, Answer::corrupt);
  msg::OwedList request;
  replica->on({1}, request);
  EXPECT_EQ(answers.last<msg::OwedTold>().damaged, std::vector<PartitionKey>{partition("k")});
  EXPECT_TRUE(answers.last<msg::OwedTold>().refilling.empty()) << "it serves its other keys";
}

// Else it would be taken for one that is merely behind, and never catch up.
TEST_F(LeavesTest, WhoeverMeetsDamageHasTheWholeCopyReadThrough) {
  const std::vector<std::function<void()>> meetings = {
      [&] { read("k"); },
      [&] { mint("k", "w"); },
      [&] { merge("k", foreign(2, 9, "w")); },
      [&] {
        msg::Fetch fetch;
        fetch.epoch = 5;
        fetch.keys = {{kKeyspace, bytes("k")}};
        replica->on({1}, fetch);
      },
  };
  for (const auto& meet : meetings) {
    store = {};
    open();
    mint("k", "v");
    engine->damaged = {own_key("k")};
    meet();
    run();
    EXPECT_EQ(replica->counters().trees_unreadable, 1u);
    replica->on({1}, msg::OwedList{});
    EXPECT_EQ(answers.last<msg::OwedTold>().damaged, std::vector<PartitionKey>{partition("k")});
  }
}

TEST_F(LeavesTest, AlsoIfItsTreeWasNotThereYet) {
  open();
  mint("k", "v");
  engine->flush();
  crash_and_begin();
  engine->damaged = {own_key("k")};
  read("k");
  run();
  EXPECT_EQ(replica->counters().trees_unreadable, 0u);  // Its rows have told all.
  pass(100ms);
  run();
  EXPECT_EQ(replica->counters().trees_unreadable, 1u);
}

TEST_F(LeavesTest, WhereOneBlockHasRottedAllPartitionsAreLookedThroughSoon) {
  open();
  std::map<PartitionKey, std::string> a_key;
  for (int i = 0; i < 40; ++i) {
    mint("k" + std::to_string(i), "v");
    a_key[partition("k" + std::to_string(i))] = own_key("k" + std::to_string(i));
  }
  ASSERT_EQ(a_key.size(), 4u);
  for (const auto& [partition, key] : a_key) engine->damaged.insert(key);
  pass(1min);
  run();
  EXPECT_EQ(replica->counters().trees_unreadable, 0u);  // Nobody has read anything.
  read("k39");
  for (int i = 0; i < 8; ++i) {
    run();
    pass(limits::partition_check_pause);
  }
  EXPECT_EQ(replica->counters().trees_unreadable, 4u);
}

// Else a crash here could take back what another member struck its debt for.
TEST_F(LeavesTest, WhatIsComparedIsToldOnceItIsDurable) {
  open();
  engine->sync_by_itself = false;
  merge("k", foreign(2, 1, "v"));
  msg::TreeRoots roots;
  roots.epoch = 5;
  roots.partitions = {partition("k")};
  replica->on({1}, roots);
  msg::TreeLeaves leaves;
  leaves.epoch = 5;
  leaves.partition = partition("k");
  replica->on({1}, leaves);
  msg::LeafKeys keys;
  keys.epoch = 5;
  keys.partition = partition("k");
  keys.leaves = {leaf("k")};
  replica->on({1}, keys);
  msg::Fetch fetch;
  fetch.epoch = 5;
  fetch.keys = {{kKeyspace, bytes("k")}};
  replica->on({1}, fetch);
  run();
  EXPECT_GT(engine->syncs_asked, 0);
  EXPECT_TRUE(answers.all<msg::TreeRootsTold>().empty());
  EXPECT_TRUE(answers.all<msg::TreeLeavesTold>().empty());
  EXPECT_TRUE(answers.all<msg::LeafKeysTold>().empty());
  EXPECT_TRUE(answers.all<msg::Fetched>().empty());
  engine->sync_now();
  EXPECT_EQ(answers.last<msg::TreeRootsTold>().roots.size(), 1u);
  EXPECT_EQ(answers.last<msg::TreeLeavesTold>().leaves.size(), 1u);
  EXPECT_EQ(answers.last<msg::LeafKeysTold>().keys.size(), 1u);
  EXPECT_EQ(answers.last<msg::Fetched>().records.size(), 1u);
}

TEST_F(LeavesTest, WithAFailedLogNothingIsCompared) {
  open();
  merge("k", foreign(2, 1, "v"));
  engine->sync_by_itself = false;
  merge("k", foreign(2, 2, "w"));
  engine->fail_sync();
  msg::TreeRoots roots;
  roots.epoch = 5;
  roots.partitions = {partition("k")};
  replica->on({1}, roots);
  EXPECT_EQ(answers.last<msg::TreeRootsTold>().answer, Answer::io);
  EXPECT_TRUE(answers.last<msg::TreeRootsTold>().roots.empty());
  EXPECT_EQ(leaf_keys("k", {leaf("k")}).answer, Answer::io);
  msg::Fetch fetch;
  fetch.epoch = 5;
  fetch.keys = {{kKeyspace, bytes("k")}};
  replica->on({1}, fetch);
  EXPECT_EQ(answers.last<msg::Fetched>().answer, Answer::io);
}

TEST_F(LeavesTest, WhatCouldNotBeReadIsTriedAgain) {
  open();
  mint("k", "v");
  replica.reset();
  engine = std::make_unique<FakeEngine>(&store);
  engine->damaged = {own_key("k")};
  begin();
  run();
  EXPECT_EQ(replica->counters().trees_unreadable, 1u);
  pass(limits::unreadable_retry_interval + 1s);
  run();
  EXPECT_EQ(replica->counters().trees_unreadable, 1u);  // It is still damaged.
  EXPECT_EQ(root("k"), ~uint64_t{0});
  engine->damaged.clear();
  replica->on_tick();
  run();
  EXPECT_EQ(root("k"), ~uint64_t{0});  // Not before its time.
  pass(limits::unreadable_retry_interval + 1s);
  merge("during", foreign(2, 1, "the walk"));
  run();
  EXPECT_EQ(replica->counters().trees_unreadable, 0u);
  EXPECT_EQ(replica->counters().trees_ready, 4u);
  EXPECT_EQ(told_leaves(), computed_leaves());
}

TEST_F(LeavesTest, TheCheckFindsWhatChangedBehindItsBack) {
  open();
  for (int i = 0; i < 20; ++i) mint("k" + std::to_string(i), "v");
  const auto check_all = [&] {
    for (int i = 0; i < 4; ++i) {
      EXPECT_TRUE(replica->checks().check_next());
      merge("during" + std::to_string(i), foreign(2, 1, "the check"));
      run();
    }
  };
  check_all();
  EXPECT_EQ(replica->counters().leaves_differing, 0u);
  WriteBatch batch;
  batch.remove(own_key("k3"));
  ASSERT_TRUE(engine->apply(batch, Durability::always));
  EXPECT_NE(told_leaves(), computed_leaves());
  check_all();
  EXPECT_EQ(replica->counters().leaves_differing, 1u);
  EXPECT_EQ(told_leaves(), computed_leaves());
  expect_the_next_start_reads_them();
}

TEST_F(LeavesTest, ChecksThatAreAskedForFollowEachOtherAndCountDamage) {
  open();
  for (int i = 0; i < 50; ++i) mint("k" + std::to_string(i), "v");
  const std::vector<PartitionKey> all = replica->held();
  engine->damaged = {own_key("k7")};
  EXPECT_TRUE(replica->checks().check_next());  // It may have passed the damage too early.
  replica->checks().ask(all);
  EXPECT_EQ(replica->checks().progress(all).left, 4u);
  run();
  pass(100ms);
  run();
  EXPECT_EQ(replica->checks().progress(all).left, 0u);
  EXPECT_EQ(replica->checks().progress(all).damaged, 1u);
  engine->damaged.clear();
  replica->checks().ask(all);
  run();
  EXPECT_EQ(replica->checks().progress(all).left, 0u);
  EXPECT_EQ(replica->checks().progress(all).damaged, 0u);
}

TEST_F(LeavesTest, NobodyWaitsForTheCheckOfAPartitionThatHasMovedAway) {
  open();
  const std::vector<PartitionKey> all = replica->held();
  replica->checks().ask(all);
  bool is_first = true;
  replica->set_map(map_with_rows(6, [&is_first](PartitionRow& row) {
    if (std::exchange(is_first, false)) row.slots[0].owner = 6;
  }));
  run();
  EXPECT_EQ(replica->checks().progress(all).copies, 3u);
  EXPECT_EQ(replica->checks().progress(all).left, 0u);
}

TEST_F(LeavesTest, APartitionThatIsGivenAgainIsBuiltAnew) {
  open();
  mint("k", "v");
  const uint64_t before = root("k");
  replica->set_map(map_with_rows(6, [](PartitionRow& row) { row.slots[0].owner = 6; }));
  EXPECT_EQ(root("k"), ~uint64_t{0});
  replica->set_map(map_with_rows(7, [](PartitionRow&) {}));
  replica->set_map(map_with_rows(8, [](PartitionRow& row) { row.slots[0].owner = 6; }));
  replica->set_map(map_with_rows(9, [](PartitionRow&) {}));  // While the first walk still runs.
  run();
  EXPECT_EQ(root("k"), before);
}

}  // namespace
}  // namespace kv::test
