#include "libkv/command/admin/move_time.h"

#include <gtest/gtest.h>

#include "tests/unit/command/status/survey_sample.h"

namespace kv {
namespace {

TEST(MoveTime, ACopyIsWhatMembersHaveOnAverage) {
  ClusterSurvey survey = sample_survey();
  EXPECT_EQ(copy_size(survey)->keys, 50u);
  EXPECT_EQ(copy_size(survey)->bytes, 1'000'000u);
  survey.members[0].status.reset();
  EXPECT_EQ(copy_size(survey)->keys, 50u);
  for (MemberSurvey& member : survey.members) member.status.reset();
  EXPECT_FALSE(copy_size(survey));
}

TEST(MoveTime, GrowsWithKeysAndBytes) {
  const Duration nothing = time_to_receive(10, {});
  EXPECT_GT(nothing, 1s);
  EXPECT_EQ(time_to_receive(10, {50'000, 0}) - nothing, 1s);
  EXPECT_EQ(time_to_receive(10, {0, 200u << 20}) - nothing, 10s);
}

TEST(MoveTime, IsToldRoughlyAndNeverAsLess) {
  EXPECT_EQ(rough_time(4100ms), "5s");
  EXPECT_EQ(rough_time(90s), "90s");
  EXPECT_EQ(rough_time(91s), "2m");
  EXPECT_EQ(rough_time(90min), "90m");
  EXPECT_EQ(rough_time(91min), "2h");
}

TEST(MoveProgress, TellsTheRateAndWhatIsLeft) {
  MoveProgress progress(48, Instant(100s));
  EXPECT_EQ(progress.tell(48, CopySize{10, 1 << 20}, Instant(101s)),
            "0 of 48 copies of partitions are filled");
  EXPECT_EQ(progress.tell(36, CopySize{10, 1 << 20}, Instant(106s)),
            "12 of 48 copies of partitions are filled, 2.0MiB/s, about 18s are left");
  EXPECT_EQ(progress.tell(0, std::nullopt, Instant(110s)),
            "48 of 48 copies of partitions are filled");
}

TEST(MoveProgress, KeepsItsEstimateWhileALargePartitionIsCopied) {
  MoveProgress progress(10, Instant(0s));
  for (const auto now : {60s, 70s, 110s})
    EXPECT_TRUE(progress.tell(8, std::nullopt, Instant(now)).ends_with("about 4m are left"));
}

TEST(MoveProgress, PromisesNoEndWhileMovesStallOrAreBlocked) {
  MoveProgress progress(48, Instant(100s));
  EXPECT_TRUE(progress.tell(36, std::nullopt, Instant(110s)).ends_with("are left"));
  EXPECT_EQ(progress.tell(36, std::nullopt, Instant(120s)),
            "12 of 48 copies of partitions are filled");
  EXPECT_EQ(progress.tell(30, std::nullopt, Instant(130s), true),
            "18 of 48 copies of partitions are filled");
  EXPECT_TRUE(progress.tell(24, std::nullopt, Instant(140s)).ends_with("about 40s are left"));
}

}  // namespace
}  // namespace kv
