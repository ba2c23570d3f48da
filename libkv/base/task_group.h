// Owns any number of tasks (task.h) that nobody awaits, such as one for each request. A task is
// freed as soon as it ends. Pure. Not thread-safe.
#pragma once

#include <list>

#include "libkv/base/task.h"

namespace kv {

class TaskGroup {
 public:
  TaskGroup() = default;
  TaskGroup(const TaskGroup&) = delete;
  TaskGroup& operator=(const TaskGroup&) = delete;
  ~TaskGroup() { cancel(); }

  void add(Task<> task) { own(std::move(task)); }
  /// Cancels all its tasks. None of them may call it.
  void cancel() {
    while (!owners_.empty()) owners_.back().destroy();
  }
  /// Returns the number of tasks that have not ended.
  size_t size() const { return owners_.size(); }

 private:
  /// A coroutine that is listed in `owners_` while it exists, and destroys itself at its end.
  struct Owner {
    class promise_type {  // NOLINT(*-identifier-naming): the language names it.
     public:
      promise_type(TaskGroup& group, const Task<>&) : owners_(group.owners_) {}
      promise_type(const promise_type&) = delete;
      promise_type& operator=(const promise_type&) = delete;
      ~promise_type() { owners_.erase(place_); }

      Owner get_return_object() { return {}; }
      std::suspend_never initial_suspend() { return {}; }
      std::suspend_never final_suspend() noexcept { return {}; }
      void return_void() {}
      void unhandled_exception() { std::terminate(); }

     private:
      std::list<std::coroutine_handle<>>& owners_;
      const std::list<std::coroutine_handle<>>::iterator place_ =
          owners_.insert(owners_.end(), std::coroutine_handle<promise_type>::from_promise(*this));
    };
  };

  Owner own(Task<> task) { co_await task; }

  std::list<std::coroutine_handle<>> owners_;
};

}  // namespace kv
