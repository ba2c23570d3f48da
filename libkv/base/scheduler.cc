#include "libkv/base/scheduler.h"

#include <utility>

namespace kv {

Wait::Wait(Scheduler& scheduler, Instant deadline, Signal* signal)
    : scheduler_(scheduler),
      signal_(signal),
      timer_(scheduler.timers_.emplace_hint(scheduler.timers_.end(), deadline, this)) {
  if (signal_ != nullptr) signal_->waits_.push_back(this);
}

Wait::~Wait() {
  scheduler_.timers_.erase(timer_);
  if (signal_ != nullptr) std::erase(signal_->waits_, this);
}

bool Wait::await_ready() const {
  return timer_->first <= scheduler_.now();
}

void Wait::wake() {
  if (timer_->first == kWoken) return;
  auto timer = scheduler_.timers_.extract(timer_);
  timer.key() = kWoken;
  timer_ = scheduler_.timers_.insert(std::move(timer));
}

void Signal::notify() {
  for (Wait* wait : waits_) {
    wait->signal_ = nullptr;
    wait->wake();
  }
  waits_.clear();
}

void Scheduler::run_woken(Instant now) {
  now_ = now;
  while (next_wake() == Wait::kWoken) run_one(now);
}

void Scheduler::run(Instant now) {
  while (run_one(now)) {
  }
}

bool Scheduler::run_one(Instant now) {
  now_ = now;
  if (next_wake() > now) return false;
  timers_.begin()->second->task_.resume();
  return true;
}

}  // namespace kv
