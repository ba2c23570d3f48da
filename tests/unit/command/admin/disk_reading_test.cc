#include "libkv/command/admin/disk_reading.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

Result<Report> reading_told(uint64_t start, uint64_t left, uint64_t damaged = 0) {
  Report told = Report::object().set("start", start).set("copies", 8);
  told.set("left", left).set("damaged", damaged);
  return Report::object().set("verify", told);
}

const Result<Report> kNoReadingTold = fail(ErrorKind::unavailable, "refused");

TEST(DiskReadingTest, ARestartedNodeHasNothingLeftAndYetBeginsAnew) {
  DiskReading reading(2);
  ASSERT_TRUE(reading.on_answer(reading_told(1, 5, 1), {}));
  EXPECT_FALSE(reading.is_to_begin());
  ASSERT_TRUE(reading.on_answer(reading_told(2, 0), {}));
  EXPECT_FALSE(reading.is_over());
  EXPECT_TRUE(reading.is_to_begin());
  EXPECT_EQ(reading.counts().left, 8u);
  ASSERT_TRUE(reading.on_answer(reading_told(2, 8), {}));
  ASSERT_TRUE(reading.on_answer(reading_told(2, 0, 1), {}));
  EXPECT_TRUE(reading.is_over());
  EXPECT_EQ(reading.counts().damaged, 1u);
}

TEST(DiskReadingTest, OnlyAMemberThatHasAnsweredMayBeSilentForAWhile) {
  DiskReading reading(2);
  const Instant begun{};
  EXPECT_EQ(reading.on_answer(kNoReadingTold, begun).error().what,
            "member 2 cannot verify its copies: refused");
  ASSERT_TRUE(reading.on_answer(reading_told(1, 5), begun));
  EXPECT_TRUE(reading.on_answer(kNoReadingTold, begun + DiskReading::kSilenceMax - 1s));
  EXPECT_FALSE(reading.is_over());
  EXPECT_FALSE(reading.on_answer(kNoReadingTold, begun + DiskReading::kSilenceMax));
}

}  // namespace
}  // namespace kv
