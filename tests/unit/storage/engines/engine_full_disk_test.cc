// A disk, or a manifest, without room for a while: writes are refused, and it recovers by itself.
// (That every other call may fail too is the proof of tests/crash/call_failures.)
#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "libkv/base/assert.h"
#include "libkv/storage/background_limits.h"
#include "tests/kit/engine_history.h"
#include "tests/kit/storage_world.h"

namespace kv {
namespace {

/// An engine whose disk, or whose manifest, has no room for a while. Whatever was taken must become
/// durable in the end, without a restart.
class FullDiskRun {
 public:
  explicit FullDiskRun(uint64_t memtable_bytes = tiny_engine_options().memtable_bytes) {
    world.options.memtable_bytes = memtable_bytes;
    EXPECT_TRUE(world.open());
    world.engine->on_durable([this](Result<Sequence> risen) {
      ASSERT_TRUE(risen) << risen.error().what;
      durable_ = *risen;
    });
  }

  Result<Sequence> put(int i) {
    WriteBatch batch;
    batch.put("k" + std::to_string(i % 50), std::string(300, static_cast<char>('a' + i % 26)));
    const auto last = world.engine->apply(batch, Durability::always);
    if (last) history_.add(*last, batch);
    return last;
  }
  void remove_all() {
    WriteBatch batch;
    for (int i = 0; i < 50; ++i) batch.remove("k" + std::to_string(i));
    const auto last = world.engine->apply(batch, Durability::always);
    ASSERT_TRUE(last) << last.error().what;
    history_.add(*last, batch);
    world.run_until_idle();
  }
  /// `together` at a time, so that one group of the log may need several segments. Returns how many
  /// were refused.
  int put_many(int count, int together) {
    int refused = 0;
    for (int i = 0; i < count; ++i) {
      const auto last = put(i);
      if (!last) {
        const ErrorKind kind = last.error().kind;
        EXPECT_TRUE(kind == ErrorKind::no_space || kind == ErrorKind::busy ||
                    kind == ErrorKind::unavailable)
            << last.error().what;
        EXPECT_EQ(kind == ErrorKind::busy, world.engine->room_at() == Instant::max())
            << last.error().what;
        ++refused;
      }
      if (i % together == 0) world.run_until_idle();
    }
    world.run_until_idle();
    return refused;
  }
  /// All that was taken is read, and in the end nothing more is.
  void expect_reads_alone() {
    EXPECT_TRUE(*state_of(*world.engine) == *history_.state_at(history_.last()));
    EXPECT_GT(put_many(200, 1), 0);
    EXPECT_EQ(durable_, history_.last());
    EXPECT_TRUE(*state_of(*world.engine) == *history_.state_at(history_.last()));
  }
  void reopen() {
    world.end();
    const Status opened = world.open();
    ASSERT_TRUE(opened) << opened.error().what;
    world.engine->on_durable([this](Result<Sequence> risen) {
      ASSERT_TRUE(risen) << risen.error().what;
      durable_ = *risen;
    });
  }
  /// There is room again; what was refused is tried for some seconds.
  void recover() {
    world.disk.set_capacity(std::nullopt);
    for (int i = 0; i < 5; ++i) {
      world.scheduler.run_until(world.scheduler.now() + 2s);
      (void)put(i);
      world.run_until_idle();
    }
    ASSERT_EQ(put_many(100, 3), 0) << put(0).error().what;
    EXPECT_EQ(durable_, history_.last());
    EXPECT_TRUE(*state_of(*world.engine) == *history_.state_at(history_.last()));
    ASSERT_TRUE(world.engine->close());
    EXPECT_EQ(tables_on_disk(), world.engine->stats().sstables) << "what was refused is removed";
    ASSERT_TRUE(world.open());
    EXPECT_TRUE(*state_of(*world.engine) == *history_.state_at(history_.last()));
  }

  StorageWorld world{5};

 private:
  uint64_t tables_on_disk() {
    const auto names = world.environment->environment().files.list("data");
    KV_ASSERT(names.has_value());
    return static_cast<uint64_t>(
        std::count_if(names->begin(), names->end(),
                      [](const std::string& name) { return name.ends_with(".sst"); }));
  }

  EngineHistory history_;
  Sequence durable_ = 0;
};

TEST(EngineFullDiskTest, RefusesThenRecoversByItself) {
  int refused = 0;
  for (const int together : {1, 40}) {
    for (uint64_t room = 0; room < 20'000 && !::testing::Test::HasFailure(); room += 1'300) {
      SCOPED_TRACE(std::to_string(room) + " bytes, " + std::to_string(together) + " together");
      FullDiskRun run;
      ASSERT_EQ(run.put_many(20, 1), 0);
      run.world.disk.set_capacity(run.world.disk.image().used_bytes() + room);
      refused += run.put_many(200, together);
      run.recover();
    }
  }
  EXPECT_GT(refused, 100);
}

// A node that is started while its disk is full serves what it has.
TEST(EngineFullDiskTest, OpensForReadsAndRecoversByItself) {
  FullDiskRun run;
  ASSERT_EQ(run.put_many(60, 1), 0);
  run.world.disk.set_capacity(1);
  for (int i = 0; i < 3; ++i) {
    run.reopen();
    run.expect_reads_alone();
  }
  run.recover();
}

void make_reserved_segments(StorageWorld& world, int count) {
  FileSystem& files = world.environment->environment().files;
  for (int i = 1; i <= count; ++i)
    ASSERT_TRUE(
        (*files.open("data/" + std::to_string(i) + ".reserve", OpenMode::write))->reserve(4096));
}

TEST(EngineFullDiskTest, EachStartOnAFullDiskWritesToAReservedSegment) {
  FullDiskRun run(1u << 20);
  ASSERT_EQ(run.put_many(60, 1), 0);
  constexpr int kSegments = 3;
  make_reserved_segments(run.world, kSegments);
  run.world.disk.set_capacity(1);
  for (int i = 0; i < kSegments; ++i) {
    run.reopen();
    run.remove_all();
    EXPECT_EQ(run.world.engine->durable_sequence(), 60u + 50u * static_cast<unsigned>(i + 1));
    EXPECT_TRUE(run.world.engine->recovery().corruption.empty());
  }
  run.reopen();
  run.expect_reads_alone();
  run.recover();
}

TEST(EngineFullDiskTest, ABatchThatFitsNoReservedSegmentDoesNotHoldUpDeletes) {
  FullDiskRun run(1u << 20);
  ASSERT_EQ(run.put_many(60, 1), 0);
  make_reserved_segments(run.world, 1);
  run.world.disk.set_capacity(1);
  run.reopen();
  WriteBatch large;
  large.put("large", std::string(5000, 'v'));
  const auto refused = run.world.engine->apply(large, Durability::always);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ErrorKind::no_space);
  run.remove_all();
  EXPECT_EQ(run.world.engine->durable_sequence(), 110U);
  run.recover();
  EXPECT_TRUE(run.world.engine->apply(large, Durability::always));
}

// A start behind a clean stop has something to commit before the log's first write.
TEST(EngineFullDiskTest, AManifestThatRefusesOnceIsAskedAgain) {
  for (const ErrorKind kind : {ErrorKind::no_space, ErrorKind::busy}) {
    for (uint64_t n = 1; n < 12 && !::testing::Test::HasFailure(); ++n) {
      for (const bool was_stopped : {false, true}) {
        SCOPED_TRACE(std::string(to_string(kind)) + " at commit " + std::to_string(n) +
                     (was_stopped ? ", behind a clean stop" : ""));
        FullDiskRun run;
        ASSERT_EQ(run.put_many(20, 1), 0);
        if (was_stopped) {
          ASSERT_TRUE(run.world.engine->close());
          run.reopen();
        }
        run.world.meta->refuse_nth_commit(n, kind);
        run.put_many(200, 3);
        run.recover();
      }
    }
  }
}

/// As many clock ticks, a second apart.
void wait(StorageWorld& world, int seconds) {
  for (; seconds > 0; --seconds) {
    world.scheduler.run_until(world.scheduler.now() + 1s);
    world.engine->on_tick(world.scheduler.now());
    world.run_until_idle();
  }
}

// A few keys that are written again and again fill segment after segment, and flush to little.
TEST(EngineFullDiskTest, AFlushGivesTheLogTheRoomThatItLacks) {
  FullDiskRun run(1 << 20);
  ASSERT_EQ(run.put_many(100, 1), 0);
  EXPECT_EQ(run.world.engine->stats().flushes, 0u);
  run.world.disk.set_capacity(run.world.disk.image().used_bytes() + 7'000);
  ASSERT_GT(run.put_many(100, 1), 0);
  wait(run.world, 3);
  EXPECT_EQ(run.put_many(50, 1), 0);
  run.recover();
}

// After a burst the log keeps more files for later than it needs.
TEST(EngineFullDiskTest, AFlushHasTheRoomOfSpareSegments) {
  FullDiskRun run(32 << 10);
  ASSERT_EQ(run.put_many(400, 400), 0);
  const uint64_t flushes = run.world.engine->stats().flushes;
  EXPECT_GT(flushes, 1u);
  run.world.disk.set_capacity(run.world.disk.image().used_bytes() + 300);
  EXPECT_EQ(run.put_many(400, 1), 0);
  EXPECT_GT(run.world.engine->stats().flushes, flushes);
  run.recover();
}

auto reserved_segments(StorageWorld& world) {
  return std::ranges::count_if(*world.environment->environment().files.list("data"),
                               [](const auto& name) { return name.ends_with(".reserve"); });
}

TEST(EngineFullDiskTest, AFlushGetsTheSpaceOfReservedSegmentsOnlyForADroppedRange) {
  FullDiskRun run(1U << 20);
  StorageWorld& world = run.world;
  ASSERT_EQ(run.put_many(200, 1), 0);
  make_reserved_segments(world, 16);
  world.disk.set_capacity(world.disk.image().used_bytes());
  wait(world, 10);
  ASSERT_GT(world.log.count("storage_job_failed"), 0U);
  EXPECT_EQ(reserved_segments(world), 16);

  ASSERT_TRUE(world.engine->drop_range({"k1", "l"}, Durability::always));
  wait(world, 3);
  EXPECT_GT(world.engine->stats().flushes, 0U);
  EXPECT_EQ(reserved_segments(world), 8);
  EXPECT_TRUE(world.get("k0")->value);
}

// The flush of a drop alone writes no table, so it succeeds without space.
TEST(EngineFullDiskTest, TheRewriteAfterADropGetsTheSpaceOfReservedSegments) {
  FullDiskRun run(1U << 20);
  StorageWorld& world = run.world;
  ASSERT_EQ(run.put_many(200, 1), 0);
  wait(world, 10);
  ASSERT_EQ(world.engine->stats().sstables, 1U);
  const uint64_t before = world.engine->stats().raw_bytes;
  make_reserved_segments(world, 16);
  world.disk.set_capacity(world.disk.image().used_bytes());
  ASSERT_TRUE(world.engine->drop_range({"k1", "l"}, Durability::always));
  wait(world, 30);
  EXPECT_EQ(reserved_segments(world), 8);
  EXPECT_LT(world.engine->stats().raw_bytes, before / 10);
  EXPECT_TRUE(world.get("k0")->value);
}

/// About 100 KB of rows from "r1000" on, which do not compress.
class LargeRows final : public FlushRows {
 public:
  [[nodiscard]] Status visit_all(bool /*is_whole*/, const Visit& visit) const override {
    Random random(1);
    std::string value(1'000, ' ');
    for (int i = 0; i < 100; ++i) {
      for (char& byte : value) byte = static_cast<char>(random.below(256));
      KV_TRY(visit("r" + std::to_string(1'000 + i), value));
    }
    return {};
  }
};

TEST(EngineFullDiskTest, AFlushNeedsNoRoomForRowsThatWereDroppedSince) {
  FullDiskRun run(1U << 20);
  StorageWorld& world = run.world;
  std::shared_ptr<const FlushRows> rows = std::make_shared<LargeRows>();
  world.engine->on_flush({[&rows](Sequence) { return std::exchange(rows, nullptr); }, {}});
  ASSERT_EQ(run.put_many(200, 1), 0);
  world.disk.set_capacity(world.disk.image().used_bytes() + 40'000);
  wait(world, 10);
  ASSERT_GT(world.log.count("storage_job_failed"), 0U);
  ASSERT_EQ(world.engine->stats().flushes, 0U);

  ASSERT_TRUE(world.engine->drop_range({"r1001", "s"}, Durability::always));
  wait(world, 3);
  EXPECT_GT(world.engine->stats().flushes, 0U);
  world.disk.set_capacity(std::nullopt);
  run.reopen();
  EXPECT_TRUE(world.get("k0")->value);
  EXPECT_TRUE(world.get("r1000")->value);
  EXPECT_FALSE(world.get("r1001")->value);
}

TEST(EngineFullDiskTest, WhileRoomIsWantedTidyingGoesOnSoonAfterAFailedFlush) {
  FullDiskRun run(1U << 20);
  StorageWorld& world = run.world;
  ASSERT_EQ(run.put_many(200, 1), 0);
  world.disk.set_capacity(world.disk.image().used_bytes());
  world.engine->want_room(true);
  world.serve(500ms);
  ASSERT_GT(world.log.count("storage_job_failed"), 0U);
  world.disk.set_capacity(std::nullopt);
  world.serve(2s);
  EXPECT_FALSE(world.engine->stats().tidying_pending);
}

/// Since the disk's record began.
size_t tables_begun(const SimDisk& disk) {
  std::set<std::string> paths;
  for (const DiskOperation& operation : disk.trace())
    if (operation.path.ends_with(".sst")) paths.insert(operation.path);
  return paths.size();
}

/// Segments of the log are used again, and a table takes less than a memtable: what lacks room in
/// the end is a merge.
class NoRoomToMergeTest : public ::testing::Test {
 public:
  static constexpr uint64_t kRoom = 1'500;

  NoRoomToMergeTest() {
    EXPECT_EQ(run_.put_many(300, 1), 0);
    // At first the merges succeed in parts, which need less room.
    for (int i = 0; i < 1'000 && level0_tables() < limits::level0_tables_soft; ++i) {
      leave_room(kRoom);
      EXPECT_TRUE(run_.put(i));
      wait(world_, 1);
    }
    merged_ = world_.engine->stats().compactions;
    const std::string told = world_.log.last("storage_job_failed");
    EXPECT_NE(told.find("compaction"), std::string::npos) << told;
    world_.disk.record(true);
  }
  void leave_room(uint64_t bytes) {
    world_.disk.set_capacity(world_.disk.image().used_bytes() + bytes);
  }
  /// Until level 0 is full.
  Result<Sequence> put_until_refused() {
    Result<Sequence> last = 0;
    for (int i = 0; i < 2'000 && last; ++i) {
      leave_room(kRoom);
      last = run_.put(i);
      world_.run_until_idle();
    }
    return last;
  }
  uint64_t level0_tables() const { return world_.engine->stats().by_level.at(0).tables; }
  uint64_t merges() const { return world_.engine->stats().compactions - merged_; }

  FullDiskRun run_;
  StorageWorld& world_ = run_.world;

 private:
  uint64_t merged_ = 0;
};

// The log would have the room that a merge fills and gives back again and again.
TEST_F(NoRoomToMergeTest, NothingIsWrittenAgainAndAgain) {
  wait(world_, 10);
  EXPECT_EQ(tables_begun(world_.disk), 0u);
  const Result<Sequence> last = put_until_refused();
  ASSERT_FALSE(last);
  EXPECT_EQ(last.error().kind, ErrorKind::no_space) << last.error().what;
  EXPECT_EQ(world_.engine->stats().refusing, last.error().what);
  EXPECT_EQ(merges(), 0u);
  world_.disk.set_capacity(std::nullopt);
  wait(world_, 2);
  EXPECT_GT(merges(), 0u);
  run_.recover();
}

TEST_F(NoRoomToMergeTest, WithoutADropTheReservedSegmentsStay) {
  world_.disk.set_capacity(std::nullopt);
  make_reserved_segments(world_, 16);
  leave_room(kRoom);
  wait(world_, 70);
  ASSERT_GT(tables_begun(world_.disk), 0U);
  EXPECT_EQ(reserved_segments(world_), 16);
}

// What comes of a merge may be less than what goes in.
TEST_F(NoRoomToMergeTest, NowAndThenItIsTriedAllTheSame) {
  leave_room(kRoom);
  wait(world_, 300);
  const size_t tries = tables_begun(world_.disk);
  EXPECT_GE(tries, 5u);
  EXPECT_LE(tries, 15u);
  EXPECT_EQ(merges(), 0u);
  ASSERT_FALSE(put_until_refused());
  // To wait for merges that have no room would keep deletes from making it.
  EXPECT_EQ(world_.engine->stats().by_level[0].tables, limits::level0_tables_unmerged_max);
  leave_room(world_.disk.image().used_bytes() / 8);
  wait(world_, 70);
  EXPECT_GT(merges(), 0u);
  run_.recover();
}

// They may be too few to fill a memtable, and values are refused until there is room.
TEST_F(NoRoomToMergeTest, WhatIsRemovedMakesItAtOnce) {
  leave_room(kRoom);
  wait(world_, 20);
  ASSERT_EQ(merges(), 0u);
  run_.remove_all();
  leave_room(2 * kRoom);
  world_.serve(5s);
  EXPECT_GT(merges(), 0u);
  EXPECT_EQ(world_.engine->stats().sstables, 0u);
  run_.recover();
}

TEST_F(NoRoomToMergeTest, WhereAQuotaIsFullItIsTriedNowAndThenToo) {
  world_.disk.set_quota(true);
  for (int second = 0; second < 300; ++second) {
    leave_room(kRoom / 3);  // Not even a part fits.
    wait(world_, 1);
  }
  const size_t tries = tables_begun(world_.disk);
  EXPECT_GE(tries, 10u);
  EXPECT_LE(tries, 25u);
  world_.disk.set_capacity(std::nullopt);
  wait(world_, 70);
  EXPECT_GT(merges(), 0u);
  run_.recover();
}

/// The disk has much free space, but less than one merge of all tables needs.
class HalfFullDiskTest : public ::testing::Test {
 protected:
  HalfFullDiskTest() {
    world_.options.memtable_bytes = 64U << 10U;
    EXPECT_TRUE(world_.open());
  }
  void apply(const WriteBatch& batch) {
    const auto written = world_.engine->apply(batch, Durability::always);
    ASSERT_TRUE(written) << written.error().what;
    history_.add(*written, batch);
    world_.run_until_idle();
  }
  void put_random_value() {
    std::string value(1'000, ' ');
    for (char& byte : value) byte = static_cast<char>(random_.below(256));
    WriteBatch batch;
    batch.put("k" + std::to_string(1'000 + keys_++), value);
    apply(batch);
  }
  void fill_level1() {
    while (keys_ < 220) put_random_value();
    wait(world_, 60);
    ASSERT_EQ(stats().levels, 2U);
    leave_room(150'000);
  }
  /// Writes small tables to level 0 that each span all other keys.
  void flush_wide_tables(uint64_t count) {
    WriteBatch batch;
    for (const char* key : {"a", "z"}) batch.put(key, std::string(1'000, 'v'));
    for (const char* key : {"b", "y"}) batch.remove(key);
    batch.remove("k1000");
    const uint64_t flushes = stats().flushes + count;
    while (stats().flushes < flushes && !HasFailure()) apply(batch);
  }
  void leave_room(uint64_t bytes) {
    world_.disk.set_capacity(world_.disk.image().used_bytes() + bytes);
  }
  void expect_all_data() {
    ASSERT_TRUE(world_.open());
    EXPECT_TRUE(*state_of(*world_.engine) == *history_.state_at(history_.last()));
  }
  EngineStats stats() const { return world_.engine->stats(); }

  StorageWorld world_{5};

 private:
  EngineHistory history_;
  Random random_{1};
  int keys_ = 0;
};

TEST_F(HalfFullDiskTest, LevelOneSinksInPartsSoThatLevelZeroCanBeMerged) {
  fill_level1();
  flush_wide_tables(limits::level0_tables_max);
  ASSERT_TRUE(stats().merges_lack_room);
  wait(world_, 3);
  EXPECT_FALSE(stats().merges_lack_room);
  EXPECT_LT(stats().by_level[0].tables, limits::level0_tables_soft);
  expect_all_data();
}

TEST_F(HalfFullDiskTest, AnIdleMergeThatDoesNotFitIsNotRepeated) {
  fill_level1();
  WriteBatch batch;
  for (int i = 0; i < 100; ++i) batch.remove("k" + std::to_string(1'000 + 2 * i) + "-absent");
  apply(batch);
  wait(world_, 120);
  ASSERT_GT(world_.log.count("storage_job_failed"), 0U);
  world_.disk.record(true);
  wait(world_, 300);
  EXPECT_EQ(tables_begun(world_.disk), 0U);
  EXPECT_FALSE(stats().compaction_pending);
  expect_all_data();
}

// The engine cannot see a quota, so it must try both the whole merge and a part.
TEST_F(HalfFullDiskTest, UnderAQuotaAPartIsTriedAgainAfterItHasFailed) {
  world_.disk.set_quota(true);
  while (world_.log.count("storage_job_failed") == 0 && !HasFailure()) {
    leave_room(100'000);
    put_random_value();
  }
  leave_room(0);
  wait(world_, 3);
  ASSERT_EQ(stats().compactions, 0U);
  for (int second = 0; second < 35; ++second) {
    leave_room(150'000);
    wait(world_, 1);
  }
  EXPECT_GT(stats().compactions, 0U);
  expect_all_data();
}

/// A memtable waits for its flush, for which there is room only without its values.
class NoRoomToFlushTest : public ::testing::Test {
 protected:
  NoRoomToFlushTest() {
    world_.options.memtable_bytes = 64 << 10;
    EXPECT_TRUE(world_.open());
    Random random(1);
    std::string value(1'000, ' ');
    while (world_.log.count("storage_job_failed") == 0 && keys_ < 1'000) {
      for (char& byte : value) byte = static_cast<char>(random.below(256));
      WriteBatch batch;
      batch.put(key(keys_++), value);
      write(batch, Durability::always);
    }
    EXPECT_EQ(world_.engine->stats().flushes, 0u);
  }
  static std::string key(int number) { return "k" + std::to_string(number); }
  /// There is always room for the log.
  void write(const WriteBatch& batch, Durability durability) {
    world_.disk.set_capacity(world_.disk.image().used_bytes() + 12'000);
    const auto written = world_.engine->apply(batch, durability);
    ASSERT_TRUE(written) << written.error().what;
    world_.run_until_idle();
  }
  void remove_all(Durability durability) {
    WriteBatch batch;
    for (int i = 0; i < keys_; ++i) batch.remove(key(i));
    write(batch, durability);
  }
  int keys_after_a_power_cut() {
    Random random(1);
    world_.crash({UnsyncedData::dropped, UnsyncedNames::lost}, random);
    world_.disk.set_capacity(std::nullopt);
    EXPECT_TRUE(world_.open());
    int found = 0;
    for (int i = 0; i < keys_; ++i) found += world_.get(key(i))->value.has_value();
    return found;
  }

  StorageWorld world_{5};
  int keys_ = 0;
};

TEST_F(NoRoomToFlushTest, WhatWasDeletedSinceNeedsNone) {
  remove_all(Durability::always);
  wait(world_, 3);
  EXPECT_GT(world_.engine->stats().flushes, 0u);
  EXPECT_EQ(keys_after_a_power_cut(), 0);
}

TEST_F(NoRoomToFlushTest, WhatMayComeBackStays) {
  remove_all(Durability::none);
  wait(world_, 3);
  EXPECT_EQ(keys_after_a_power_cut(), keys_);
}

/// Notes whether each flush was whole. The first of them finds room again.
class NotedFlush final : public FlushRows {
 public:
  NotedFlush(SimDisk& disk, std::vector<bool>* noted) : disk_(disk), noted_(noted) {}
  Status visit_all(bool is_whole, const Visit&) const override {
    disk_.set_capacity(std::nullopt);
    noted_->push_back(is_whole);
    return {};
  }

 private:
  SimDisk& disk_;
  std::vector<bool>* const noted_;
};

// Rows that say what the tables hold must not be believed before.
TEST_F(NoRoomToFlushTest, NoFlushIsWholeUntilItHasWhatReplacesWhatWasLeftOut) {
  std::vector<bool> noted;
  world_.engine->on_flush(
      {[&](Sequence) { return std::make_shared<NotedFlush>(world_.disk, &noted); }, {}});
  for (int i = 0; i < 70; ++i) {  // One more memtable, which replaces nothing.
    WriteBatch batch;
    batch.put("other" + std::to_string(i), std::string(1'000, static_cast<char>('a' + i % 26)));
    write(batch, Durability::always);
  }
  remove_all(Durability::always);
  wait(world_, 3);
  ASSERT_FALSE(noted.empty());
  EXPECT_FALSE(noted.front());
  wait(world_, 20);
  EXPECT_TRUE(noted.back());
  EXPECT_EQ(keys_after_a_power_cut(), 0);
}

}  // namespace
}  // namespace kv
