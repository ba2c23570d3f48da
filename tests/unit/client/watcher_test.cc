#include "libkv/client/watcher.h"

#include <gtest/gtest.h>

#include "libkv/base/random.h"
#include "tests/kit/drawn_thresholds.h"

namespace kv {
namespace {

class WatcherTest : public ::testing::Test {
 protected:
  WatcherTest() { watcher_.on_tick(now_, &actions_); }

  /// Answers the poll after `time`, and lets the watcher send the next one.
  void answer(Duration time, Answer answer, const std::string& shortage) {
    msg::ScanDone done;
    done.answer = answer;
    done.watch.is_watch = true;
    done.watch.shortage = shortage;
    if (std::exchange(is_first_, false)) done.watch.lost = "the watch begins";
    const uint64_t number = poll().first;
    watcher_.on_reply(number, done, now_ += time, {}, &actions_);
    watcher_.on_tick(now_ += 250ms, &actions_);
    for (const auto& [asked, request] : std::vector(actions_.requests))
      if (std::holds_alternative<msg::ClientGet>(request))
        watcher_.on_reply(asked, got_, now_, {}, &actions_);
  }
  std::pair<uint64_t, msg::ClientScan> poll() const {
    std::pair<uint64_t, msg::ClientScan> last;
    for (const auto& [number, request] : actions_.requests)
      if (const auto* scan = std::get_if<msg::ClientScan>(&request)) last = {number, *scan};
    return last;
  }
  bool searches() const { return poll().second.watch.refuses_shortage; }

  Watcher watcher_{{"default", {"key"}, "", ""}, 1};
  Instant now_{1h};
  WatcherActions actions_;
  msg::GetDone got_;
  bool is_first_ = true;
};

TEST_F(WatcherTest, AShortageThatPassesChangesNothing) {
  answer(1ms, Answer::ok, "");
  answer(900ms, Answer::ok, "too few");
  EXPECT_FALSE(searches());
  answer(5s, Answer::ok, "");
  answer(900ms, Answer::ok, "too few");
  EXPECT_FALSE(searches());
  EXPECT_FALSE(actions_.trouble);
}

TEST_F(WatcherTest, ALastingShortageLeadsToAnotherCoordinatorWithoutAWarning) {
  answer(1ms, Answer::ok, "");
  answer(5s, Answer::ok, "too few");
  EXPECT_TRUE(searches());
  answer(1s, Answer::ok, "");
  EXPECT_TRUE(searches());
  answer(30s, Answer::ok, "");
  EXPECT_FALSE(searches());
  EXPECT_FALSE(actions_.trouble);
}

TEST_F(WatcherTest, IfNoCoordinatorIsBetterItWarnsUntilTheShortageEnds) {
  answer(1ms, Answer::ok, "");
  answer(5s, Answer::ok, "too few");
  answer(5s, Answer::unavailable, "");
  EXPECT_EQ(actions_.trouble, "unavailable");
  answer(5s, Answer::ok, "too few");
  EXPECT_FALSE(searches()) << "the changes of other partitions must get through";
  answer(25s, Answer::ok, "too few");
  EXPECT_TRUE(searches());
  EXPECT_EQ(actions_.trouble, "unavailable");
  answer(1s, Answer::ok, "");
  EXPECT_EQ(actions_.trouble, "");
}

TEST_F(WatcherTest, AValueThatOnlyFallbacksHaveGivenIsReadAgain) {
  got_.replicas = got_.fallbacks = 2;
  answer(1ms, Answer::ok, "");
  got_.fallbacks = 1;
  for (int i = 0; i < 3; ++i) answer(5s, Answer::ok, "");
  const auto is_get = [](const auto& request) {
    return std::holds_alternative<msg::ClientGet>(request.second);
  };
  EXPECT_EQ(std::ranges::count_if(actions_.requests, is_get), 2);
}

TEST(WatchOfARange, ReportsEveryExpiryEvenIfItCannotRememberThemAll) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    Random random(seed);
    Thresholds values = kDefaultThresholds;
    values.watch_remembered_keys = 1 + random.below(40);
    const ScopedThresholds scoped(values);
    Instant now{1h};
    const auto wall = [&now] { return wall_time_of(now.time_since_epoch() / 1us); };
    std::map<std::string, WallTime> expiries;
    for (int i = 0; i < 20; ++i)
      expiries[std::to_string(i)] = wall() + 1ms * static_cast<int>(1 + random.below(9000));

    Watcher watcher({"default", {}, "", ""}, 1);
    std::set<std::string> mirror;
    size_t resets = 0;
    for (bool has_cursors = false; now < Instant(1h + 10s); now += 100ms) {
      WatcherActions actions;
      watcher.on_tick(now, &actions);
      for (size_t i = 0; i < actions.requests.size(); ++i) {
        const auto [number, request] = actions.requests[i];
        if (const auto* get = std::get_if<msg::ClientGet>(&request)) {
          msg::GetDone got;
          const WallTime expiry = expiries.at(std::string(get->key.view()));
          got.record.siblings.emplace_back().expiry = expiry;
          if (expiry <= wall()) got.answer = Answer::not_found;
          watcher.on_reply(number, got, now, wall(), &actions);
          continue;
        }
        // Only the first poll is answered, since no member reports an expiry.
        const bool is_poll = std::get<msg::ClientScan>(request).watch.watcher != 0;
        if (is_poll && std::exchange(has_cursors, true)) continue;
        msg::ScanDone done;
        done.watch.lost = "the watch begins";
        for (const auto& [key, expiry] : expiries)
          if (expiry > wall()) done.records.push_back({SharedBytes::copy_of(key), {}});
        watcher.on_reply(number, done, now, wall(), &actions);
      }
      for (const WatchEvent& event : actions.events) {
        resets += event.kind == WatchEvent::Kind::reset ? 1 : 0;
        if (event.kind == WatchEvent::Kind::reset) mirror.clear();
        if (event.kind == WatchEvent::Kind::put) mirror.insert(event.key);
        if (event.kind == WatchEvent::Kind::removed) mirror.erase(event.key);
      }
      for (const auto& [key, expiry] : expiries)
        ASSERT_EQ(mirror.contains(key), expiry > wall()) << seed << ": " << key;
    }
    EXPECT_EQ(resets > 0, values.watch_remembered_keys < expiries.size()) << seed;
  }
}

}  // namespace
}  // namespace kv
