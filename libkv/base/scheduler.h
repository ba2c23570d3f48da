// Lets tasks (task.h) sleep and wait for signals. Like a state machine, a scheduler is given the
// time, and resumes the tasks that are due in a fixed order, so the simulator can run it.
//
// Pure. Not thread-safe.
#pragma once

#include <coroutine>
#include <map>
#include <vector>

#include "libkv/base/task.h"
#include "libkv/base/time.h"

namespace kv {

class Scheduler;
class Signal;

/// One wait of one task. It lives in the task's frame, so a cancelled task leaves nothing behind.
class [[nodiscard]] Wait {
 public:
  /// `signal` may be null.
  Wait(Scheduler& scheduler, Instant deadline, Signal* signal);
  Wait(const Wait&) = delete;
  Wait& operator=(const Wait&) = delete;
  ~Wait();

  /// Ends the wait. The task resumes when its scheduler runs, and never within this call.
  void wake();

  bool await_ready() const;
  void await_suspend(std::coroutine_handle<> task) { task_ = task; }
  /// Returns false if the deadline has ended the wait.
  bool await_resume() const { return timer_->first == kWoken; }

 private:
  friend Scheduler;
  friend Signal;
  static constexpr Instant kWoken = Instant::min();

  Scheduler& scheduler_;
  Signal* signal_;
  std::multimap<Instant, Wait*>::iterator timer_;
  std::coroutine_handle<> task_;
};

/// A condition variable for tasks. It does not remember a notification for later waits.
class Signal {
 public:
  Signal() = default;
  Signal(const Signal&) = delete;
  Signal& operator=(const Signal&) = delete;
  ~Signal() { notify(); }

  /// Wakes all tasks that wait for it, in the order in which they began to.
  void notify();

 private:
  friend Wait;
  std::vector<Wait*> waits_;
};

/// It must outlive the tasks that use it. Await the result of each of its waits at once.
class Scheduler {
 public:
  Scheduler() = default;
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  // For tasks.

  /// Returns the time that the owner gave last.
  Instant now() const { return now_; }
  Wait sleep(Duration time) { return {*this, now_ + time, nullptr}; }
  /// Lets the owner's loop do its other work first.
  Wait yield() { return sleep(Duration(1)); }
  Wait wait(Signal& signal, Instant deadline = Instant::max()) {
    return {*this, deadline, &signal};
  }
  /// Checks the condition now, and after each signal. Returns false if it is false at the deadline.
  template <typename Condition>
  Task<bool> until(Signal& signal, Condition holds, Instant deadline = Instant::max()) {
    while (!holds()) {
      if (now_ >= deadline) co_return false;
      co_await wait(signal, deadline);
    }
    co_return true;
  }

  // For their owner. No task may call these.

  /// Call it before a task is started from outside another task.
  void set_now(Instant now) { now_ = now; }
  /// Resumes the tasks that were woken. Deadlines wait for run(), so that a process that was paused
  /// can first take all the answers that have arrived.
  void run_woken(Instant now);
  /// Resumes the tasks that were woken, and then those whose deadlines have passed.
  void run(Instant now);
  /// Resumes the first of those tasks. Returns false if there is none.
  bool run_one(Instant now);
  /// Returns when run() has work, which may be in the past.
  Instant next_wake() const { return timers_.empty() ? Instant::max() : timers_.begin()->first; }

 private:
  friend Wait;
  Instant now_{};
  std::multimap<Instant, Wait*> timers_;
};

}  // namespace kv
