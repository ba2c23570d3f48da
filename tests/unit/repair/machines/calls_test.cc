#include "libkv/repair/machines/calls.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

class CallsTest : public ::testing::Test {
 protected:
  CallsTest() { calls_.set_now(at(0s)); }

  static Instant at(Duration time) { return Instant(1h + time); }
  Task<std::pair<Answer, Answer>> ask_both() {
    Task<msg::Fetched> first = calls_.ask(1, msg::Fetch()), second = calls_.ask(2, msg::Fetch());
    const Answer answer = (co_await first).answer;
    co_return {answer, (co_await second).answer};
  }
  template <typename Told = msg::Fetched>
  bool answer(size_t request, Answer how) {
    Told told;
    told.id = std::get<msg::Fetch>(calls_.actions.sends.at(request).message).id;
    told.answer = how;
    return calls_.on_answer(told, at(1s));
  }

  Calls calls_;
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
  calls_.run(at(5s));
  EXPECT_EQ(calls_.next_wake(), at(25s));
  EXPECT_TRUE(answer(1, Answer::ok));
  ASSERT_TRUE(task.is_done());
  EXPECT_EQ(task.take(), std::pair(Calls::kNoAnswer, Answer::ok));
}

TEST_F(CallsTest, ASignalEndsACallWithoutItsAnswer) {
  Signal cancel;
  Task<msg::Fetched> call = calls_.ask(1, msg::Fetch(), {.cancel = &cancel});
  cancel.notify();
  calls_.run_woken(at(0s));
  ASSERT_TRUE(call.is_done());
  EXPECT_EQ(call.take().answer, Calls::kNoAnswer);
  EXPECT_FALSE(answer(0, Answer::ok));
}

TEST_F(CallsTest, ACancelledTaskLeavesNothingBehind) {
  {
    const auto task = ask_both();
    EXPECT_EQ(calls_.next_wake(), at(5s));
  }
  EXPECT_EQ(calls_.next_wake(), Instant::max());
  EXPECT_FALSE(answer(0, Answer::ok));
}

}  // namespace
}  // namespace kv
