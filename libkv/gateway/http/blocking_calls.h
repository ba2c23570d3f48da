// Runs calls that block on a thread of its own, one after the other, and their completions on the
// loop's thread.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>

#include <sys/eventfd.h>

#include "libkv/base/descriptor.h"

namespace kv::http {

class BlockingCalls {
 public:
  using Completion = std::function<void()>;

  BlockingCalls() = default;
  BlockingCalls(const BlockingCalls&) = delete;
  BlockingCalls& operator=(const BlockingCalls&) = delete;
  /// Waits for the call that runs, and drops the others.
  ~BlockingCalls() {
    {
      const std::lock_guard lock(mutex_);
      stops_ = true;
    }
    changed_.notify_one();
    thread_.join();
  }

  /// `call` returns what is to run on the loop.
  void start(std::function<Completion()> call) {
    ++pending_;
    const std::lock_guard lock(mutex_);
    calls_.push_back(std::move(call));
    changed_.notify_one();
  }
  size_t pending() const { return pending_; }

  /// Becomes readable when complete() has something to do.
  int descriptor() const { return signal_.get(); }
  void complete() {
    eventfd_t count = 0;
    ::eventfd_read(signal_.get(), &count);
    std::unique_lock lock(mutex_);
    const std::deque<Completion> completions = std::exchange(completions_, {});
    lock.unlock();
    pending_ -= completions.size();
    for (const Completion& completion : completions) completion();
  }

 private:
  void run() {
    std::unique_lock lock(mutex_);
    while (true) {
      changed_.wait(lock, [this] { return stops_ || !calls_.empty(); });
      if (stops_) return;
      const std::function<Completion()> call = std::move(calls_.front());
      calls_.pop_front();
      lock.unlock();
      Completion completion = call();
      lock.lock();
      completions_.push_back(std::move(completion));
      ::eventfd_write(signal_.get(), 1);
    }
  }

  const Descriptor signal_{::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)};
  size_t pending_ = 0;  // Only the loop uses it.
  std::mutex mutex_;    // Guards the three members after the next.
  std::condition_variable changed_;
  bool stops_ = false;
  std::deque<std::function<Completion()>> calls_;
  std::deque<Completion> completions_;
  std::thread thread_{[this] { run(); }};  // Last: it uses what is above.
};

}  // namespace kv::http
