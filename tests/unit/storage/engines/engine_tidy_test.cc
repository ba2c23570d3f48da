// When nothing is written the engine tidies: logs go, levels are merged, removals are dropped;
// once, and not for little.
#include <algorithm>
#include <map>

#include <gtest/gtest.h>

#include "libkv/base/byte_coding.h"
#include "libkv/base/hash.h"
#include "libkv/base/random.h"
#include "libkv/storage/file_names.h"
#include "libkv/storage/levels/manifest.h"
#include "tests/kit/engine_history.h"
#include "tests/kit/file_blocks.h"
#include "tests/kit/storage_world.h"

namespace kv {
namespace {

class EngineTidyTest : public ::testing::Test {
 public:
  void SetUp() override { ASSERT_TRUE(world.open()); }
  Engine& engine() { return *world.engine; }
  Instant now() const { return world.scheduler.now(); }

  void write(int count) {
    for (int i = 0; i < count; ++i) {
      WriteBatch batch;
      const std::string key = "k" + std::to_string(written * 7919 % 500);
      if (written++ % 5 == 4) {
        batch.remove(key);
      } else {
        batch.put(key, std::string(100, static_cast<char>('a' + written % 26)));
      }
      const auto last = engine().apply(batch, Durability::always);
      ASSERT_TRUE(last) << last.error().what;
      history.add(*last, batch);
      if (i % 4 == 0) world.run_until_idle();
    }
    world.run_until_idle();
  }
  void tick_at(Instant time) {
    world.scheduler.run_until(time);
    engine().on_tick(now());
    world.run_until_idle();
  }
  /// As a service does, until there is nothing to wait for.
  void idle() {
    engine().on_tick(now());
    for (int i = 0; engine().next_wake() != Instant::max(); ++i) {
      ASSERT_LT(i, 300) << "it does not end";
      ASSERT_GT(engine().next_wake(), now()) << "the loop would spin";
      tick_at(engine().next_wake());
    }
  }
  std::vector<TableInfo> tables() {
    return Manifest(world.metadata()).survey([](const Error&) {})->state.tables;
  }
  size_t tables_of_level0() {
    const auto all = tables();
    return static_cast<size_t>(
        std::count_if(all.begin(), all.end(), [](const auto& table) { return table.level == 0; }));
  }
  size_t files_of_the_log() {
    const auto names = world.environment->environment().files.list("data");
    return static_cast<size_t>(std::count_if(names->begin(), names->end(), [](const auto& name) {
      return name.ends_with(".log") || name.ends_with(".spare");
    }));
  }
  /// As if a later version of this program had compressed a block of the table.
  static void make_newer(FileSystem& files, const std::string& path) {
    const auto file = std::move(*files.open(path, OpenMode::write));
    std::string bytes(static_cast<size_t>(*file->size()), '\0');
    ASSERT_EQ(*file->read_at(0, bytes), bytes.size());
    const FileBlock block = table_blocks(bytes).back();
    ASSERT_EQ(std::string(block.kind), "data");
    const uint64_t salt =
        decode_table_footer(BytesView(bytes).substr(bytes.size() - kTableFooterBytes))->salt;
    std::string stored = bytes.substr(block.offset, block.bytes);
    const size_t head = stored.size() - kBlockTrailerBytes, checked = head + 8;
    stored[head] = 9;
    stored.resize(checked);
    append_word<uint64_t>(stored, hash64(stored, salt + block.offset));
    ASSERT_TRUE(file->write_at(block.offset, stored));
    ASSERT_TRUE(file->sync());
  }
  void check() {
    EXPECT_TRUE(*state_of(engine()) == *history.state_at(history.last()));
    ASSERT_TRUE(world.open());
    EXPECT_TRUE(world.engine->recovery().corruption.empty());
    EXPECT_TRUE(*state_of(engine()) == *history.state_at(history.last()));
  }

  StorageWorld world{11};
  EngineHistory history;
  int written = 0;
};

TEST_F(EngineTidyTest, LogsGoAndLevelsAreMerged) {
  write(3'000);
  // Fewer would not be worth what their merge rewrites.
  for (int i = 0; i < 100 && tables_of_level0() < 3; ++i) write(10);
  ASSERT_GE(tables_of_level0(), 3u);
  const EngineStats before = engine().stats();
  ASSERT_GT(files_of_the_log(), 2u);
  idle();
  EXPECT_LE(files_of_the_log(), 2u) << "the one that is written, and one for the next";
  EXPECT_EQ(tables_of_level0(), 0u);
  EXPECT_LT(engine().stats().disk_bytes, before.disk_bytes);
  check();
  write(300);
  idle();
  check();
}

TEST_F(EngineTidyTest, WorkIsPendingFromAWriteUntilTheReplacedTablesAreRemoved) {
  const auto is_pending = [this] {
    const EngineStats stats = engine().stats();
    return stats.flush_pending || stats.compaction_pending || stats.removal_pending ||
           stats.tidying_pending;
  };
  idle();
  EXPECT_FALSE(is_pending());
  write(1);
  EXPECT_TRUE(is_pending()) << "also before the next tick";
  write(3'000);
  auto reader = engine().snapshot();
  write(3'000);
  idle();
  EXPECT_TRUE(engine().stats().removal_pending) << "the reader keeps replaced tables";
  reader.reset();
  tick_at(now());
  idle();
  EXPECT_FALSE(is_pending());
}

TEST_F(EngineTidyTest, WhatWasRemovedLeavesTheDisk) {
  write(2'000);
  WriteBatch batch;
  for (int i = 0; i < 500; ++i) batch.remove("k" + std::to_string(i));
  history.add(*engine().apply(batch, Durability::always), batch);
  world.run_until_idle();
  for (int i = 0; i < 40; ++i) {  // Until the removals are in a table.
    WriteBatch one;
    one.remove("k" + std::to_string(i) + std::string(300, 'x'));
    history.add(*engine().apply(one, Durability::always), one);
    world.run_until_idle();
  }
  idle();
  EXPECT_TRUE(state_of(engine())->empty());
  EXPECT_TRUE(tables().empty()) << tables().size() << " tables of removals alone";
  check();
}

// On a full disk nothing else may be written that would fill the memtable.
TEST_F(EngineTidyTest, ManyRemovalsDoNotWaitForMoreWrites) {
  write(2'000);
  idle();
  ASSERT_GT(engine().stats().disk_bytes, 10'000u);
  WriteBatch batch;
  for (int i = 0; i < 500; ++i) batch.remove("k" + std::to_string(i));
  history.add(*engine().apply(batch, Durability::always), batch);
  world.run_until_idle();
  idle();
  EXPECT_TRUE(tables().empty()) << tables().size() << " tables of removals alone";
  check();
}

// Each second one of the values is deleted, which leaves a short one behind.
TEST_F(EngineTidyTest, WhereRoomIsWantedShortValuesReplaceLongOnesBesideWrites) {
  Random random(1);
  const auto put = [&](int i, size_t bytes) {
    std::string value(bytes, ' ');
    for (char& byte : value) byte = static_cast<char>(random.below(256));  // It cannot be packed.
    WriteBatch batch;
    batch.put("k" + std::to_string(i), value);
    history.add(*engine().apply(batch, Durability::always), batch);
    world.run_until_idle();
  };
  for (int i = 0; i < 1'000; ++i) put(i, 400);
  idle();
  const uint64_t before = engine().stats().disk_bytes;
  engine().want_room(true);
  for (int i = 0; i < 100; ++i) {
    put(i, 1);
    world.serve(1s);
  }
  EXPECT_LT(engine().stats().disk_bytes, before - 20'000);
  engine().want_room(false);
  idle();
  check();
}

TEST_F(EngineTidyTest, ADropThatCoversNoWholeTableFreesItsPartWithoutAnotherWrite) {
  Random random(1);
  for (int i = 1'000; i < 2'000; ++i) {
    std::string value(40, ' ');
    for (char& byte : value) byte = static_cast<char>(random.below(256));
    WriteBatch batch;
    batch.put("k" + std::to_string(i), value);
    ASSERT_TRUE(engine().apply(batch, Durability::always));
    world.run_until_idle();
  }
  idle();

  const TableInfo table = std::ranges::max(tables(), {}, &TableInfo::entries);
  ASSERT_GT(table.entries, 10u);
  // The table's first and last keys stay.
  ASSERT_TRUE(engine().drop_range({table.first_key + "!", table.last_key}, Durability::always));
  world.run_until_idle();
  idle();
  uint64_t entries = 0;
  for (const TableInfo& left : tables()) {
    EXPECT_NE(left.number, table.number);
    entries += left.entries;
  }
  EXPECT_EQ(entries, 1'000 - (table.entries - 2));
}

TEST_F(EngineTidyTest, WhileThereAreWritesNothingIsTidied) {
  write(3'000);
  const uint64_t flushes = engine().stats().flushes;
  for (int i = 0; i < 20; ++i) {
    write(1);
    tick_at(now() + world.options.idle_after - 1ms);
  }
  EXPECT_LE(engine().stats().flushes, flushes + 1) << "but for those that are due anyway";
  EXPECT_GT(files_of_the_log(), 2u);
}

TEST_F(EngineTidyTest, ALittleIsNotWorthIt) {
  write(3'000);
  idle();
  const EngineStats before = engine().stats();
  for (int i = 0; i < 10; ++i) {
    write(2);
    idle();
  }
  EXPECT_LE(engine().stats().bytes_written_compaction + engine().stats().bytes_written_flush,
            before.bytes_written_compaction + before.bytes_written_flush + 20'000);
  check();
}

/// A table that nobody can read through is left where it is: an idle engine does not try for ever.
TEST_F(EngineTidyTest, WhatANewerVersionWroteIsNotTriedAgainAndAgain) {
  write(60);
  ASSERT_FALSE(tables().empty());
  const std::string path = "data/" + table_file_name(tables().back().number);
  ASSERT_TRUE(engine().close());
  world.end();
  SimFileSystem files(world.disk);
  make_newer(files, path);
  ASSERT_TRUE(world.open());
  write(100);
  idle();
  EXPECT_GT(world.log.count("storage_job_failed"), 0u);
  EXPECT_EQ(state_of(engine()).error().kind, ErrorKind::format);
}

TEST_F(EngineTidyTest, TablesEndWhereGroupsDo) {
  size_t mixed[2] = {};
  for (const size_t prefix : {size_t{0}, size_t{3}}) {
    StorageWorld grouped(12);
    grouped.options.group_prefix_bytes = prefix;
    ASSERT_TRUE(grouped.open());
    for (int i = 0; i < 6'000; ++i) {
      WriteBatch batch;
      const std::string group = std::to_string(100 + i * 7 % 40);
      batch.put(group + "/" + std::to_string(i / 40 * 7 % 15), std::string(40, 'a'));
      ASSERT_TRUE(grouped.engine->apply(batch, Durability::none));
      grouped.run_until_idle();
    }
    const auto tables = Manifest(grouped.metadata()).survey([](const Error&) {})->state.tables;
    size_t cut_inside = 0;
    for (const TableInfo& table : tables)
      for (const TableInfo& other : tables)
        cut_inside += table.level > 0 && table.level == other.level &&
                      table.last_key < other.first_key &&
                      table.last_key.substr(0, 3) == other.first_key.substr(0, 3);
    mixed[prefix == 0 ? 0 : 1] = cut_inside;
    EXPECT_EQ(state_of(*grouped.engine)->size(), 600u);
  }
  EXPECT_LT(mixed[1] * 2, mixed[0]) << "groups that lie in two tables of a level";
}

/// A client keeps writing one small key, and the fixture reports the live bytes to the engine.
class EngineReclaimTest : public EngineTidyTest {
 public:
  void apply(const std::string& key, std::optional<size_t> value_bytes) {
    std::string value;
    while (value.size() < value_bytes.value_or(0)) append_word<uint64_t>(value, random.next());
    WriteBatch batch;
    value_bytes ? batch.put(key, value) : batch.remove(key);
    history.add(engine().apply(batch, Durability::always).value(), batch);
    live[key] = value_bytes ? key.size() + value.size() : 0;
    world.run_until_idle();
  }
  void apply_each(const std::string& prefix, int count, int step, std::optional<size_t> bytes) {
    for (int i = 0; i < count; i += step) apply(prefix + std::to_string(i), bytes);
  }
  uint64_t live_bytes() const {
    uint64_t bytes = 0;
    for (const auto& [key, size] : live) bytes += size;
    return bytes;
  }
  /// Returns the size of the tables afterwards.
  uint64_t serve(Duration time, std::optional<uint64_t> told_live = {}) {
    for (int i = 0; i < time / 100ms; ++i) {
      if (i % 20 == 0) apply("z", 1);
      engine().note_live_bytes(told_live.value_or(live_bytes()));
      tick_at(now() + 100ms);
    }
    uint64_t bytes = 0;
    for (const TableInfo& table : tables()) bytes += table.file_bytes;
    return bytes;
  }
  uint64_t used_disk() {
    FileSystem& files = world.environment->environment().files;
    world.disk.set_capacity(uint64_t{1} << 30);
    return (uint64_t{1} << 30) - files.free_bytes("data").value();
  }

  Random random{1};
  std::map<std::string, uint64_t> live;
};

TEST_F(EngineReclaimTest, RemovedAndShortenedValuesLeaveWhileWritesGoOn) {
  // Small pairs keep the removals a small share of all entries.
  apply_each("a", 400, 1, 1);
  apply_each("k", 24, 1, 4'000);
  const uint64_t before = serve(10s);
  apply("k0", std::nullopt);
  EXPECT_GE(serve(10s), before * 9 / 10);
  EXPECT_EQ(engine().stats().reclaims, 0U) << "one value is not worth a merge";
  apply_each("k", 24, 2, std::nullopt);
  EXPECT_LT(serve(10s), before * 2 / 3);
  apply_each("k", 24, 1, 8);
  EXPECT_LT(serve(10s), before / 4);
  check();
}

TEST_F(EngineReclaimTest, GarbageFromBeforeARestartLeavesToo) {
  apply_each("a", 400, 1, 1);
  apply_each("k", 24, 1, 4'000);
  const uint64_t before = serve(10s);
  apply_each("k", 24, 1, 8);
  ASSERT_TRUE(world.open());
  EXPECT_LT(serve(4s), before / 4);
}

TEST_F(EngineReclaimTest, AWrongEstimateCostsOneSweep) {
  apply_each("k", 24, 1, 4'000);
  serve(5min, 100);
  EXPECT_EQ(engine().stats().reclaims, 1U);
  check();
}

TEST_F(EngineReclaimTest, AnAdminGetsEvenALittleReclaimed) {
  apply_each("k", 24, 1, 4'000);
  const uint64_t before = serve(10s);
  apply_each("k", 2, 1, 8);
  engine().reclaim_now();
  EXPECT_TRUE(engine().stats().asked_reclaim_pending);
  EXPECT_LT(serve(2s), before - 6'000);
  EXPECT_FALSE(engine().stats().asked_reclaim_pending);
  check();
}

TEST_F(EngineReclaimTest, WhereNoMergeFitsEachTableIsPrunedOnItsOwn) {
  world.options.memtable_bytes = 128 << 10;
  ASSERT_TRUE(world.open());
  apply_each("k", 400, 1, 1'000);
  engine().reclaim_now();
  const uint64_t before = serve(5s, 0);
  apply_each("k", 400, 2, std::nullopt);
  // A merge of the live half would need five times as much.
  world.disk.set_capacity(used_disk() + before / 10);
  engine().want_room(true);
  EXPECT_LT(serve(10s), before * 6 / 10);
  world.disk.set_capacity(std::nullopt);
  check();
}

TEST_F(EngineReclaimTest, ATableThatCannotBeRewrittenDoesNotHoldUpOtherDroppedRanges) {
  world.options.memtable_bytes = 128U << 10U;
  ASSERT_TRUE(world.open());
  apply_each("k", 400, 1, 1'000);
  engine().reclaim_now();
  const uint64_t before = serve(5s, 0);
  std::vector<TableInfo> sorted = tables();
  std::ranges::sort(sorted, {}, &TableInfo::first_key);
  const auto drop = [this](const KeyRange& range) {
    history.add(engine().drop_range(range, Durability::always).value(), range);
    live.erase(live.lower_bound(range.from), live.lower_bound(range.to));
    world.run_until_idle();
  };
  // The first table loses one key. The others keep two, except the last, which serve() overwrites.
  drop({sorted.front().first_key, sorted.front().first_key + "!"});
  for (size_t i = 1; i + 1 < sorted.size(); ++i)
    drop({sorted[i].first_key + "!", sorted[i].last_key});
  world.disk.set_capacity(used_disk() + sorted.front().file_bytes / 4);
  engine().want_room(true);
  EXPECT_LT(serve(10s), before / 4);
  world.disk.set_capacity(std::nullopt);
  check();
}

TEST_F(EngineReclaimTest, ASweepThatDoesNotFitNeitherFillsTheDiskNorFails) {
  world.options.memtable_bytes = 128 << 10;
  ASSERT_TRUE(world.open());
  apply_each("k", 400, 1, 1'000);
  engine().reclaim_now();
  const uint64_t before = serve(5s, 0);
  serve(1s);
  apply_each("k", 400, 2, std::nullopt);
  world.disk.set_capacity(used_disk() + before / 10);
  EXPECT_LT(serve(10s), before * 6 / 10);
  EXPECT_FALSE(engine().stats().merges_lack_room);
  EXPECT_EQ(engine().stats().reclaim_failure, "");
  world.disk.set_capacity(std::nullopt);
  check();
}

TEST_F(EngineReclaimTest, ATrickleOfWritesDoesNotKeepTheLog) {
  world.options.memtable_bytes = 1 << 20;
  ASSERT_TRUE(world.open());
  apply_each("k", 100, 1, 1'000);
  ASSERT_GT(files_of_the_log(), 10U);
  serve(20s);
  EXPECT_LE(files_of_the_log(), 3U);
  check();
}

}  // namespace
}  // namespace kv
