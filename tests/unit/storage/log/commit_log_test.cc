// The commit log as its engine sees it: groups, syncs, segments.
#include "libkv/storage/log/commit_log.h"

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "libkv/storage/background_limits.h"
#include "libkv/storage/engine_limits.h"
#include "libkv/storage/file_names.h"
#include "libkv/storage/log/log_recovery.h"
#include "tests/sim/sim_environment.h"
#include "tests/unit/storage/log/small_log.h"

namespace kv {
namespace {

class CommitLogTest : public ::testing::Test {
 public:
  explicit CommitLogTest(uint64_t segment_bytes = kSegmentBytes)
      : process_(scheduler_, disk_, log_sink_) {
    EXPECT_TRUE(process_.environment().files.make_directories("log"));
    CommitLog::Options options;
    options.directory = "log";
    options.segment_bytes = segment_bytes;
    options.secret = kSecret;
    log_ = std::make_unique<CommitLog>(process_.environment(), std::move(options));
    EXPECT_TRUE(log_->prepare());
    log_->on_durable([this](Result<Sequence> durable) { heard_.push_back(std::move(durable)); });
  }
  Sequence append(Durability durability, size_t value_bytes = 10) {
    WriteBatch batch;
    batch.put("k", std::string(value_bytes, 'v'));
    return log_->append(batch, durability);
  }
  void run_until_idle() {
    while (scheduler_.run_one()) {
    }
  }

  /// Of all sizes, small ones that share records and some that are larger than a piece.
  void append_many(size_t bytes) {
    Random random(4);
    while (bytes > 0) {
      const size_t most = random.below(20) == 0 ? limits::log_unsynced_bytes_max * 3 / 2 : 3000;
      const size_t value_bytes = std::min(bytes, 1 + random.below(most));
      append(Durability::always, value_bytes);
      bytes -= value_bytes;
    }
  }
  /// All sequences are in the log, and so many bytes of values. Ends the log's life.
  void expect_all(Sequence last, size_t value_bytes) {
    Sequence expected = 1;
    size_t bytes = 0;
    const auto found =
        recover_log(process_.environment().files, {"log", kSecret, 0, 0}, [&](const auto& segment) {
          for (const LogRecord& record : segment.records) {
            EXPECT_EQ(record.first, expected);
            expected = record.last() + 1;
            WriteBatch::for_each(record.payload, [&](const WriteBatch::Operation& operation) {
              EXPECT_EQ(operation.value.find_first_not_of('v'), BytesView::npos);
              bytes += operation.value.size();
            });
          }
        });
    ASSERT_TRUE(found);
    EXPECT_TRUE(found->corruption.empty());
    EXPECT_EQ(expected, last + 1);
    EXPECT_EQ(bytes, value_bytes);
  }

  /// What goes to the disk while the log takes so many bytes in one group, in values of at most so
  /// many.
  uint64_t disk_bytes_of(Durability durability, size_t bytes_of_all, size_t value_bytes = 1000) {
    disk_.record(true);
    log_->begin_turn();
    for (size_t left = bytes_of_all; left > 0; left -= std::min(left, value_bytes)) {
      append(durability, std::min(left, value_bytes));
      log_->end_record();  // Which several would share, however large the segments are.
    }
    log_->end_turn();
    run_until_idle();
    uint64_t bytes = 0;
    for (const DiskOperation& operation : disk_.trace())
      if (operation.kind == DiskOperation::Kind::write) bytes += operation.bytes.view().size();
    return bytes;
  }

  NullLog log_sink_;
  SimScheduler scheduler_;
  SimDisk disk_;
  SimEnvironment process_;
  std::unique_ptr<CommitLog> log_;
  std::vector<Result<Sequence>> heard_;
};

TEST_F(CommitLogTest, AGroupFormsWhileOneIsSynced) {
  for (int i = 0; i < 50; ++i) append(Durability::always);
  EXPECT_EQ(log_->durable_sequence(), 0u);
  run_until_idle();
  ASSERT_EQ(heard_.size(), 2u);
  EXPECT_EQ(*heard_[0], 1u);
  EXPECT_EQ(*heard_[1], 50u);
  EXPECT_EQ(log_->groups(), 2u);
  EXPECT_EQ(log_->syncs(), 2u);
}

TEST_F(CommitLogTest, WritesWithoutDurabilityAreCarriedByTheNextSync) {
  append(Durability::none);
  run_until_idle();
  EXPECT_EQ(log_->durable_sequence(), 0u);
  append(Durability::always);
  run_until_idle();
  EXPECT_EQ(log_->durable_sequence(), 2u);
  append(Durability::none);
  log_->sync();
  run_until_idle();
  EXPECT_EQ(log_->durable_sequence(), 3u);
}

TEST_F(CommitLogTest, UnsyncedBytesAreBounded) {
  for (int i = 0; i < 40; ++i) append(Durability::none, 100 << 10);
  run_until_idle();
  EXPECT_GE(log_->written_bytes(), uint64_t{1} << 20);
}

TEST_F(CommitLogTest, AFullLogLeavesHoweverMuchMayBeHeld) {
  CommitLog::Options options;
  options.directory = "log";
  options.segment_bytes = kSegmentBytes;
  options.forming_bytes_max = 64 << 10;
  options.held_bytes_max = 1 << 20;
  options.next_number = 100;
  CommitLog log(process_.environment(), std::move(options));
  ASSERT_TRUE(log.prepare());
  WriteBatch batch;
  batch.put("k", std::string(1000, 'v'));
  for (int i = 0; i < 200; ++i) {
    if (log.ready()) log.append(batch, Durability::none);
    run_until_idle();
  }
  EXPECT_TRUE(log.ready());
  EXPECT_EQ(log.last_sequence(), 200u);
}

TEST_F(CommitLogTest, WhereNobodySyncsFreshSegmentsAreNotWrittenThrough) {
  constexpr size_t kBytes = limits::log_unsynced_bytes_max + 1;
  for (uint64_t group = 1; group < limits::log_groups_without_sync; ++group)
    EXPECT_GT(disk_bytes_of(Durability::none, kBytes), 2 * kBytes);
  disk_bytes_of(Durability::none, kBytes);
  const uint64_t before = log_->written_bytes();
  const uint64_t once = disk_bytes_of(Durability::none, kBytes);
  EXPECT_EQ(once, log_->written_bytes() - before);
  disk_bytes_of(Durability::always, 10);
  EXPECT_GT(disk_bytes_of(Durability::none, kBytes), 2 * kBytes) << "somebody does";

  ASSERT_TRUE(log_->drain());
  Random random(1);
  disk_.crash({UnsyncedData::dropped, UnsyncedNames::lost}, random);
  SimFileSystem files(disk_);
  const auto found = recover_log(files, {"log", kSecret, 0, 0}, [](const auto&) {});
  ASSERT_TRUE(found);
  EXPECT_EQ(found->last_sequence, log_->last_sequence());
  EXPECT_TRUE(found->corruption.empty());
}

TEST_F(CommitLogTest, ARecordThatFillsASegmentIsWrittenOnce) {
  constexpr size_t kBytes = 1 << 20;
  disk_bytes_of(Durability::always, 10);
  EXPECT_LT(disk_bytes_of(Durability::always, kBytes, kBytes), kBytes + 4 * kSegmentBytes);
}

TEST_F(CommitLogTest, AFailedSyncIsFinal) {
  append(Durability::always);
  disk_.fail_nth(1, FaultKind::sync, false);
  run_until_idle();
  ASSERT_EQ(heard_.size(), 1u);
  EXPECT_FALSE(heard_[0]);
  EXPECT_FALSE(log_->ready());
  EXPECT_FALSE(log_->drain());
  EXPECT_EQ(log_->durable_sequence(), 0u);
}

TEST_F(CommitLogTest, SegmentsAreRecycledOnlyWhenReleased) {
  for (int i = 0; i < 40; ++i) {
    append(Durability::always, 500);
    run_until_idle();
  }
  const size_t segments = log_->segment_count();
  EXPECT_GT(segments, 4u);
  log_->release(20);
  const size_t left = log_->segment_count();
  EXPECT_LT(left, segments);
  for (int i = 0; i < 20; ++i) {
    append(Durability::always, 500);
    run_until_idle();
  }
  ASSERT_TRUE(log_->drain());
  Sequence first = 0, last = 0;
  const auto found =
      recover_log(process_.environment().files, {"log", kSecret, 20, 0}, [&](const auto& segment) {
        for (const LogRecord& record : segment.records) {
          if (first == 0) first = record.first;
          last = record.first;
        }
      });
  ASSERT_TRUE(found);
  EXPECT_TRUE(found->corruption.empty());
  EXPECT_EQ(first, 21u);
  EXPECT_EQ(last, 60u);
}

TEST_F(CommitLogTest, ARecordLargerThanASegmentGetsOneOfItsOwn) {
  append(Durability::always);
  append(Durability::always, 3 * kSegmentBytes);
  append(Durability::always);
  ASSERT_TRUE(log_->drain());
  std::vector<Sequence> found;
  ASSERT_TRUE(
      recover_log(process_.environment().files, {"log", kSecret, 0, 0}, [&](const auto& segment) {
        for (const auto& record : segment.records) found.push_back(record.first);
      }));
  EXPECT_EQ(found, (std::vector<Sequence>{1, 2, 3}));
}

/// Of which each takes several pieces, as segments of the usual size do.
class LargeSegmentsTest : public CommitLogTest {
 public:
  LargeSegmentsTest() : CommitLogTest(4 << 20) {}
};

TEST_F(LargeSegmentsTest, AGroupMayHaveManyPieces) {
  constexpr size_t kBytes = 9 << 20;
  append_many(kBytes);
  EXPECT_GT(log_->forming_bytes(), size_t{8} << 20) << "one group";
  run_until_idle();
  EXPECT_EQ(log_->groups(), 2u);
  EXPECT_EQ(log_->durable_sequence(), log_->last_sequence());
  append_many(kBytes);
  ASSERT_TRUE(log_->drain());
  expect_all(log_->last_sequence(), 2 * kBytes);
}

TEST_F(CommitLogTest, ADiskThatFillsWithinAGroupTakesTheRestLater) {
  constexpr size_t kBytes = 9 << 20;
  int begun = 0, under_way = 0;
  log_->on_syncs([&] { ++begun, ++under_way; }, [&] { --under_way; });
  disk_.set_capacity(4 << 20);
  append_many(kBytes);
  run_until_idle();
  EXPECT_FALSE(log_->ready());
  EXPECT_EQ(under_way, 0) << "what waits for room is put off";
  EXPECT_LT(log_->durable_sequence(), log_->last_sequence());
  disk_.set_capacity(std::nullopt);
  scheduler_.run_until(scheduler_.now() + 2s);
  log_->on_tick(scheduler_.now());
  run_until_idle();
  EXPECT_EQ(log_->durable_sequence(), log_->last_sequence());
  EXPECT_GT(begun, 1);
  EXPECT_EQ(under_way, 0);
  expect_all(log_->last_sequence(), kBytes);
}

}  // namespace
}  // namespace kv
