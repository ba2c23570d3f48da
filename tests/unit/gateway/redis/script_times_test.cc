#include "libkv/gateway/redis/execution/script_times.h"

#include <format>

#include "tests/unit/gateway/redis/transactional_cluster.h"

namespace kv::redis {
namespace {

class ScriptTimesTest : public KeyTransactionTest {
 protected:
  /// In `body`, the variable `now` has the time in microseconds.
  static std::string script(const std::string& body, const char* keys) {
    return std::format(
        "eval \"local t = redis.call('time') local now = t[1] * 1e6 + t[2] {}\" {}\n", body, keys);
  }
  int64_t now() { return microseconds_of(cluster_.wall()); }
};

TEST_F(ScriptTimesTest, NoTwoScriptsSeeTheSameMicrosecond) {
  for (const char* keys : {"1 a", "2 a b", "0"}) {
    cluster_.values.clear();
    const std::string add = script("return redis.call('sadd', 'a', now)", keys);
    EXPECT_EQ(run(std::format("{0}{0}{0}scard a", add)), ":1 :1 :1 :3") << keys;
    EXPECT_EQ(run(std::format("multi\n{0}{0}exec", add)), "+OK +QUEUED +QUEUED *2 :1 :1") << keys;
  }
}

TEST_F(ScriptTimesTest, ARerunSeesNoTimeFromBeforeTheWritesThatItReads) {
  cluster_.store("pointer", "stamp");
  send(
      script("local key = redis.call('get', 'pointer') "
             "return key and now >= tonumber(redis.call('get', key) or 0) and 1 or 0",
             "0"));
  while (client_->has_commands_in_flight()) {
    cluster_.store("stamp", std::to_string(now()));
    step();
  }
  EXPECT_EQ(finish(), ":1");
}

TEST_F(ScriptTimesTest, AScriptThatNamesAKeyAfterTheTimeEndsOnceThatHasCome) {
  for (const Duration growth : {0ms, 5ms}) {
    cluster_.values.clear();
    send(script("redis.call('incr', string.format('%.0f', now)) return now", "0"));
    // Each read takes longer than the one before.
    for (int i = 0; i < 1000 && cluster_.values.empty(); ++i) {
      if (!cluster_.sent.empty()) cluster_.time += growth * std::min(i, 8);
      step();
    }
    ASSERT_EQ(cluster_.values.size(), 1U);
    const std::string key = cluster_.values.begin()->first;
    EXPECT_LE(parse_integer(key), now());
    EXPECT_EQ(finish(), ":" + key);
  }
}

TEST_F(ScriptTimesTest, TimeInAMultiIsThatOfItsReads) {
  send("multi\ntime\nget a\nexec");
  cluster_.time += 2s;
  const int64_t second = now() / 1'000'000;
  EXPECT_TRUE(finish().contains(std::format("*2 *2 {} ", second)));
}

TEST_F(ScriptTimesTest, TheClockSkipsReservedTimesAndFollowsALargeSetback) {
  ScriptClock clock(cluster_);
  const WallTime first = clock.take();
  EXPECT_EQ(clock.reserve(first + 1us), first + 1us);
  EXPECT_EQ(clock.reserve(first + 1us), first + 2us);
  EXPECT_EQ(clock.take(), first + 3us);
  cluster_.time -= 1min;
  EXPECT_EQ(clock.take(), cluster_.wall());
}

}  // namespace
}  // namespace kv::redis
