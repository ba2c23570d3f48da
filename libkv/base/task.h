// A coroutine for work of several steps, so that the compiler keeps its place. It has no clock,
// thread or socket of its own: whoever has what it awaits resumes it (scheduler.h).
//
// - A task begins when it is called, and runs until it must wait. To wait for several, call them
//   all, and then await each.
// - Destroying a task cancels it, with all that it awaits. No task may destroy itself.
// - Its references must outlive it. So a lambda with captures must not be a coroutine.
// - Anything that it has checked may have changed after a co_await.
//
// Pure. Not thread-safe.
#pragma once

#include <coroutine>
#include <exception>
#include <optional>
#include <utility>

namespace kv {

template <typename T>
struct TaskResult {
  std::optional<T> value;

  void return_value(T result) { value.emplace(std::move(result)); }
  T take() { return std::move(*value); }  // NOLINT(*-optional-access): the task has ended.
};

template <>
struct TaskResult<void> {
  void return_void() {}
  void take() {}
};

template <typename T = void>
class [[nodiscard]] Task {
 public:
  struct promise_type;  // NOLINT(*-identifier-naming): the language names it.
  using Handle = std::coroutine_handle<promise_type>;

  struct promise_type : TaskResult<T> {
    struct ResumeWaiter : std::suspend_always {
      std::coroutine_handle<> await_suspend(Handle own) noexcept { return own.promise().waiter; }
    };

    std::coroutine_handle<> waiter = std::noop_coroutine();

    Task get_return_object() { return Task(Handle::from_promise(*this)); }
    std::suspend_never initial_suspend() { return {}; }
    ResumeWaiter final_suspend() noexcept { return {}; }
    void unhandled_exception() { std::terminate(); }
  };

  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, {})) {}
  Task& operator=(Task&& other) noexcept {
    Task old(std::exchange(handle_, std::exchange(other.handle_, {})));
    return *this;
  }
  ~Task() {
    if (handle_) handle_.destroy();
  }

  bool is_done() const { return handle_.done(); }
  /// Moves the result out, as co_await does. REQUIRES: is_done().
  T take() { return handle_.promise().take(); }

  /// The awaiting coroutine must own the task, so that the task never outlives it.
  bool await_ready() const { return is_done(); }
  void await_suspend(std::coroutine_handle<> waiter) { handle_.promise().waiter = waiter; }
  T await_resume() { return take(); }

 private:
  explicit Task(Handle handle) : handle_(handle) {}

  Handle handle_;
};

}  // namespace kv
