#include "libkv/client/watcher.h"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace kv
