#include "libkv/peers/slow_members.h"

#include <gtest/gtest.h>

#include "libkv/base/random.h"

namespace kv {
namespace {

/// Sends one request at a time to a random one of five members that is not at its limit.
struct SequentialSender {
  /// Returns the number of requests that each member has got. `delay` adds to those of member 1.
  template <typename Delay>
  std::map<uint16_t, double> run(Duration time, const Delay& delay) {
    std::map<uint16_t, double> requests;
    for (const Instant end = now + time; now < end;) {
      const auto member = static_cast<uint16_t>(1 + random.below(5));
      if (members.is_at_limit(member, now)) continue;
      members.on_sent(member, now);
      const Duration latency =
          200us + Duration(random.below(400'000)) + (member == 1 ? delay() : Duration());
      now += latency;
      members.on_answer(member, latency, now);
      ++requests[member];
    }
    return requests;
  }
  std::map<uint16_t, double> run(Duration time) {
    return run(time, [] { return Duration(); });
  }

  Random random;
  SlowMembers members{};
  Instant now{1h};
};

TEST(SlowMembers, AMemberThatRunsForATenthOfTheTimeCostsLittleAndRecovers) {
  for (uint64_t seed = 0; seed < 20; ++seed) {
    SequentialSender sender{Random(seed)};
    const Duration period = 10ms + 1ms * static_cast<int>(sender.random.below(90));
    const auto stall = [&] {
      const Duration phase = sender.now.time_since_epoch() % period;
      return phase < period / 10 ? Duration() : period - phase;
    };
    const double usual = sender.run(5s)[2];
    sender.run(3s, stall);
    EXPECT_GT(sender.run(5s, stall)[2], 0.85 * usual * 5 / 4) << seed;
    sender.run(15s);
    EXPECT_GT(sender.run(5s)[1], 0.9 * usual) << seed;
    EXPECT_FALSE(sender.members.is_slow(1, sender.now));
  }
}

TEST(SlowMembers, ASinglePauseOrTwiceTheLatencyChangesNothing) {
  SequentialSender sender{Random(1)};
  sender.run(1s);
  sender.run(100ms, [] { return Duration(500ms); });
  auto requests = sender.run(2s, [] { return Duration(400us); });
  EXPECT_GT(requests[1], 0.85 * requests[2]);
}

TEST(SlowMembers, AVerdictExpiresWithoutFurtherAnswers) {
  SequentialSender sender{Random(1)};
  sender.run(3s, [] { return Duration(20ms); });
  EXPECT_TRUE(sender.members.is_slow(1, sender.now));
  EXPECT_FALSE(sender.members.is_slow(1, sender.now + 10s));
}

TEST(SlowMembers, NoneIsLimitedOnceHalfOfThemAreSlow) {
  for (const int count : {4, 5}) {
    SlowMembers members;
    Instant now{1h};
    for (; now < Instant(1h + 3s); now += 1ms) {
      const auto member = static_cast<uint16_t>(1 + now.time_since_epoch() / 1ms % count);
      members.on_sent(member, now);
      members.on_answer(member, member <= 2 ? 50ms : 1ms, now);
    }
    EXPECT_EQ(members.is_at_limit(1, now), count == 5);
  }
}

TEST(SlowMembers, MembersThatWereSlowInTurnDoNotAllKeepTheirLimits) {
  SlowMembers members;
  Instant now{1h};
  const auto run = [&](Duration time, uint16_t slow) {
    std::map<uint16_t, int> requests;
    for (const Instant end = now + time; now < end; now += 1ms) {
      const auto member = static_cast<uint16_t>(1 + now.time_since_epoch() / 1ms % 3);
      if (members.is_at_limit(member, now)) continue;
      members.on_sent(member, now);
      members.on_answer(member, member == slow ? 50ms : 1ms, now);
      ++requests[member];
    }
    return requests;
  };
  run(1s, 1);
  run(1s, 2);
  auto requests = run(200ms, 2);
  EXPECT_GT(requests[1], requests[3] * 9 / 10);
  EXPECT_LT(requests[2], requests[3] / 2);
}

TEST(SlowMembers, OthersNeedNotBeAsFastAsTheNearestMember) {
  SlowMembers members(1);
  for (Instant now; now < Instant(2s); now += 1ms) {
    members.on_sent(2, now);
    members.on_answer(1, 20us, now);
    members.on_answer(2, 2ms, now);
    ASSERT_FALSE(members.is_at_limit(2, now));
  }
}

}  // namespace
}  // namespace kv
