// A table copy between replicas on real engines. Member 4 takes over the slot of member 1.
#include "libkv/repair/machines/table_copy.h"

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/kit/storage_world.h"
#include "tests/unit/node/replica_fixture.h"

namespace kv::test {
namespace {

constexpr PartitionKey kCopied{kPlacement, 0};

MapPointer moving_map(Epoch epoch = 5, Round round = 0, Round floor = 0) {
  ClusterMap map = make_map(epoch);
  PartitionRow& row = map.placements[0].table[0];
  row.slots[0] = {1, 4, SlotStage::write_both};
  row.fallbacks = {5};
  row.round = round;
  row.floor = floor;
  return share(std::move(map));
}

struct CopyMember {
  explicit CopyMember(MemberNumber own) : number(own), world(own) { restart(); }

  void restart() {
    replica.reset();
    EXPECT_TRUE(world.open());
    ReplicaSettings settings;
    settings.copied_table_keys = 20;
    replica = Replica::open(world.environment->environment(), *world.engine, world.metadata(),
                            number, settings, answers, answers)
                  .value();
    replica->set_map(moving_map());
    world.run_until_idle();
  }
  template <typename Request>
  typename Request::Told ask(const Request& request) {
    answers.all<typename Request::Told>().clear();
    replica->on({1}, request);
    while (world.scheduler.run_one()) world.engine->end_turn();
    world.run_until_idle();
    return answers.last<typename Request::Told>();
  }
  std::map<std::string, StoredRecord> records() const {
    std::map<std::string, StoredRecord> all;
    for (const auto walk = world.engine->iterate(partition_range(Space::own, kCopied));
         walk->valid(); walk->next())
      all.emplace(walk->key().substr(kPartitionPrefixBytes + 4),
                  decode_stored_record(SharedBytes::copy_of(walk->value())).value());
    return all;
  }
  uint64_t root() { return ask(msg::TreeRoots{1, 5, {kCopied}}).roots.at(0).root; }
  /// REQUIRES: all records are in kKeyspace.
  void expect_exact_leaves() {
    MerkleTree tree(kPartitionBits);
    for (const auto& [name, stored] : records()) {
      const Token token = token_of(kKeyspace, name);
      tree.add(tree.leaf_of(token), leaf_hash(kKeyspace, token, digest_of(stored.record)));
    }
    EXPECT_EQ(root(), tree.root());
  }

  MemberNumber number;
  StorageWorld world;
  RecordedAnswers answers;
  std::unique_ptr<Replica> replica;
};

class TableCopyTest : public ::testing::Test {
 protected:
  TableCopyTest() {
    for (MemberNumber number = 1; number <= 4; ++number) members.emplace_back(number);
  }
  CopyMember& source() { return members[0]; }
  CopyMember& target() { return members[3]; }

  static std::vector<std::string> names(size_t count, KeyspaceId keyspace = kKeyspace) {
    std::vector<std::string> all;
    for (int i = 1000; all.size() < count; ++i)
      if (partition_of(token_of(keyspace, std::to_string(i)), kPartitionBits) == 0)
        all.push_back(std::to_string(i));
    return all;
  }
  static msg::Merge merge_by(MemberNumber writer, const std::string& name,
                             KeyspaceId keyspace = kKeyspace) {
    msg::Merge merge;
    merge.epoch = 5;
    merge.time_left = 1min;
    merge.keyspace = keyspace;
    merge.key = SharedBytes::copy_of(name);
    Sibling& sibling = merge.record.siblings.emplace_back();
    sibling.dot = {Actor(writer, 7), 1};
    sibling.put = {writer, 1};
    sibling.value = SharedBytes(std::string(100, 'v'));
    merge.record.context.see(sibling.dot);
    if (keyspace == kCpKeyspace) {
      merge.record.kind = RecordKind::linearizable;
      merge.record.ballot = {5, writer, 1, 0};
    }
    return merge;
  }
  void fill_source(size_t count) {
    for (const std::string& name : names(count))
      ASSERT_EQ(source().ask(merge_by(1, name)).answer, Answer::ok);
  }

  /// Calls the hook before each write, with its number from 0. If it returns false, the copy breaks
  /// off. Returns the number of records that were sent.
  uint64_t copy(const std::function<bool(int, msg::CopyWrite&)>& before_write = {}) {
    ExchangePace pace;
    Calls calls;
    const RepairActions& actions = calls.actions;
    Moved moved;
    const Task<Answer> task =
        copy_tables(calls, pace, {kCopied, 1, 4, 5, {1, 2, 3}, 2, 10}, &moved);
    int writes = 0, reads = 0;
    for (size_t i = 0; !task.is_done(); ++i) {
      if (i == actions.sends.size()) calls.run(calls.next_wake());
      RepairMessage message = actions.sends.at(i).message;
      CopyMember& to = members[actions.sends[i].to - 1];
      if (auto* write = std::get_if<msg::CopyWrite>(&message)) {
        if (before_write && !before_write(writes++, *write)) break;
        calls.on_answer(to.ask(*write), calls.now());
      } else {
        msg::CopyPage page = to.ask(std::get<msg::CopyRead>(message));
        if (are_sources_busy && ++reads % 2 == 1) page.answer = Answer::busy;
        calls.on_answer(page, calls.now());
      }
    }
    return moved.records;
  }

  std::deque<CopyMember> members;
  bool are_sources_busy = false;
};

TEST_F(TableCopyTest, RecordsThatFollowACopyOntoAFullDiskLeaveTheReservedSegmentsToDeletes) {
  StorageWorld& world = target().world;
  FileSystem& files = world.environment->environment().files;
  for (const char* path : {"data/1.reserve", "data/2.reserve", "data/3.reserve"})
    ASSERT_TRUE((*files.open(path, OpenMode::write))->reserve(4096));
  world.disk.set_capacity(1);
  target().restart();
  msg::Merge merge = merge_by(1, names(1)[0]);
  EXPECT_EQ(target().ask(merge).answer, Answer::no_space);
  merge.record.siblings[0].value = {};
  merge.record.siblings[0].tombstone = true;
  EXPECT_EQ(target().ask(merge).answer, Answer::ok);
}

TEST_F(TableCopyTest, AsksABusySourceOrWitnessAgain) {
  for (const std::string& name : names(35, kCpKeyspace))
    for (const size_t member : {0u, 1u})
      ASSERT_EQ(members[member].ask(merge_by(1, name, kCpKeyspace)).answer, Answer::ok);
  are_sources_busy = true;
  copy();
  EXPECT_EQ(target().records().size(), 35u);
}

TEST_F(TableCopyTest, CopiesAllRecordsWithoutBirthMarksAndPastTheLog) {
  fill_source(95);
  msg::Mint mint;
  mint.epoch = 5;
  mint.time_left = 5s;
  mint.keyspace = kKeyspace;
  mint.key = SharedBytes::copy_of(names(1)[0]);
  mint.put = {9, 9};
  ASSERT_EQ(source().ask(mint).answer, Answer::ok);
  ASSERT_TRUE(source().records().begin()->second.mark);
  EXPECT_EQ(copy(), 95);
  EXPECT_EQ(target().root(), source().root());
  EXPECT_FALSE(target().records().begin()->second.mark);
  EXPECT_EQ(target().world.engine->stats().bytes_written_user, 0);
}

TEST_F(TableCopyTest, ClientsRecordsStayAndEachKeyCountsOnce) {
  fill_source(60);
  const std::vector<std::string> keys = names(60);
  copy([&](int number, msg::CopyWrite&) {
    // One key is in the open table, one is yet to come, and one has been committed.
    if (number == 4)
      for (const size_t i : {25, 45, 5}) target().ask(merge_by(2, keys[i]));
    return true;
  });
  auto records = target().records();
  EXPECT_EQ(records.size(), 60);
  for (const size_t i : {25, 45}) EXPECT_EQ(records[keys[i]].record, merge_by(2, keys[i]).record);
  EXPECT_EQ(records[keys[5]].record.siblings.size(), 2);
  target().expect_exact_leaves();
}

TEST_F(TableCopyTest, AWriteThatReadsDuringTheCommitMergesWithTheCopiedRecord) {
  const std::vector<std::string> keys = names(200);
  source().ask(merge_by(1, keys[50]));
  for (const std::string& key : keys)
    if (key != keys[50]) target().ask(merge_by(2, key));
  target().world.process.read_delay = 100ms;
  target().restart();
  copy([&](int, msg::CopyWrite& write) {
    if (write.ends) target().replica->on({2}, merge_by(2, keys[50]));
    return true;
  });
  EXPECT_EQ(target().records()[keys[50]].record.siblings.size(), 2);
  target().expect_exact_leaves();
}

TEST_F(TableCopyTest, ResumesAfterTheLastTableWithExactLeaves) {
  fill_source(95);
  // These flushes store the leaves.
  for (const std::string& name : names(200))
    if (name > names(95).back()) target().ask(merge_by(2, name));
  copy([](int number, msg::CopyWrite&) { return number <= 5; });
  target().restart();
  target().expect_exact_leaves();
  EXPECT_EQ(copy(), 95 - 40);
  EXPECT_EQ(target().records().size(), 200);
  target().expect_exact_leaves();
}

TEST_F(TableCopyTest, APurgeWhileTheTableIsWrittenRefusesIt) {
  fill_source(20);
  copy([this](int number, msg::CopyWrite& write) {
    if (number != 2) return true;
    target().replica->set_map(moving_map(6, 1, 0));
    target().replica->set_map(moving_map(7, 1, 1));
    write.round = 1;  // This page was read after the purge, and the first one before.
    return true;
  });
  EXPECT_EQ(target().answers.last<msg::CopyWritten>().answer, Answer::stale_round);
  EXPECT_TRUE(target().records().empty());
}

TEST_F(TableCopyTest, APageThatChangedOnItsWayIsRefused) {
  fill_source(5);
  copy([](int, msg::CopyWrite& write) {
    std::string bytes(write.records.view());
    std::ranges::replace(bytes, 'v', 'w');
    write.records = SharedBytes(std::move(bytes));
    return true;
  });
  EXPECT_EQ(target().answers.last<msg::CopyWritten>().answer, Answer::corrupt);
  EXPECT_TRUE(target().records().empty());
}

class CpTableCopyTest : public TableCopyTest {
 protected:
  void SetUp() override {
    for (const std::string& key : keys) source().ask(merge_by(2, key, kCpKeyspace));
    members[1].ask(merge_by(2, keys[0], kCpKeyspace));
    members[2].ask(merge_by(2, keys[1], kCpKeyspace));
    for (const size_t other : {1, 2}) members[other].ask(merge_by(1, keys[2], kCpKeyspace));
  }
  std::vector<std::string> copied() {
    copy();
    std::vector<std::string> found;
    for (const auto& [name, stored] : target().records()) found.push_back(name);
    return found;
  }
  const std::vector<std::string> keys = names(4, kCpKeyspace);
};

TEST_F(CpTableCopyTest, CopiesOnlyWhatAMajorityHoldsUnderOneBallot) {
  EXPECT_EQ(copied(), names(2, kCpKeyspace));
}

TEST_F(CpTableCopyTest, AReplicaThatMayHaveLostDataHasNoVote) {
  members[2].replica->begin_in_doubt(true);
  EXPECT_EQ(copied(), std::vector{keys[0]});
}

TEST(CopyPaceTest, FollowsTheWaitsOfClients) {
  ClientLoad load;
  CopyPace pace;
  Instant now{};
  uint64_t waits = 0;
  Duration waited{};
  const auto serve = [&](Duration wait, bool copies) {
    for (int tick = 0; tick < 50; ++tick) {
      for (int i = 0; i < 50; ++i) load.note();
      load.on_time(now += 100ms);
      load.on_waits(++waits, waited += wait, now);
      if (copies) pace.on_slowdown(load.slowdown_beside_copy(now), now);
    }
    return pace.rest_after(10ms);
  };
  serve(2ms, false);
  EXPECT_EQ(serve(2500us, true), 0ms);
  EXPECT_EQ(serve(6ms, true), 40ms);
  EXPECT_EQ(serve(2ms, true), 0ms);
}

}  // namespace
}  // namespace kv::test
