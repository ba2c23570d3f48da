// Lets kv-repair's tasks (base/task.h) call kv-nodes and sleep. Like a state machine, it is given
// the time and the answers, and returns actions, so the simulator runs it. Pure.
#pragma once

#include <map>
#include <optional>
#include <typeinfo>

#include "libkv/base/task.h"
#include "libkv/model/transfers.h"
#include "libkv/repair/machines/repair_actions.h"

namespace kv {

/// It must outlive the tasks that use it.
class Calls {
 public:
  /// The answer of a call to which the kv-node has not replied in time. No kv-node sends it.
  static constexpr Answer kNoAnswer = Answer::unavailable;

  /// `ids` must outlive it.
  Calls(RepairRequestIds& ids, Duration timeout) : ids_(ids), timeout_(timeout) {}
  Calls(const Calls&) = delete;
  Calls& operator=(const Calls&) = delete;

  // For tasks.

  Instant now() const { return now_; }
  RepairActions& actions() { return *actions_; }
  RepairRequestIds& ids() { return ids_; }
  Duration timeout() const { return timeout_; }
  MemberLink link(MemberNumber member) const { return transfers_.of(member); }
  /// Returns the slower of the links to these members.
  MemberLink slower_link(MemberNumber one, MemberNumber other) const;

  /// Sends the request at once. The timeout does not run while the member's link is busy.
  template <typename Request>
  Task<typename Request::Told> ask(MemberNumber to, Request request) {
    typename Request::Told told;
    told.answer = kNoAnswer;
    const msg::RequestId id = request.id = ids_.next();
    actions_->sends.push_back({to, std::move(request)});
    Wait wait(*this, now_ + timeout_, {id, to, now_, &typeid(told), &told});
    co_await wait;
    co_return told;
  }
  Task<> sleep(Duration time);

  // For their owner.

  /// Call it before a task is started. `actions` must be valid until that has returned.
  void enter(Instant now, RepairActions* actions);

  struct Trip {
    MemberNumber member = 0;
    Duration time{};
  };
  /// Resumes the task that awaits this answer. Returns nothing if there is none.
  template <typename Told>
  std::optional<Trip> on_answer(Told told, Instant now, RepairActions* actions) {
    const auto found = calls_.find(told.id);
    if (found == calls_.end() || *found->second->call.type != typeid(Told)) return std::nullopt;
    const Wait& wait = *found->second;
    const Trip trip{wait.call.member, now - wait.call.sent};
    *static_cast<Told*>(wait.call.told) = std::move(told);
    enter(now, actions);
    wait.task.resume();
    return trip;
  }
  void on_tick(Instant now, RepairActions* actions);
  void on_transfers(const Transfers& transfers);
  Instant next_wake() const { return timers_.empty() ? Instant::max() : timers_.begin()->first; }

 private:
  struct Call {
    msg::RequestId id = 0;  ///< Zero for a sleep.
    MemberNumber member = 0;
    Instant sent{};
    const std::type_info* type = nullptr;
    void* told = nullptr;
  };
  /// It lives in the task's frame, so a task that is cancelled leaves nothing behind.
  struct Wait : std::suspend_always {
    Wait(Calls& all, Instant until, const Call& awaited);
    Wait(const Wait&) = delete;
    Wait& operator=(const Wait&) = delete;
    ~Wait();
    void await_suspend(std::coroutine_handle<> waiter) { task = waiter; }

    Calls& owner;
    const Call call;
    std::multimap<Instant, Wait*>::iterator timer;
    std::coroutine_handle<> task;
  };

  void extend(Wait& wait);

  RepairRequestIds& ids_;
  const Duration timeout_;
  Instant now_{};
  RepairActions* actions_ = nullptr;
  Transfers transfers_;
  std::multimap<Instant, Wait*> timers_;
  std::map<msg::RequestId, Wait*> calls_;
};

}  // namespace kv
