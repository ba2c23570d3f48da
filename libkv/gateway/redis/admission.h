// Decides when a task may use the cluster. A task is a key's next batch or a transaction's next
// round. The number of requests in flight is bounded, and so is the memory of their writes.
//
// A task learns the size of its write only after it has read its keys. If that does not fit, it
// forgets what it has read, and starts again once the memory is set aside for it. So a task that
// waits holds no memory. Tasks start in the order of their deadlines.
//
// Pure. Not thread-safe.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "libkv/base/time.h"
#include "libkv/gateway/redis/work_budget.h"

namespace kv::redis {

template <typename Owner>
class Admission {
 public:
  struct Task;
  using Tasks = std::multimap<Instant, Task*>;
  /// It must stay in place from add() until next() returns it.
  struct Task {
    Owner owner = {};
    Instant deadline{};
    size_t requests = 0;
    size_t wanted_bytes = 0;  ///< Of the write that did not fit.
    std::shared_ptr<void> share = {};
    std::optional<typename Tasks::iterator> pause = {};
  };

  explicit Admission(size_t bytes_max) : memory_(bytes_max) {}

  /// The task starts as soon as the bounds allow.
  void add(Task& task, Instant deadline) {
    task.deadline = deadline;
    Tasks& tasks = task.wanted_bytes > 0 ? lacking_memory_ : ready_;
    tasks.emplace_hint(tasks.end(), deadline, &task);
  }
  /// The same, but not before `until` or a call of resume().
  void add_paused(Task& task, Instant deadline, Instant until) {
    task.deadline = deadline;
    task.share.reset();
    task.pause = paused_.emplace(until, &task);
  }
  void resume(Task& task) {
    if (!task.pause) return;
    paused_.erase(*task.pause);
    task.pause.reset();
    add(task, task.deadline);
  }

  /// Removes and returns a task that may start, or one whose deadline is not after `now` and that
  /// must not start. Returns null if there is neither.
  Task* next(Instant now) {
    while (first_time(paused_) <= now) resume(*paused_.begin()->second);
    for (Tasks* tasks : {&lacking_memory_, &ready_}) {
      if (tasks->empty()) continue;
      Task* const task = tasks->begin()->second;
      if (task->deadline > now && !try_to_start(*task)) continue;
      tasks->erase(tasks->begin());
      return task;
    }
    return nullptr;
  }
  /// REQUIRES: next() has just returned null.
  Instant next_wake() const {
    return std::min({first_time(paused_), first_time(ready_), first_time(lacking_memory_)});
  }

  /// The task counts as so many requests in flight, until release().
  void set_requests(Task& task, size_t requests) {
    requests_ += requests - std::exchange(task.requests, requests);
  }
  /// Takes the memory for a write, until release(). Returns false if the task must be released and
  /// added again.
  bool take_memory(Task& task, size_t bytes) {
    const bool has_turn = std::exchange(task.share, nullptr) || lacking_memory_.empty();
    task.wanted_bytes = 0;
    if (bytes <= kUncountedBytes) return true;
    if (has_turn && memory_.fits(bytes)) task.share = memory_.take_now(bytes);
    if (!task.share) task.wanted_bytes = bytes;
    return task.share != nullptr;
  }
  /// Takes memory for a cache, if there is plenty. It counts until `share` is destroyed.
  bool take_spare_memory(size_t bytes, std::shared_ptr<void>* share) {
    if (bytes <= kUncountedBytes) return true;
    if (!lacking_memory_.empty() || !memory_.can_spare(bytes)) return false;
    *share = memory_.take_now(bytes);
    return true;
  }
  void release(Task& task) {
    set_requests(task, 0);
    if (std::exchange(task.share, nullptr)) task.wanted_bytes = 0;
  }

  size_t held_bytes() const { return memory_.used(); }

 private:
  static constexpr size_t kRequestsMax = 1024;
  /// Small writes never wait for large ones. Their number bounds their memory.
  static constexpr size_t kUncountedBytes = 4096;

  static Instant first_time(const Tasks& tasks) {
    return tasks.empty() ? Instant::max() : tasks.begin()->first;
  }
  bool try_to_start(Task& task) {
    if (requests_ >= kRequestsMax) return false;
    if (task.wanted_bytes == 0) return true;
    if (memory_.fits(task.wanted_bytes)) task.share = memory_.take_now(task.wanted_bytes);
    return task.share != nullptr;
  }

  WorkBudget memory_;
  size_t requests_ = 0;
  Tasks ready_, lacking_memory_;  // By their deadlines.
  Tasks paused_;                  // By the ends of their pauses.
};

}  // namespace kv::redis
