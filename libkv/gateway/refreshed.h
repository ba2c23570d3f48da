// A value that a thread of its own computes again and again, because that blocks and a gateway's
// loop must not. Thread-safe.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

#include "libkv/base/time.h"

namespace kv {

template <typename T>
class Refreshed {
 public:
  /// `compute` is given the value before. It runs every `interval`, and no more often than every
  /// `pause` if it is hurried.
  Refreshed(T first, std::function<T(const T&)> compute, Duration interval, Duration pause)
      : value_(std::make_shared<const T>(std::move(first))),
        thread_([this, compute = std::move(compute), interval, pause] {
          run(compute, interval, pause);
        }) {}
  Refreshed(const Refreshed&) = delete;
  Refreshed& operator=(const Refreshed&) = delete;
  ~Refreshed() {
    set(&stops_);
    thread_.join();
  }

  std::shared_ptr<const T> get() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }
  /// Has it computed soon.
  void hurry() { set(&is_wanted_); }

 private:
  void set(bool* flag) {
    const std::lock_guard lock(mutex_);
    *flag = true;
    changed_.notify_one();
  }
  void run(const std::function<T(const T&)>& compute, Duration interval, Duration pause) {
    std::unique_lock lock(mutex_);
    while (true) {
      changed_.wait_for(lock, interval, [this] { return stops_ || is_wanted_; });
      if (stops_) return;
      is_wanted_ = false;
      const std::shared_ptr<const T> before = value_;
      lock.unlock();
      auto next = std::make_shared<const T>(compute(*before));
      lock.lock();
      value_ = std::move(next);
      changed_.wait_for(lock, pause, [this] { return stops_; });
    }
  }

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  bool stops_ = false;
  bool is_wanted_ = false;
  std::shared_ptr<const T> value_;
  std::thread thread_;  // Last: it uses what is above.
};

}  // namespace kv
