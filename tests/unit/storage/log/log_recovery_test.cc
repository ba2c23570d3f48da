// The log's bytes and what recovery makes of them, case by case.
#include "libkv/storage/log/log_recovery.h"

#include <gtest/gtest.h>

#include "libkv/storage/file_names.h"
#include "libkv/storage/log/log_scan.h"
#include "libkv/storage/write_batch.h"
#include "tests/sim/sim_file_system.h"
#include "tests/unit/storage/log/small_log.h"

namespace kv {
namespace {

/// A segment as the writer makes it, record by record.
class Segment {
 public:
  explicit Segment(uint64_t number, Sequence first, bool recycled = false,
                   uint64_t segment_bytes = kSegmentBytes)
      : salt_(log_salt(kSecret, number)),
        bytes_(static_cast<size_t>(segment_bytes), recycled ? 'o' : '\0') {
    LogSegmentHeader header;
    header.number = number;
    header.salt = salt_;
    header.segment_bytes = segment_bytes;
    header.recycled = recycled;
    put(LogRecordKind::segment_header, first, 0, encode_segment_header(header), first - 1);
  }
  /// A batch of one put; returns where it begins.
  uint64_t batch(Sequence sequence, Sequence durable, size_t value_bytes = 20) {
    WriteBatch batch;
    batch.put("k" + std::to_string(sequence), std::string(value_bytes, 'v'));
    return put(LogRecordKind::batch, sequence, 1, batch.encoded(), durable);
  }
  void damage(uint64_t record, uint64_t at = kLogRecordHeaderBytes + 3) {
    bytes_[record + at] = static_cast<char>(bytes_[record + at] ^ 1);
  }
  BytesView bytes() const { return bytes_; }
  uint64_t salt() const { return salt_; }

 private:
  uint64_t put(LogRecordKind kind, Sequence first, uint32_t count, BytesView payload,
               Sequence durable) {
    std::string record;
    append_unsealed_record(record, kind, first, count, payload);
    seal_record(record.data(), salt_, end_, durable);
    bytes_.replace(end_, record.size(), record);
    const uint64_t begin = end_;
    end_ += record.size();
    return begin;
  }
  const uint64_t salt_;
  uint64_t end_ = 0;
  std::string bytes_;
};

class LogRecoveryTest : public ::testing::Test {
 public:
  LogRecoveryTest() : files_(disk_) { EXPECT_TRUE(files_.make_directories("log")); }

  void write(uint64_t number, const Segment& segment) {
    const auto file = files_.open("log/" + log_file_name(number), OpenMode::write);
    ASSERT_TRUE((*file)->write_at(0, segment.bytes()));
  }
  LogRecovery recover(Sequence flushed = 0, Sequence known_durable = 0) {
    applied_.clear();
    applied_of_newest_.clear();
    segments_read_ = 0;
    const LogRecoveryOptions options{"log", kSecret, flushed, known_durable, cuts_};
    auto found = recover_log(files_, options, [this](const auto& segment) {
      ++segments_read_;
      applied_of_newest_.clear();
      for (const LogRecord& record : segment.records) {
        applied_.push_back(record.first);
        applied_of_newest_.push_back(record.first);
      }
    });
    EXPECT_TRUE(found);
    return std::move(*found);
  }
  using Sequences = std::vector<Sequence>;

  SimDisk disk_;
  SimFileSystem files_;
  std::vector<LogCut> cuts_;  // That the manifest has.
  Sequences applied_, applied_of_newest_;
  size_t segments_read_ = 0;
};

TEST_F(LogRecoveryTest, NothingIsSequenceZero) {
  const LogRecovery found = recover();
  EXPECT_EQ(found.last_sequence, 0u);
  EXPECT_EQ(found.next_number, 1u);
  EXPECT_TRUE(found.corruption.empty());
}

TEST_F(LogRecoveryTest, AppliesWhatIsWhole) {
  Segment first(1, 1), second(2, 3);
  first.batch(1, 0);
  first.batch(2, 1);
  second.batch(3, 2);
  write(1, first);
  write(2, second);
  const LogRecovery found = recover();
  EXPECT_EQ(applied_, (Sequences{1, 2, 3}));
  EXPECT_EQ(found.next_number, 3u);
  EXPECT_FALSE(found.torn_tail);
  recover(/*flushed=*/2);
  EXPECT_EQ(applied_, (Sequences{3}));
}

TEST_F(LogRecoveryTest, DoesNotReadWhatIsFlushed) {
  Segment first(1, 1), second(2, 3), third(3, 4);
  first.batch(1, 0);
  first.batch(2, 1);
  second.batch(3, 2);
  third.batch(4, 3);
  write(1, first);
  write(2, second);
  write(3, third);
  const LogRecovery found = recover(/*flushed=*/3);
  EXPECT_EQ(applied_, (Sequences{4}));
  EXPECT_EQ(segments_read_, 1u);
  // They are there to be released.
  ASSERT_EQ(found.segments.size(), 3u);
  EXPECT_LE(found.segments[1].last, 3u);
  EXPECT_EQ(found.segments[1].bytes, kSegmentBytes);
  recover(/*flushed=*/2);
  EXPECT_EQ(applied_, (Sequences{3, 4}));
  EXPECT_EQ(segments_read_, 2u);
}

TEST_F(LogRecoveryTest, ReadsTheSegmentBeforeOneThatDoesNotSayWhereItBegins) {
  Segment first(1, 1), second(2, 3);
  first.batch(1, 0);
  first.batch(2, 1);
  second.batch(3, 2);
  second.damage(0, 10);
  write(1, first);
  write(2, second);
  recover(/*flushed=*/2);
  EXPECT_EQ(applied_, (Sequences{3}));
  EXPECT_EQ(segments_read_, 2u);
}

TEST_F(LogRecoveryTest, ATornTailIsCut) {
  Segment segment(1, 1);
  segment.batch(1, 0);
  segment.damage(segment.batch(2, 1));
  write(1, segment);
  const LogRecovery found = recover();
  EXPECT_EQ(applied_, (Sequences{1}));
  EXPECT_TRUE(found.torn_tail);
  EXPECT_TRUE(found.corruption.empty());
  EXPECT_EQ(found.last_sequence, 1u);
}

TEST_F(LogRecoveryTest, AHoleInAGroupNobodyWasToldOfIsCutWithWhatFollows) {
  Segment segment(1, 1);
  segment.batch(1, 0);
  segment.damage(segment.batch(2, 1));
  segment.batch(3, 1);
  write(1, segment);
  const LogRecovery found = recover();
  EXPECT_EQ(applied_, (Sequences{1}));
  EXPECT_TRUE(found.torn_tail);
  EXPECT_TRUE(found.corruption.empty());
}

TEST_F(LogRecoveryTest, AHoleThatALaterRecordKnowsToHaveBeenDurableIsDamage) {
  Segment segment(1, 1);
  segment.batch(1, 0);
  const uint64_t hole = segment.batch(2, 1);
  segment.damage(hole);
  segment.batch(3, 1);
  segment.batch(4, 3);
  write(1, segment);
  for (int again = 0; again < 2; ++again) {
    const LogRecovery found = recover();
    EXPECT_EQ(applied_, (Sequences{1, 3, 4}));
    ASSERT_EQ(found.corruption.size(), 1u);
    EXPECT_EQ(found.corruption[0].file, "log/000001.log");
    EXPECT_EQ(found.corruption[0].offset, hole);
    EXPECT_NE(found.corruption[0].what.find("2 to 2"), std::string::npos);
    EXPECT_EQ(found.last_sequence, 4u);
  }
}

TEST_F(LogRecoveryTest, TheSameHoleWithADamagedHeaderToo) {
  Segment segment(1, 1);
  segment.batch(1, 0);
  segment.damage(segment.batch(2, 1, 300), 5);
  segment.batch(3, 2);
  write(1, segment);
  EXPECT_EQ(recover().corruption.size(), 1u);
  EXPECT_EQ(applied_, (Sequences{1, 3}));
}

TEST_F(LogRecoveryTest, TheNextSegmentVouchesForTheOneBefore) {
  Segment first(1, 1), second(2, 3);
  first.batch(1, 0);
  first.damage(first.batch(2, 1));
  second.batch(3, 2);
  write(1, first);
  write(2, second);
  const LogRecovery found = recover();
  ASSERT_EQ(found.corruption.size(), 1u);
  EXPECT_EQ(found.corruption[0].file, "log/000001.log");
  EXPECT_EQ(applied_, (Sequences{1, 3}));
}

TEST_F(LogRecoveryTest, WhatTheNextSegmentKnowsToHaveBeenDurableCountsBehindDamage) {
  // Of one group: no record of its own segment says that it was synced.
  Segment first(1, 1), second(2, 5);
  first.batch(1, 0);
  first.damage(first.batch(2, 1));
  first.batch(3, 1);
  first.batch(4, 1);
  second.batch(5, 4);
  write(1, first);
  write(2, second);
  const LogRecovery found = recover();
  ASSERT_EQ(found.corruption.size(), 1u);
  EXPECT_NE(found.corruption[0].what.find("2 to 2"), std::string::npos);
  EXPECT_EQ(applied_, (Sequences{1, 3, 4, 5}));
}

TEST_F(LogRecoveryTest, AnotherSegmentThanTheNextDoesNotVouchForWhatWasCut) {
  // As below, and the segment in which the other operations stood is gone.
  Segment first(1, 1), third(3, 4);
  first.batch(1, 0);
  first.damage(first.batch(2, 1));
  first.batch(3, 1);
  third.batch(4, 3);
  write(1, first);
  write(3, third);
  const LogRecovery found = recover();
  EXPECT_EQ(applied_, (Sequences{1, 4}));
  EXPECT_EQ(found.corruption.size(), 1u);
}

TEST_F(LogRecoveryTest, WhatACutLeftBehindIsNeverTakenLater) {
  // Sequence 2 was torn and cut, 3 survived behind it; the next life of the engine wrote other
  // operations under 2 and 3 into a new segment.
  Segment first(1, 1), second(2, 2);
  first.batch(1, 0);
  first.damage(first.batch(2, 1));
  first.batch(3, 1);
  second.batch(2, 1);
  second.batch(3, 2);
  write(1, first);
  write(2, second);
  const LogRecovery found = recover();
  EXPECT_EQ(applied_, (Sequences{1, 2, 3}));
  EXPECT_TRUE(found.corruption.empty());
}

TEST_F(LogRecoveryTest, WhatWasCutIsGoneThoughAllThatFollowedIsLost) {
  // As above, but the segment with the other operations is lost, and a next one has its number.
  Segment first(1, 1), second(2, 4);
  first.batch(1, 0);
  first.damage(first.batch(2, 1));
  first.batch(3, 1);
  write(1, first);
  cuts_ = recover().cuts;
  second.batch(4, 3);
  write(2, second);
  const LogRecovery found = recover();
  EXPECT_EQ(applied_, (Sequences{1, 4}));
  EXPECT_EQ(found.corruption.size(), 1u);
  // That of a segment that is there stays, with the newest one's.
  ASSERT_EQ(found.cuts.size(), 2u);
  EXPECT_EQ(found.cuts[0], cuts_[0]);
  EXPECT_EQ(found.cuts[1].segment, 2u);
}

TEST_F(LogRecoveryTest, WhatWasMisreadOnceDoesNotTakeThePlaceOfWhatWasWrittenSince) {
  Segment first(1, 1), second(2, 2);
  first.batch(1, 0);
  const uint64_t misread = first.batch(2, 1);
  first.damage(misread);
  write(1, first);
  cuts_ = recover().cuts;
  first.damage(misread);  // As it was.
  write(1, first);
  second.batch(2, 1);
  write(2, second);
  EXPECT_TRUE(recover().corruption.empty());
  EXPECT_EQ(applied_, (Sequences{1, 2}));
  EXPECT_EQ(applied_of_newest_, (Sequences{2}));
}

// The next segment had its name, and no header yet, when the power went.
TEST_F(LogRecoveryTest, NorInASegmentBeforeOneThatWasNotBegun) {
  Segment first(1, 1), third(3, 2);
  first.batch(1, 0);
  const uint64_t misread = first.batch(2, 1);
  first.damage(misread);
  write(1, first);
  write(2, Segment(99, 1));
  cuts_ = recover().cuts;
  first.damage(misread);
  write(1, first);
  third.batch(2, 1);
  write(3, third);
  recover();
  EXPECT_EQ(applied_of_newest_, (Sequences{2}));
}

TEST_F(LogRecoveryTest, TheNumberOfALostSegmentThatWasCutIsNotTakenAgain) {
  Segment first(1, 1);
  first.batch(1, 0);
  write(1, first);
  cuts_ = {{1, 200}, {4, 80}};
  const LogRecovery found = recover();
  EXPECT_EQ(found.next_number, 5u);
  EXPECT_EQ(found.cuts.size(), 1u);
}

// It may have held what was durable, and then so was what follows in the same group.
TEST_F(LogRecoveryTest, WhatFollowsABadSectorCounts) {
  Segment segment(1, 1, false, 4 * kLogPieceBytes);
  segment.batch(1, 0);
  segment.batch(2, 1, 2 * kLogPieceBytes);
  segment.batch(3, 1);
  write(1, segment);
  disk_.spoil("log/" + log_file_name(1), kLogPieceBytes);
  EXPECT_EQ(recover().corruption.size(), 2u) << "the sector, and the record";
  EXPECT_EQ(applied_, (Sequences{1, 3}));
}

// Nothing but the unread sector told of it: and the disk may give something there later.
TEST_F(LogRecoveryTest, DamageThatNothingShowsAnyMoreIsToldAgain) {
  Segment segment(1, 1, false, 4 * kLogPieceBytes), second(2, 2);
  segment.batch(1, 0);
  segment.batch(2, 1, 2 * kLogPieceBytes);
  write(1, segment);
  disk_.spoil("log/" + log_file_name(1), kLogPieceBytes);
  const LogRecovery damaged = recover();
  EXPECT_EQ(damaged.corruption.size(), 1u);
  cuts_ = damaged.cuts;
  disk_.mend();
  second.batch(2, 1);
  for (const bool is_written_behind : {false, true}) {
    if (is_written_behind) write(2, second);
    const LogRecovery found = recover();
    EXPECT_EQ(found.corruption.size(), 1u) << is_written_behind;
    EXPECT_EQ(found.last_sequence, is_written_behind ? 2u : 1u);
  }
  EXPECT_EQ(applied_of_newest_, (Sequences{2}));
  EXPECT_TRUE(recover(/*flushed=*/2).corruption.empty()) << "what came since is flushed";
}

TEST_F(LogRecoveryTest, AlsoWhereAllElseOfTheSegmentIsFlushed) {
  Segment segment(1, 1, false, 4 * kLogPieceBytes), second(2, 2);
  segment.batch(1, 0);
  segment.batch(2, 1, 2 * kLogPieceBytes);
  write(1, segment);
  disk_.spoil("log/" + log_file_name(1), kLogPieceBytes);
  cuts_ = recover(/*flushed=*/1).cuts;
  second.batch(2, 1);
  write(2, second);
  EXPECT_EQ(recover(/*flushed=*/1).corruption.size(), 1u) << "though the first is passed over";
  EXPECT_EQ(segments_read_, 1u);
}

TEST_F(LogRecoveryTest, TheManifestKnowsOfALostEnd) {
  Segment segment(1, 1);
  segment.batch(1, 0);
  segment.damage(segment.batch(2, 1));
  write(1, segment);
  const LogRecovery found = recover(0, /*known_durable=*/2);
  EXPECT_EQ(found.corruption.size(), 1u);
  EXPECT_EQ(found.last_sequence, 2u) << "sequence 2 must not be given out again";
}

TEST_F(LogRecoveryTest, WhatACleanStopSaysOfTheLastRecordCountsBehindDamage) {
  Segment segment(1, 1);
  segment.batch(1, 0);
  segment.damage(segment.batch(2, 1));
  segment.batch(3, 1);
  write(1, segment);
  const LogRecovery found = recover(0, /*known_durable=*/3);
  ASSERT_EQ(found.corruption.size(), 1u);
  EXPECT_NE(found.corruption[0].what.find("2 to 2"), std::string::npos);
  EXPECT_EQ(applied_, (Sequences{1, 3}));
  const LogRecovery shorter = recover(0, /*known_durable=*/4);
  EXPECT_EQ(shorter.corruption.size(), 2u);
  EXPECT_EQ(applied_, (Sequences{1, 3}));
}

TEST_F(LogRecoveryTest, DamageToWhatIsFlushedDoesNotMatter) {
  Segment segment(1, 1);
  segment.damage(segment.batch(1, 0));
  segment.batch(2, 1);
  segment.batch(3, 2);
  write(1, segment);
  EXPECT_TRUE(recover(/*flushed=*/2).corruption.empty());
  EXPECT_EQ(applied_, (Sequences{3}));
}

TEST_F(LogRecoveryTest, AnEarlierLifeOfASegmentIsNotRead) {
  // The bytes of segment 1 under the name of segment 7, which was only begun.
  Segment old(1, 1);
  for (Sequence sequence = 1; sequence <= 20; ++sequence) old.batch(sequence, sequence - 1);
  write(7, old);
  const LogRecovery found = recover();
  EXPECT_TRUE(applied_.empty());
  EXPECT_TRUE(found.corruption.empty());
  EXPECT_EQ(found.next_number, 8u);
}

TEST_F(LogRecoveryTest, AValueThatLooksLikeARecordIsNotOne) {
  Segment evil(1, 1);
  evil.batch(5, 4);
  Segment segment(1, 1);
  WriteBatch batch;
  // The attacker even knows the salt; the offset still differs.
  batch.put("k", evil.bytes().substr(0, 400));
  std::string record;
  append_unsealed_record(record, LogRecordKind::batch, 1, 1, batch.encoded());
  std::string bytes(segment.bytes());
  const uint64_t begin = segment.batch(1, 0);
  seal_record(record.data(), segment.salt(), begin, 0);
  record[kLogRecordHeaderBytes + 1] = '?';
  bytes.replace(begin, record.size(), record);
  const LogSegmentScan scan = scan_log_segment(bytes, segment.salt());
  EXPECT_EQ(scan.records.size(), 1u);
  EXPECT_TRUE(scan.torn);
}

TEST_F(LogRecoveryTest, ANewerFormatIsRefused) {
  Segment segment(1, 1);
  LogSegmentHeader header;
  header.version = kLogVersion + 1;
  std::string record;
  append_unsealed_record(record, LogRecordKind::segment_header, 1, 0,
                         encode_segment_header(header));
  seal_record(record.data(), segment.salt(), 0, 0);
  const auto file = files_.open("log/" + log_file_name(1), OpenMode::write);
  ASSERT_TRUE((*file)->write_at(0, record));
  const auto found = recover_log(files_, {"log", kSecret, 0, 0}, [](const auto&) {});
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().kind, ErrorKind::format);
}

}  // namespace
}  // namespace kv
