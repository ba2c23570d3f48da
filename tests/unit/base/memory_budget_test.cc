#include "libkv/base/memory_budget.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace kv {
namespace {

class MemoryBudgetTest : public testing::Test {
 protected:
  /// The task keeps its lease until it is destroyed.
  Task<MemoryBudget::Lease> take(size_t bytes, char name, Duration since = {}) {
    MemoryBudget::Lease lease = co_await budget_.take(bytes, Instant(since));
    granted_ += name;
    co_return lease;
  }
  const std::string& granted() {
    scheduler_.run(Instant());
    return granted_;
  }

  Scheduler scheduler_;
  MemoryBudget budget_{scheduler_, 100};
  std::string granted_;
};

TEST_F(MemoryBudgetTest, ASmallRequestDoesNotOvertakeALargeOne) {
  MemoryBudget::Lease held = budget_.take_now(90);
  const auto large = take(40, 'a'), small = take(5, 'b'), last = take(20, 'c');
  EXPECT_EQ(granted(), "");
  EXPECT_TRUE(budget_.is_short());
  held.resize(50);
  EXPECT_EQ(granted(), "ab");
  EXPECT_EQ(budget_.leased_bytes(), 95U);
  EXPECT_EQ(budget_.awaited_bytes(), 20U);
  held.resize(0);
  EXPECT_FALSE(budget_.is_short());
  EXPECT_EQ(granted(), "abc");
}

TEST_F(MemoryBudgetTest, AnEarlierTimeGoesFirstEvenIfAnotherTaskWasWoken) {
  MemoryBudget::Lease held = budget_.take_now(100);
  const auto later = take(40, 'b', 2s);
  held.resize(60);
  const auto earlier = take(40, 'a', 1s);
  EXPECT_EQ(granted(), "a");
  budget_.set_capacity(140);
  EXPECT_EQ(granted(), "ab");
}

TEST_F(MemoryBudgetTest, ACancelledTaskLetsTheNextOneThrough) {
  const MemoryBudget::Lease held = budget_.take_now(90);
  std::optional large = take(40, 'a');
  const auto small = take(5, 'b');
  large.reset();
  EXPECT_EQ(granted(), "b");
  EXPECT_EQ(budget_.awaited_bytes(), 0U);
}

TEST_F(MemoryBudgetTest, RequestsOverTheCapacityAreServedOneAtATime) {
  const MemoryBudget::Lease held = budget_.take_now(10);
  std::optional first = take(500, 'a');
  const auto second = take(500, 'b');
  EXPECT_EQ(granted(), "a");
  first.reset();
  EXPECT_EQ(granted(), "ab");
}

TEST_F(MemoryBudgetTest, AnOverdraftIsRepaidFirst) {
  MemoryBudget::Lease held = budget_.take_now(10);
  held.resize(300);
  const auto next = take(1, 'a');
  held.resize(100);
  EXPECT_EQ(granted(), "");
  held = budget_.take_now(99);
  EXPECT_EQ(granted(), "a");
  EXPECT_EQ(budget_.leased_bytes(), 100U);
}

TEST_F(MemoryBudgetTest, SpareMemoryLeavesHalfFree) {
  std::vector<MemoryBudget::Lease> leases;
  while (budget_.spare_bytes() > 0) leases.push_back(budget_.take_now(budget_.spare_bytes()));
  EXPECT_GT(leases.size(), 4U);
  const auto half = take(50, 'a');
  EXPECT_EQ(granted(), "a");
  EXPECT_LE(budget_.leased_bytes(), 100U);
}

}  // namespace
}  // namespace kv
