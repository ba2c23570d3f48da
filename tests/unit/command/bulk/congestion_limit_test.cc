#include "libkv/command/bulk/congestion_limit.h"

#include <gtest/gtest.h>

#include "libkv/command/bulk/window.h"
#include "tests/kit/scripted_server.h"

namespace kv {
namespace {

/// A cluster at `distance` serves one request in `cost`. Returns the longest latency.
Duration stream(CongestionLimit& limit, int rounds, Duration distance, Duration cost) {
  Duration longest{};
  for (int round = 0; round < rounds; ++round) {
    const auto sent = static_cast<int>(limit.value());
    const Duration latency = distance + sent * cost;
    for (int i = 0; i < sent; ++i) limit.end(limit.begin(), latency, false);
    longest = std::max(longest, latency);
  }
  return longest;
}

TEST(CongestionLimit, CheapRequestsReachTheBoundAtAnyDistance) {
  for (const Duration distance : {1ms, 200ms}) {
    CongestionLimit limit(2048);
    stream(limit, 9, distance, 5us);
    EXPECT_EQ(limit.value(), 2048u);
  }
}

TEST(CongestionLimit, CostlyRequestsMakeNoLongQueue) {
  CongestionLimit limit(2048);
  EXPECT_LT(stream(limit, 1000, 1ms, 3ms), 100ms);
}

TEST(CongestionLimit, ShrinksWhenRequestsBecomeCostly) {
  CongestionLimit limit(2048);
  stream(limit, 20, 1ms, 5us);
  stream(limit, 8, 1ms, 3ms);
  EXPECT_LT(stream(limit, 1000, 1ms, 3ms), 100ms);
}

TEST(CongestionLimit, RecoversWhenThePathStaysSlower) {
  CongestionLimit limit(2048);
  stream(limit, 20, 1ms, 5us);
  stream(limit, 40, 200ms, 5us);
  EXPECT_EQ(limit.value(), 2048u);
}

TEST(CongestionLimit, NearAndFarKeysTogetherAreNoQueue) {
  CongestionLimit limit(2048);
  for (int i = 0; i < 2048; ++i) limit.end(limit.begin(), i % 5 == 0 ? 1ms : 80ms, false);
  EXPECT_EQ(limit.value(), 2048u);
}

/// Fails all but `served` requests of a round. Returns the next limit.
size_t fail_round(CongestionLimit& limit, size_t served, Duration latency) {
  for (size_t left = limit.value(); left > 0; --left)
    limit.end(limit.begin(), latency, left > served);
  return limit.value();
}

TEST(CongestionLimit, TellsOverloadFromAnOutage) {
  CongestionLimit limit(2048);
  EXPECT_EQ(fail_round(limit, 4, 1ms), 2048u);
  EXPECT_EQ(fail_round(limit, 100, 3s), 1024u);
  EXPECT_EQ(fail_round(limit, 0, 5s), CongestionLimit::kLeast);
  EXPECT_EQ(fail_round(limit, 0, 5s), 2048u);
  EXPECT_EQ(fail_round(limit, 0, 5s), 2048u);
}

TEST(CongestionLimit, AWindowStartsSmallButFailsALongStreamTogether) {
  testing::SteadyClock clock;
  Client client({{"ipc:///nonexistent/coordinator"}, {}}, clock, 7);
  size_t answered = 0;
  Window<int> window(client, {}, [&](int, const ClientReply&) { ++answered; });
  const auto add = [&window](size_t count) {
    // Without any time, a get is unavailable in the client's next turn.
    for (size_t i = 0; i < count; ++i) window.add(0, msg::ClientGet(), 1);
  };
  add(CongestionLimit::kLeast);
  EXPECT_EQ(answered, 0u);
  add(5 * CongestionLimit::kLeast);
  EXPECT_EQ(answered, CongestionLimit::kLeast);
  window.finish();
}

}  // namespace
}  // namespace kv
