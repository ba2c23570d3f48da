#include "libkv/coordinator/plan/node_clock.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

constexpr Instant kHeardAt{1h};

TEST(NodeClock, AMomentIsNeverLaterThanItShouldBe) {
  NodeClock clock;
  EXPECT_FALSE(clock.is_known());
  // The node's clock shows 5 s; the answer travels for 30 ms.
  clock.hear({7, 5s}, kHeardAt + 30ms);
  const msg::NodeTime moment = clock.moment(kHeardAt + 1s, kHeardAt + 30ms);
  EXPECT_EQ(moment.run, 7u);
  EXPECT_EQ(moment.at, 6s - 30ms);
}

TEST(NodeClock, TheQuickestAnswerTellsMost) {
  NodeClock clock;
  clock.hear({7, 5s}, kHeardAt + 1ms);
  clock.hear({7, 6s}, kHeardAt + 1s + 500ms);  // This one lay half a second in a socket.
  EXPECT_GE(clock.moment(kHeardAt + 2s, kHeardAt + 2s).at, 7s - 5ms);
}

TEST(NodeClock, ClocksMayDriftApart) {
  NodeClock clock;
  clock.hear({7, 5s}, kHeardAt);
  const Duration later = 100s;
  EXPECT_EQ(clock.moment(kHeardAt + later, kHeardAt + later).at, 5s + later - later / 1000);
  EXPECT_EQ(clock.age(kHeardAt + later), later);
}

TEST(NodeClock, AnotherRunBeginsAnew) {
  NodeClock clock;
  clock.hear({7, 500s}, kHeardAt);
  clock.hear({8, 1s}, kHeardAt + 1s);
  EXPECT_EQ(clock.moment(kHeardAt + 1s, kHeardAt + 1s), (msg::NodeTime{8, 1s}));
  EXPECT_LT(clock.moment(kHeardAt - 1s, kHeardAt + 1s).at, Duration::zero())
      << "before its process began";
}

}  // namespace
}  // namespace kv
