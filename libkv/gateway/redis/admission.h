// Decides when a task may use the cluster. A task is a key's next batch or a transaction's next
// round. Tasks that wait for the same thing start in the order of their deadlines.
//
// - The load in flight is bounded, and a large value weighs as much as many small ones. Otherwise
//   hundreds of large requests would slow each other down until all of them time out.
// - A read is taken to be as large as the recent ones. That may be wrong, so a burst starts in
// steps
//   that double with each round trip, like TCP's slow start.
// - The memory of writes is bounded. A task learns the size of its write only after its read. If
// that
//   does not fit, it forgets what it has read, and starts again once the memory is set aside for
//   it.
//
// Pure. Not thread-safe.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "libkv/base/time.h"
#include "libkv/gateway/redis/key_operation.h"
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
    size_t keys = 0, load = 0;
    size_t wanted_bytes = 0;  ///< Of the write that did not fit.
    std::shared_ptr<void> share = {};
    std::optional<typename Tasks::iterator> pause = {};
  };

  /// With a timeout below the default, fewer bytes may be in flight.
  Admission(size_t memory_bytes, Duration timeout)
      : memory_(memory_bytes),
        bytes_for_load_(static_cast<size_t>(std::clamp<int64_t>(16 * timeout / 5s, 1, 16)) << 10) {}

  /// The task starts as soon as the bounds allow.
  void add(Task& task, Instant deadline) {
    set_deadline(task, deadline);
    Tasks& tasks = task.wanted_bytes > 0 ? lacking_memory_ : ready_;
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
    if (now >= next_step_) {
      starts_left_ = std::max(starts_left_, kStep);
      next_step_ = now + kStepInterval;
    }
    for (Tasks* tasks : {&lacking_memory_, &ready_}) {
      if (tasks->empty()) continue;
      Task* const task = tasks->begin()->second;
      if (task->deadline > now && !try_to_start(*task)) continue;
      tasks->erase(tasks->begin());
      return task;
    }
    starts_left_ = std::min(starts_left_, kStep);
    return nullptr;
  }
  /// REQUIRES: next() has just returned null.
  Instant next_wake() const {
    return std::min({first_time(paused_), first_time(ready_), first_time(lacking_memory_),
                     starts_left_ == 0 ? next_step_ : Instant::max()});
  }

  /// The task is in flight until release(). REQUIRES: next() has just allowed it to start.
  void start(Task& task, size_t keys) {
    --starts_left_;
    set_load(task, keys, read_bytes_);
  }
  /// Takes note of the size of the values that a task has read.
  void note_read(size_t bytes) { read_bytes_ = (15 * read_bytes_ + bytes) / 16; }
  /// Takes the memory for a write, until release(). Returns false if the task must be released and
  /// added again.
  bool start_write(Task& task, const WriteSize& size) {
    const size_t bytes = size.memory_bytes();
    const bool has_turn = std::exchange(task.share, nullptr) || lacking_memory_.empty();
    set_load(task, task.keys, size.written_bytes());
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
    if (task.load > 0) starts_left_ += 2;
    set_load(task, 0, 0);
    task.share.reset();
  }

  size_t held_bytes() const { return memory_.used(); }

 private:
  /// A small request has the load 1. The bytes of one task add at most a sixteenth of the bound.
  static constexpr size_t kLoadMax = 1024, kLoadOfBytesMax = kLoadMax / 16;
  /// So many tasks may start before one has ended, and as many again after each interval.
  static constexpr size_t kStep = 64;
  static constexpr Duration kStepInterval = 500ms;
  /// Small writes never wait for large ones. Their number bounds their memory.
  static constexpr size_t kUncountedBytes = 4096;

  static Instant first_time(const Tasks& tasks) {
    return tasks.empty() ? Instant::max() : tasks.begin()->first;
  }
  /// Another deadline is that of another operation, which may need no memory.
  static void set_deadline(Task& task, Instant deadline) {
    if (std::exchange(task.deadline, deadline) != deadline) task.wanted_bytes = 0;
  }
  void set_load(Task& task, size_t keys, size_t bytes) {
    load_ -= task.load;
    task.keys = keys;
    task.load = keys + std::min(bytes / bytes_for_load_, kLoadOfBytesMax);
    load_ += task.load;
  }
  bool try_to_start(Task& task) {
    if (load_ >= kLoadMax || starts_left_ == 0) return false;
    if (task.wanted_bytes == 0) return true;
    if (memory_.fits(task.wanted_bytes)) task.share = memory_.take_now(task.wanted_bytes);
    return task.share != nullptr;
  }

  WorkBudget memory_;
  const size_t bytes_for_load_;
  size_t load_ = 0, starts_left_ = 0;
  size_t read_bytes_ = 0;  // A moving average.
  Instant next_step_{};
  Tasks ready_, lacking_memory_;  // By their deadlines.
  Tasks paused_;                  // By the ends of their pauses.
};

}  // namespace kv::redis
