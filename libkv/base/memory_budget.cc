#include "libkv/base/memory_budget.h"

namespace kv {

/// A place in the queue. It lives in the task's frame, so a cancelled task leaves the queue.
struct MemoryBudget::Waiter {
  Waiter(MemoryBudget& its_budget, size_t its_bytes, Instant since)
      : budget(its_budget), bytes(its_bytes), place(budget.waiters_.emplace(since, this)) {
    budget.awaited_bytes_ += bytes;
  }
  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;
  ~Waiter() {
    budget.awaited_bytes_ -= bytes;
    budget.waiters_.erase(place);
    budget.wake_first();
  }

  MemoryBudget& budget;
  const size_t bytes;
  const std::multimap<Instant, Waiter*>::iterator place;
  Signal turn;
};

void MemoryBudget::Lease::resize(size_t bytes) {
  const size_t before = std::exchange(bytes_, bytes);
  budget_->leased_bytes_ += bytes - before;
  if (bytes < before) budget_->wake_first();
}

Task<MemoryBudget::Lease> MemoryBudget::take(size_t bytes, Instant since) {
  Waiter waiter(*this, bytes, since);
  while (waiter.place != waiters_.begin() || !fits(bytes)) co_await scheduler_.wait(waiter.turn);
  co_return take_now(bytes);
}

size_t MemoryBudget::spare_bytes() const {
  // Each task gets only a part, so that the next ones find some too.
  constexpr size_t kShares = 4;
  const size_t half = capacity_ / 2;
  return waiters_.empty() ? (half - std::min(leased_bytes_, half)) / kShares : 0;
}

void MemoryBudget::set_capacity(size_t bytes) {
  capacity_ = bytes;
  wake_first();
}

void MemoryBudget::wake_first() {
  if (waiters_.empty()) return;
  if (Waiter& first = *waiters_.begin()->second; fits(first.bytes)) first.turn.notify();
}

}  // namespace kv
