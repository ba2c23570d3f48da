#include "libkv/storage/table_ingest.h"

#include <map>
#include <string>

#include <gtest/gtest.h>

#include "tests/kit/storage_world.h"

namespace kv {
namespace {

class TableIngestTest : public ::testing::Test {
 protected:
  using Pairs = std::map<std::string, std::string>;

  void SetUp() override { ASSERT_TRUE(world.open()); }

  static Pairs numbered(int from, int to, uint64_t seed = 1) {
    Pairs pairs;
    Random random(seed);
    for (int i = from; i < to; ++i)
      pairs["k" + std::to_string(10000 + i)] = std::to_string(random.next());
    return pairs;
  }
  static Pairs contents(const StorageWorld& of) {
    Pairs pairs;
    const auto walk = of.engine->iterate({});
    for (; walk->valid(); walk->next()) pairs.emplace(walk->key(), walk->value());
    EXPECT_TRUE(walk->status());
    return pairs;
  }
  static std::shared_ptr<TableIngest> written(const StorageWorld& in, const Pairs& pairs) {
    auto ingest = in.engine->begin_ingest({"k", "l"}).value();
    for (const auto& [key, value] : pairs) EXPECT_TRUE(ingest->add(key, value));
    EXPECT_TRUE(ingest->finish());
    return ingest;
  }
  static Status commit(StorageWorld& in, const std::shared_ptr<TableIngest>& ingest) {
    Status outcome = fail(ErrorKind::unknown, "no answer");
    KV_TRY(
        in.engine->commit_ingest(ingest, [&outcome](const Status& status) { outcome = status; }));
    in.run_until_idle();
    return outcome;
  }
  /// An empty value removes the key.
  void write(const Pairs& pairs) {
    for (const auto& [key, value] : pairs) {
      WriteBatch batch;
      value.empty() ? batch.remove(key) : batch.put(key, value);
      ASSERT_TRUE(world.engine->apply(batch, Durability::always));
      world.run_until_idle();
    }
  }

  StorageWorld world{1};
};

TEST_F(TableIngestTest, NeverHidesWhatWasWrittenBeforeOrMeanwhile) {
  write({{"k1", "before"}, {"k2", ""}});
  const auto ingest = world.engine->begin_ingest({"k", "l"}).value();
  EXPECT_FALSE(ingest->add("k1", "copied").value());
  EXPECT_FALSE(ingest->add("k2", "copied").value());
  EXPECT_TRUE(ingest->add("k3", "copied").value());
  EXPECT_TRUE(ingest->add("k4", "copied").value());
  EXPECT_FALSE(ingest->add("k4", "again").has_value());
  EXPECT_FALSE(ingest->add("m", "outside").has_value());
  ASSERT_TRUE(ingest->finish());
  write({{"k3", "meanwhile"}});
  const auto earlier = world.engine->snapshot();
  ASSERT_TRUE(commit(world, ingest));
  EXPECT_EQ(contents(world), (Pairs{{"k1", "before"}, {"k3", "meanwhile"}, {"k4", "copied"}}));
  EXPECT_EQ(world.get("k4")->value.value_or(SharedBytes()).view(), "copied");
  EXPECT_FALSE(earlier->get("k4")->value);
}

TEST_F(TableIngestTest, AnEarlierDropDelaysItAndDoesNotHideIt) {
  write(numbered(0, 300));
  ASSERT_TRUE(world.engine->drop_range({"k", "l"}, Durability::always));
  ASSERT_FALSE(world.engine->begin_ingest({"k", "l"}));
  world.run_until_idle();
  ASSERT_TRUE(commit(world, written(world, numbered(100, 200, 2))));
  ASSERT_TRUE(world.open());
  EXPECT_EQ(contents(world), numbered(100, 200, 2));
}

TEST_F(TableIngestTest, ARemovalADropOrAnotherTableInTheRangeRefusesIt) {
  const auto first = written(world, numbered(0, 9));
  write({{"k10001", ""}});
  EXPECT_FALSE(commit(world, first));
  const auto second = written(world, numbered(10, 19)), rival = written(world, numbered(15, 29));
  EXPECT_TRUE(commit(world, second));
  EXPECT_FALSE(commit(world, rival));
  const auto third = written(world, numbered(30, 39));
  ASSERT_TRUE(world.engine->drop_range({"k10035", "l"}, Durability::always));
  EXPECT_FALSE(commit(world, third));
  EXPECT_EQ(contents(world), numbered(10, 19));
}

TEST_F(TableIngestTest, ADropDuringTheCommitStillRemovesIt) {
  world.process.metadata_delay = 1s;
  ASSERT_TRUE(world.open());
  ASSERT_TRUE(world.engine->commit_ingest(written(world, numbered(0, 9)), [](const Status&) {}));
  ASSERT_TRUE(world.engine->drop_range({"k", "l"}, Durability::always));
  EXPECT_FALSE(world.engine->begin_ingest({"k", "l"}));  // This asks for a flush.
  world.run_until_idle();
  ASSERT_TRUE(world.open());
  EXPECT_EQ(contents(world), Pairs());
}

TEST_F(TableIngestTest, OverwrittenValuesLeaveTheDisk) {
  for (int from = 0; from < 4000; from += 200)
    ASSERT_TRUE(commit(world, written(world, numbered(from, from + 200))));
  const uint64_t ingested = world.engine->stats().bytes_written_ingest;
  write(numbered(0, 4000, 2));
  world.serve(3min);
  EXPECT_EQ(contents(world), numbered(0, 4000, 2));
  // Its own tables are tiny here, and have more overhead. So count what lies above the last level.
  const EngineStats stats = world.engine->stats();
  EXPECT_LT(stats.disk_bytes - stats.log_bytes - stats.by_level.back().bytes, ingested / 3);
}

TEST_F(TableIngestTest, RemovalsRewriteIngestedTablesOnlyIfThatFreesMuch) {
  for (int from = 0; from < 4000; from += 100)
    ASSERT_TRUE(commit(world, written(world, numbered(from, from + 100))));
  const auto last_level_bytes = [this] { return world.engine->stats().by_level.back().bytes; };
  const auto remove_one_in = [this](int step) {
    for (int i = 0; i < 4000; i += step) write({{"k" + std::to_string(10000 + i), ""}});
    ASSERT_TRUE(world.engine->close());
    ASSERT_TRUE(world.open());
    world.serve(5min);
  };
  const uint64_t ingested = last_level_bytes();
  remove_one_in(100);
  EXPECT_EQ(last_level_bytes(), ingested);
  EXPECT_EQ(contents(world).size(), 3960u);
  remove_one_in(1);
  EXPECT_LT(last_level_bytes(), ingested / 10);
  EXPECT_EQ(contents(world), Pairs());
}

TEST_F(TableIngestTest, AWideTableIsCutBeforeItReachesTheIngestedOnes) {
  WriteBatch removals;
  for (int i = 0; i < 40; ++i) {
    ASSERT_TRUE(commit(world, written(world, numbered(i, i + 1))));
    removals.remove("k" + std::to_string(10000 + i));
  }
  ASSERT_TRUE(world.engine->apply(removals, Durability::always));
  world.run_until_idle();
  ASSERT_TRUE(world.engine->close());
  ASSERT_TRUE(world.open());
  uint64_t tables = 40, most = 0;
  for (int step = 0; step < 300'000 && tables > 0; ++step) {
    world.serve(1ms);
    tables = world.engine->stats().sstables;
    most = std::max(most, tables);
  }
  EXPECT_GE(most, 40u + 4) << "the removals were one table";
  EXPECT_EQ(tables, 0u);
}

TEST_F(TableIngestTest, APowerCutLeavesEachTableWhollyInOrOut) {
  StorageWorld recorded(2, EngineType::lsm, MetaType::sqlite);
  ASSERT_TRUE(recorded.open());
  recorded.disk.record(true);
  std::vector<Pairs> states(1);
  std::vector<size_t> acknowledged_at;
  for (const int from : {0, 100}) {
    ASSERT_TRUE(commit(recorded, written(recorded, numbered(from, from + 100))));
    states.push_back(contents(recorded));
    acknowledged_at.push_back(recorded.disk.trace().size());
  }
  Random random(3);
  for (size_t cut = 0; cut <= recorded.disk.trace().size(); ++cut) {
    for (const CrashPolicy policy : crash_policies()) {
      StorageWorld crashed(4, EngineType::lsm, MetaType::sqlite);
      crashed.restore(recorded.disk.state_after(cut, policy, random), {});
      ASSERT_TRUE(crashed.open());
      const auto acknowledged =
          std::ranges::upper_bound(acknowledged_at, cut) - acknowledged_at.begin();
      const Pairs found = contents(crashed);
      ASSERT_EQ(std::count(states.begin() + acknowledged, states.end(), found), 1) << cut;
      EXPECT_EQ(crashed.engine->begin_ingest({"k", "l"}).value()->resumes_after(),
                found.empty() ? "" : found.rbegin()->first);
    }
  }
}

TEST_F(TableIngestTest, AFailedCommitKeepsTheFileOnlyIfTheManifestMayNameIt) {
  world.meta->refuse_nth_commit(1, ErrorKind::no_space);
  EXPECT_FALSE(commit(world, written(world, numbered(0, 9))));
  const auto names = world.environment->environment().files.list(world.directory);
  for (const std::string& name : names.value()) EXPECT_FALSE(name.ends_with(".sst"));
  world.meta->fail_nth_commit(1, true);
  EXPECT_FALSE(commit(world, written(world, numbered(0, 9))));
  world.restore(world.disk.snapshot(), world.meta->all());
  ASSERT_TRUE(world.open());
  EXPECT_EQ(contents(world), numbered(0, 9));
}

}  // namespace
}  // namespace kv
