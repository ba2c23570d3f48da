// Lets tasks (base/task.h) await what a kv-node reports by callbacks: a sync, a key's turn, work on
// another thread, or a tick.
//
// The task resumes inside the callback, and not later from a scheduler. So it may rely on all that
// the callback may rely on, such as a key's turn, until its next co_await.
//
// Lives on the loop's thread.
#pragma once

#include <coroutine>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

#include "libkv/base/lane_tasks.h"

namespace kv {

/// The result that a callback will bring. One task awaits it, once.
template <typename T = std::monostate>
class [[nodiscard]] Completion {
 public:
  Completion() = default;
  Completion(Completion&&) noexcept = default;

  /// Returns the callback, which may run before the task waits. It does nothing once this object
  /// has ended, as it does when its task is cancelled. REQUIRES: it runs at most once.
  auto callback() {
    return [weak = std::weak_ptr(state_)](auto&&... result) {
      const std::shared_ptr<State> state = weak.lock();
      if (!state) return;
      state->result.emplace(std::forward<decltype(result)>(result)...);
      if (state->task) state->task.resume();
    };
  }

  bool await_ready() const { return state_->result.has_value(); }
  void await_suspend(std::coroutine_handle<> task) { state_->task = task; }
  T await_resume() { return std::move(*state_->result); }

 private:
  struct State {
    std::optional<T> result;
    std::coroutine_handle<> task;
  };
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

/// Pauses one task until its owner has news for it, such as a tick or a map. It sets no timer.
template <typename T = std::monostate>
class Wakeup {
 public:
  /// Waits for the next notify(), and returns its argument.
  Completion<T> next() {
    Completion<T> notified;
    resume_ = notified.callback();
    return notified;
  }

  /// Runs the task until it waits again. Does nothing unless the task waits here.
  void notify(T news = {}) {
    if (resume_) std::exchange(resume_, nullptr)(std::move(news));
  }
  bool is_awaited() const { return resume_ != nullptr; }

 private:
  std::function<void(T)> resume_;
};

/// Runs `work` on the lane, and brings its result. `work` must own what it uses, because the task
/// may be cancelled meanwhile. It is destroyed on the loop, at the latest when `tasks` ends.
template <typename Work, typename T = std::invoke_result_t<Work&>>
Completion<T> run_on_lane(LaneTasks& tasks, Lane lane, Work work) {
  struct Job {
    Work work;
    std::optional<T> result;
  };
  const auto job = std::make_shared<Job>(std::move(work), std::nullopt);
  Completion<T> done;
  tasks.run(
      lane, [job] { job->result.emplace(job->work()); },
      [job, resume = done.callback()] { resume(std::move(*job->result)); });
  return done;
}

}  // namespace kv
