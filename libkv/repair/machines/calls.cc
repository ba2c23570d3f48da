#include "libkv/repair/machines/calls.h"

namespace kv {

Calls::Wait::Wait(Calls& all, Instant until, const Call& awaited)
    : owner(all), call(awaited), timer(all.timers_.emplace_hint(all.timers_.end(), until, this)) {
  if (call.id == 0) return;
  owner.calls_.emplace_hint(owner.calls_.end(), call.id, this);
  owner.extend(*this);
}

Calls::Wait::~Wait() {
  owner.timers_.erase(timer);
  owner.calls_.erase(call.id);
}

void Calls::extend(Wait& wait) {
  const Instant until = transfers_.busy_until(wait.call.member) + timeout_;
  if (until <= wait.timer->first) return;
  timers_.erase(wait.timer);
  wait.timer = timers_.emplace(until, &wait);
}

MemberLink Calls::slower_link(MemberNumber one, MemberNumber other) const {
  const MemberLink first = transfers_.of(one), second = transfers_.of(other);
  const bool is_first_slower =
      first.bytes_per_second != 0 &&
      (second.bytes_per_second == 0 || first.bytes_per_second < second.bytes_per_second);
  return is_first_slower ? first : second;
}

Task<> Calls::sleep(Duration time) {
  if (time <= Duration::zero()) co_return;
  Wait wait(*this, now_ + time, {});
  co_await wait;
}

void Calls::enter(Instant now, RepairActions* actions) {
  now_ = now;
  actions_ = actions;
}

void Calls::on_tick(Instant now, RepairActions* actions) {
  enter(now, actions);
  while (next_wake() <= now) timers_.begin()->second->task.resume();
}

void Calls::on_transfers(const Transfers& transfers) {
  transfers_ = transfers;
  for (const auto& [id, wait] : calls_) extend(*wait);
}

}  // namespace kv
