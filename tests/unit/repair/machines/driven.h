// A part of kv-repair with its own Calls. Each event appends the actions that it causes.
#pragma once

#include <utility>

#include "libkv/repair/machines/calls.h"
#include "libkv/ring/view.h"

namespace kv {

class DrivenCalls {
 public:
  template <typename Told>
  void on_answer(Told told, Instant now, RepairActions* actions) {
    calls.on_answer(std::move(told), now);
    take_actions(actions);
  }
  void on_tick(Instant now, RepairActions* actions) {
    calls.run(now);
    take_actions(actions);
  }
  Instant next_wake() const { return calls.next_wake(); }
  void take_actions(RepairActions* actions) {
    const RepairActions taken = std::exchange(calls.actions, {});
    actions->sends.append_range(taken.sends);
    actions->proposals.append_range(taken.proposals);
    actions->to_agree.append_range(taken.to_agree);
  }

  Calls calls;
};

template <typename Machine>
class Driven : public DrivenCalls, public Machine {
 public:
  template <typename... More>
  explicit Driven(MemberNumber self, const Machine::Settings& settings = {}, More... more)
      : Machine(self, calls, settings, more...) {}

  void on_view(const View& view, Instant now, RepairActions* actions) {
    calls.set_now(now);
    Machine::on_view(view);
    calls.run_woken(now);
    take_actions(actions);
  }
  void compare_now(Instant now, RepairActions* actions) {
    calls.set_now(now);
    Machine::compare_now();
    on_tick(now, actions);
  }
};

}  // namespace kv
