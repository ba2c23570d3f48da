#include "libkv/model/recent_times.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

constexpr Instant kStart(100s);

/// A request is sent every 5 ms for `length`. It takes 1 ms, but the process repeatedly pauses for
/// `pause` and then runs for `run`.
RecentTimes::Sum measure(Duration length, Duration pause, Duration run) {
  RecentTimes times;
  for (Duration sent{}; sent < length; sent += 5ms) {
    const Duration latency = std::max<Duration>(pause - sent % (pause + run), 1ms);
    times.add(latency, kStart + sent + latency);
  }
  return times.of(kStart + length);
}

TEST(RecentTimes, OldMeasurementsAreForgotten) {
  RecentTimes times;
  times.add(30ms, kStart, 3);
  times.add(2ms, kStart + 4s);
  EXPECT_EQ(times.of(kStart + 5s).mean(), 8ms);
  EXPECT_EQ(times.of(kStart + 10s).count, 1u);
  times.add(4ms, kStart + 12s);
  EXPECT_EQ(times.of(kStart + 12s).mean(), 4ms);
}

TEST(RecentTimes, ShortPausesRaiseTheMeanButNotTheLastingTime) {
  for (const Duration run : {Duration(700ms), Duration(1h)}) {
    const RecentTimes::Sum sum = measure(8s, 700ms, run);
    EXPECT_GT(sum.mean(), 20ms);
    EXPECT_EQ(sum.lasting, 1ms);
  }
  EXPECT_EQ(measure(1s, 990ms, 1h).lasting, 0ms) << "the requests met nothing but the pause";
}

TEST(RecentTimes, ManyQuickAnswersHideNoPausesThatRecur) {
  RecentTimes times;
  for (Duration at{}; at < 5s; at += 270ms) {
    times.add(4 * 250ms, kStart + at, 4);
    times.add(20ms, kStart + at, 200);
  }
  EXPECT_LT(times.of(kStart + 5s).mean(), 6ms);
  EXPECT_GT(times.of(kStart + 5s).lasting, 200ms);
}

TEST(RecentTimes, AProcessThatHardlyRunsHasALongLastingTime) {
  EXPECT_GT(measure(5s, 250ms, 20ms).lasting, 100ms);
}

}  // namespace
}  // namespace kv
