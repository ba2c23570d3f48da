#include "libkv/base/scheduler.h"

#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "libkv/base/task_group.h"

namespace kv {
namespace {

class SchedulerTest : public testing::Test {
 protected:
  Task<> sleep_and_log(Duration time, char name) {
    co_await scheduler_.sleep(time);
    log_ += name;
  }
  Task<> wait_and_log(Signal& signal, char name, Instant deadline = Instant::max()) {
    const bool was_signalled = co_await scheduler_.wait(signal, deadline);
    log_ += was_signalled ? name : '-';
  }
  Task<> hold(std::shared_ptr<int> held, Duration time) {
    co_await scheduler_.sleep(time);
    ++*held;
  }
  Task<> yield_for_ever() {
    while (true) {
      log_ += 'y';
      co_await scheduler_.yield();
    }
  }

  const Instant start_{};
  Scheduler scheduler_;
  Signal signal_;
  std::string log_;
  TaskGroup tasks_;
};

TEST_F(SchedulerTest, ResumesWokenTasksFirstAndThenByDeadlineAndAge) {
  tasks_.add(sleep_and_log(2s, 'e'));
  tasks_.add(sleep_and_log(1s, 'c'));
  tasks_.add(sleep_and_log(1s, 'd'));
  tasks_.add(wait_and_log(signal_, 'a'));
  tasks_.add(wait_and_log(signal_, 'b'));
  EXPECT_EQ(scheduler_.next_wake(), start_ + 1s);
  signal_.notify();
  EXPECT_EQ(log_, "");
  scheduler_.run_woken(start_ + 2s);
  EXPECT_EQ(log_, "ab");
  scheduler_.run(start_ + 2s);
  EXPECT_EQ(log_, "abcde");
  EXPECT_EQ(scheduler_.next_wake(), Instant::max());
}

TEST_F(SchedulerTest, AWaitEndsAtItsDeadlineAndMissesEarlierSignals) {
  signal_.notify();
  tasks_.add(wait_and_log(signal_, 'a', start_ + 1s));
  scheduler_.run(start_ + 999ms);
  EXPECT_EQ(log_, "");
  scheduler_.run(start_ + 1s);
  EXPECT_EQ(log_, "-");
}

TEST_F(SchedulerTest, UntilChecksItsConditionAfterEachSignal) {
  int count = 0;
  Task<bool> two = scheduler_.until(signal_, [&] { return count == 2; });
  Task<bool> three = scheduler_.until(
      signal_, [&] { return count == 3; }, start_ + 1s);
  while (count < 2) {
    EXPECT_FALSE(two.is_done());
    ++count;
    signal_.notify();
    scheduler_.run(start_);
  }
  ASSERT_TRUE(two.is_done());
  EXPECT_TRUE(two.take());
  EXPECT_FALSE(three.is_done());
  scheduler_.run(start_ + 1s);
  ASSERT_TRUE(three.is_done());
  EXPECT_FALSE(three.take());
}

TEST_F(SchedulerTest, ACancelledTaskNeverResumesEvenIfItWasWoken) {
  tasks_.add(wait_and_log(signal_, 'a'));
  signal_.notify();
  tasks_.add(wait_and_log(signal_, 'b'));
  tasks_.cancel();
  signal_.notify();
  EXPECT_EQ(scheduler_.next_wake(), Instant::max());
  scheduler_.run(start_);
  EXPECT_EQ(log_, "");
}

TEST_F(SchedulerTest, ASignalThatIsDestroyedWakesItsTasks) {
  std::optional<Signal> signal(std::in_place);
  tasks_.add(wait_and_log(*signal, 'a'));
  signal.reset();
  scheduler_.run(start_);
  EXPECT_EQ(log_, "a");
}

TEST_F(SchedulerTest, ATaskThatYieldsTakesOneStepInEachRun) {
  tasks_.add(yield_for_ever());
  scheduler_.run(start_ + 1s);
  scheduler_.run(start_ + 2s);
  EXPECT_EQ(log_, "yyy");
}

TEST_F(SchedulerTest, AGroupFreesATaskWithItsArgumentsWhenItEnds) {
  const auto held = std::make_shared<int>(0);
  tasks_.add(hold(held, 0s));
  tasks_.add(hold(held, 1s));
  tasks_.add(hold(held, 2s));
  EXPECT_EQ(tasks_.size(), 2U);
  scheduler_.run(start_ + 1s);
  EXPECT_EQ(tasks_.size(), 1U);
  EXPECT_EQ(held.use_count(), 2);
  EXPECT_EQ(*held, 2);
}

}  // namespace
}  // namespace kv
