// Decides when a task may use the cluster. A task is a key's next batch or a transaction's next
// round. Tasks that wait for the same thing start in the order of their deadlines.
//
// A task starts only while no small request for its keyspace waits in the client, whose window is
// thus the only bound on the requests in flight. Until then, commands can still join a batch.
//
// The memory of writes is bounded here. A task learns the size of its write only after its read. If
// that does not fit, it forgets what it has read, and starts again once the memory is set aside.
// No limit on the read can replace this, because a short command such as SETRANGE can make a large
// value. Without it, a hundred such commands take 99 MiB instead of 18, at a memory of 8 MiB.
//
// Pure. Not thread-safe.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "libkv/base/thresholds.h"
#include "libkv/base/time.h"
#include "libkv/gateway/redis/execution/key_operation.h"
#include "libkv/gateway/redis/execution/work_budget.h"

namespace kv::redis {

template <typename Owner>
class TaskQueue {
 public:
  struct Task;
  using Tasks = std::multimap<Instant, Task*>;
  /// It must stay in place from add() until next() returns it.
  struct Task {
    Owner owner = {};
    std::string_view keyspace;  ///< It points into the owner.
    Instant deadline{};
    Instant added{};
    Duration waited{};     ///< From then until its start. Coordinators recognize an overload by it.
    bool has_run = false;  ///< Since it was last added.
    size_t wanted_bytes = 0;  ///< Of the write that did not fit.
    std::shared_ptr<void> share = {};
    std::optional<typename Tasks::iterator> pause = {};
  };

  TaskQueue(ClusterLink& link, size_t memory_bytes) : link_(link), memory_(memory_bytes) {}

  /// The task starts as soon as the bounds allow.
  void add(Task& task, Instant deadline) {
    set_deadline(task, deadline);
    task.added = link_.now();
    Tasks& tasks = task.wanted_bytes > 0 ? lacking_memory_ : ready_[std::string(task.keyspace)];
    tasks.emplace_hint(tasks.end(), deadline, &task);
  }
  /// The same, but not before `until` or a call of resume().
  void add_paused(Task& task, Instant deadline, Instant until) {
    set_deadline(task, deadline);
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
    if (Task* task = take_first(lacking_memory_, now)) return task;
    for (auto& [keyspace, tasks] : ready_)
      if (Task* task = take_first(tasks, now)) return task;
    return nullptr;
  }
  /// Call next() then, and after each turn of the client. REQUIRES: next() has just returned null.
  Instant next_wake() const {
    Instant wake = std::min(first_time(paused_), first_time(lacking_memory_));
    for (const auto& [keyspace, tasks] : ready_) wake = std::min(wake, first_time(tasks));
    return wake;
  }

  /// The task runs until release(). REQUIRES: next() has just allowed it to start.
  void start(Task& task) { task.has_run = true; }
  /// Takes the memory for a write, until release(). Returns false if the task must be released and
  /// added again.
  bool start_write(Task& task, const WriteSize& size) {
    const size_t bytes = size.memory_bytes();
    const bool has_turn =
        std::exchange(task.share, nullptr) || task.deadline < first_time(lacking_memory_);
    task.wanted_bytes = 0;
    if (bytes <= thresholds.redis_uncounted_write_bytes) return true;
    if (has_turn && memory_.fits(bytes)) task.share = memory_.take_now(bytes);
    if (!task.share) task.wanted_bytes = bytes;
    return task.share != nullptr;
  }
  void release(Task& task) { task.share.reset(); }

  size_t held_bytes() const { return memory_.used(); }

 private:
  static Instant first_time(const Tasks& tasks) {
    return tasks.empty() ? Instant::max() : tasks.begin()->first;
  }
  /// If the task has run and has another deadline, the operation that wanted memory is finished.
  static void set_deadline(Task& task, Instant deadline) {
    if (std::exchange(task.has_run, false) && task.deadline != deadline) task.wanted_bytes = 0;
    task.deadline = deadline;
  }
  Task* take_first(Tasks& tasks, Instant now) {
    if (tasks.empty() || (first_time(tasks) > now && !try_to_start(*tasks.begin()->second)))
      return nullptr;
    Task* const task = tasks.extract(tasks.begin()).mapped();
    task->waited = std::max(now - task->added, Duration());
    return task;
  }
  /// Tasks of all keyspaces wait in one line for memory, so only that may hold them up.
  bool try_to_start(Task& task) {
    if (task.wanted_bytes == 0) return !link_.has_waiting(task.keyspace);
    if (memory_.fits(task.wanted_bytes)) task.share = memory_.take_now(task.wanted_bytes);
    return task.share != nullptr;
  }

  ClusterLink& link_;
  WorkBudget memory_;
  std::map<std::string, Tasks> ready_;  // By keyspace, and then by their deadlines.
  Tasks lacking_memory_;                // By their deadlines.
  Tasks paused_;                        // By the ends of their pauses.
};

}  // namespace kv::redis
