#include "libkv/coordinator/reach_check.h"

#include <gtest/gtest.h>

#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

class ReachCheckTest : public ::testing::Test {
 protected:
  using Members = std::vector<MemberNumber>;
  ReachCheckTest() { check_.begin(map_, now_); }

  /// `counts` has the answers of the members that are not silent.
  Members awaited_after(Duration time, const std::map<MemberNumber, bool>& counts) {
    for (const Instant end = now_ + time; now_ < end; now_ += 100ms)
      for (const MemberNumber member : check_.on_tick(now_))
        if (counts.contains(member)) check_.on_answer(member, counts.at(member));
    return check_.awaited();
  }

  const ClusterMap map_ = map_with(4, {.n = 3});
  Instant now_{1h};
  ReachCheck check_{1, now_};
};

TEST_F(ReachCheckTest, OnlyAMemberThatAnswersAndCountsMustCallBack) {
  EXPECT_EQ(awaited_after(3s, {{2, true}, {3, false}}), (Members{2, 4}))
      << "4 may not be looked up yet";
  EXPECT_EQ(awaited_after(60s, {{2, true}, {3, false}}), Members{2});
  EXPECT_EQ(awaited_after(1s, {{2, true}, {3, true}}), (Members{2, 3}));
  check_.on_call_back(2);
  EXPECT_EQ(awaited_after(3s, {}), Members{3}) << "it may only be pausing";
  EXPECT_EQ(awaited_after(3s, {}), Members{});
}

TEST_F(ReachCheckTest, APauseOfItsOwnExcusesNobody) {
  now_ += 60s;
  EXPECT_EQ(awaited_after(200ms, {}).size(), 3U);
}

TEST_F(ReachCheckTest, AMemberThatWasReadyStaysSo) {
  check_.on_call_back(2);
  check_.on_call_back(3);
  check_.on_answer(4, false);
  check_.on_answer(4, true);
  check_.begin(map_, now_);
  EXPECT_EQ(awaited_after(1s, {{2, true}, {4, true}}), Members{});
  EXPECT_EQ(check_.next_wake(), Instant::max());
}

}  // namespace
}  // namespace kv
