// The plan by a newer map that an operation waits for, once a replica has told it of one. Pure.
#pragma once

#include <optional>

#include "libkv/coordinator/plan/coordinator_actions.h"

namespace kv {

class NextPlan {
 public:
  explicit NextPlan(unsigned plans_max) : plans_max_(plans_max) {}

  /// Asks for it, a bounded number of times.
  void want(Epoch epoch, const Step& step) {
    if (number_ >= plans_max_ || (wanted_ && *wanted_ >= epoch)) return;
    wanted_ = epoch;
    step.out.replan = epoch;
  }
  bool is_awaited() const { return wanted_.has_value(); }
  /// The plan has come. False: nobody waits for it.
  bool take() {
    if (!wanted_) return false;
    wanted_.reset();
    ++number_;
    return true;
  }
  /// How many have come.
  unsigned number() const { return number_; }

 private:
  const unsigned plans_max_;
  unsigned number_ = 0;
  std::optional<Epoch> wanted_;
};

}  // namespace kv
