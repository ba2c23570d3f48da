// Shares an amount of memory among tasks (task.h). A task takes a lease before it allocates, or
// before it asks for a reply, and waits if too little is free.
//
// - Tasks wait in order, and a small request does not overtake a large one.
// - A request for over half of the capacity is granted once half is free, so any size is served.
// - A lease may be resized without waiting. Until such an overdraft is repaid, no wait ends.
//
// A task that waits while it holds a lease can deadlock. Pure. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "libkv/base/scheduler.h"

namespace kv {

class MemoryBudget {
 public:
  /// Returns its bytes when it is destroyed. Its budget must outlive it.
  class [[nodiscard]] Lease {
   public:
    Lease(Lease&& other) noexcept
        : budget_(other.budget_), bytes_(std::exchange(other.bytes_, 0)) {}
    Lease& operator=(Lease&& other) noexcept {
      resize(0);
      budget_ = other.budget_;
      bytes_ = std::exchange(other.bytes_, 0);
      return *this;
    }
    ~Lease() { resize(0); }

    size_t bytes() const { return bytes_; }
    void resize(size_t bytes);

   private:
    friend MemoryBudget;
    Lease(MemoryBudget& budget, size_t bytes) : budget_(&budget) { resize(bytes); }

    MemoryBudget* budget_;
    size_t bytes_ = 0;
  };

  /// `scheduler` must outlive it.
  MemoryBudget(Scheduler& scheduler, size_t capacity)
      : scheduler_(scheduler), capacity_(capacity) {}
  MemoryBudget(const MemoryBudget&) = delete;
  MemoryBudget& operator=(const MemoryBudget&) = delete;

  /// Waits until the bytes are free. The task is queued as if it had waited `since` then.
  Task<Lease> take(size_t bytes, Instant since);
  /// Does not wait, and so may overdraw the budget.
  Lease take_now(size_t bytes) { return {*this, bytes}; }
  /// Returns how much a task may take for memory that it could do without. All such leases together
  /// leave half of the capacity free, and none is offered while a task waits.
  size_t spare_bytes() const;
  void set_capacity(size_t bytes);

  size_t capacity() const { return capacity_; }
  size_t leased_bytes() const { return leased_bytes_; }
  size_t awaited_bytes() const { return awaited_bytes_; }
  /// Returns true if a task cannot get its lease before another one is returned.
  bool is_short() const { return !waiters_.empty() && leased_bytes_ + awaited_bytes_ > capacity_; }

 private:
  struct Waiter;

  bool fits(size_t bytes) const {
    return leased_bytes_ + std::min(bytes, capacity_ / 2) <= capacity_;
  }
  void wake_first();

  Scheduler& scheduler_;
  size_t capacity_, leased_bytes_ = 0, awaited_bytes_ = 0;
  std::multimap<Instant, Waiter*> waiters_;
};

}  // namespace kv
