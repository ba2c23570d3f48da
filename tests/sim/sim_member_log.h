// The log of one simulated member. It can be stuck, as when nobody reads a daemon's standard error.
#pragma once

#include <optional>

#include "libkv/base/log.h"
#include "tests/sim/sim_scheduler.h"

namespace kv {

class SimMemberLog final : public Log {
 public:
  /// Both arguments must outlive it.
  SimMemberLog(Log& trace, const SimScheduler& scheduler) : trace_(trace), scheduler_(scheduler) {}

  /// A line that counts as dropped still goes to the trace, which is for the person who debugs.
  void write(LogLevel level, std::string_view line) override {
    if (stuck_since_) ++dropped_lines_;
    trace_.write(level, line);
  }
  LogHealth health() const override {
    return {dropped_lines_, scheduler_.now() - stuck_since_.value_or(scheduler_.now())};
  }

  void block() { stuck_since_ = scheduler_.now(); }
  void unblock() { stuck_since_.reset(); }

 private:
  Log& trace_;
  const SimScheduler& scheduler_;
  std::optional<Instant> stuck_since_;
  uint64_t dropped_lines_ = 0;
};

}  // namespace kv
