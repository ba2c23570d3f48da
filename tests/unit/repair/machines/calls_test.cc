#include "libkv/repair/machines/calls.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

class CallsTest : public ::testing::Test {
 protected:
  CallsTest() { calls_.enter(at(0s), &actions_); }

  static Instant at(Duration time) { return Instant(1h + time); }
  Task<std::pair<Answer, Answer>> ask_both() {
    Task<msg::Fetched> first = calls_.ask(1, msg::Fetch()), second = calls_.ask(2, msg::Fetch());
    const Answer answer = (co_await first).answer;
    co_return {answer, (co_await second).answer};
  }
  template <typename Told = msg::Fetched>
  bool answer(size_t request, Answer how) {
    Told told;
    told.id = std::get<msg::Fetch>(actions_.sends.at(request).message).id;
    told.answer = how;
    return calls_.on_answer(told, at(1s), &actions_).has_value();
  }

  RepairRequestIds ids_{1};
  RepairActions actions_;
  Calls calls_{ids_, 5s};
};

TEST_F(CallsTest, AnswersMayComeInAnyOrderAndCountOnce) {
  auto task = ask_both();
  EXPECT_FALSE(answer<msg::Merged>(1, Answer::ok));
  EXPECT_TRUE(answer(1, Answer::busy));
  EXPECT_FALSE(answer(1, Answer::ok));
  EXPECT_FALSE(task.is_done());
  EXPECT_TRUE(answer(0, Answer::ok));
  ASSERT_TRUE(task.is_done());
  EXPECT_EQ(task.take(), std::pair(Answer::ok, Answer::busy));
  EXPECT_EQ(calls_.next_wake(), Instant::max());
}

TEST_F(CallsTest, OnlyItsOwnBusyLinkExtendsACall) {
  auto task = ask_both();
  calls_.on_transfers({{{2, {.busy_until = at(20s)}}}});
  calls_.on_transfers({});
  calls_.on_tick(at(5s), &actions_);
  EXPECT_EQ(calls_.next_wake(), at(25s));
  EXPECT_TRUE(answer(1, Answer::ok));
  ASSERT_TRUE(task.is_done());
  EXPECT_EQ(task.take(), std::pair(Calls::kNoAnswer, Answer::ok));
}

TEST_F(CallsTest, ACancelledTaskLeavesNothingBehind) {
  {
    const auto task = ask_both();
    const Task<> sleeper = calls_.sleep(1s);
    EXPECT_EQ(calls_.next_wake(), at(1s));
  }
  EXPECT_EQ(calls_.next_wake(), Instant::max());
  EXPECT_FALSE(answer(0, Answer::ok));
}

}  // namespace
}  // namespace kv
