// An exchange between the members 1 and 2, whose requests a test answers.
#pragma once

#include <optional>

#include "libkv/repair/machines/partition_exchange.h"
#include "tests/unit/repair/machines/driven.h"

namespace kv {

class RunningExchange : public DrivenCalls {
 public:
  enum class State : uint8_t { equal, in_doubt, salvaged, failed, running };

  void start(RepairActions* actions, Instant now = {}) {
    calls.set_now(now);
    task_ = exchange_partition(calls, pace_, plan);
    take_actions(actions);
  }
  /// REQUIRES: it has ended.
  const ExchangeResult& result() {
    return result_ ? *result_ : result_.emplace(task_.value().take());
  }
  State state() {
    return task_.value().is_done() ? static_cast<State>(result().outcome) : State::running;
  }

  ExchangePlan plan{{1, 0}, 1, 2, 5};

 private:
  ExchangePace pace_;
  std::optional<Task<ExchangeResult>> task_;
  std::optional<ExchangeResult> result_;
};

}  // namespace kv
