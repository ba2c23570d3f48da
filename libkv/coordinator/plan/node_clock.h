// One kv-node's clock, as a coordinator knows it. So the coordinator can name a moment on that
// clock: until when a mint may be made there, since when a put has been under way.
//
//   node's clock        ──────told────────────────────────moment───▶
//   coordinator's            └─ travels ─▶ received ──────── at ────▶
//
// The told time was true when it was sent, so the node's clock is at least as far ahead as it looks
// when it arrives: a moment computed from it comes no later than it should. Two clocks drift apart
// by less than a thousandth; that part of the time since is taken off, too. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "libkv/protocol/messages/node_messages.h"

namespace kv {

class NodeClock {
 public:
  /// Nothing was told yet: nobody can say until when the node may act.
  bool is_known() const { return heard_.has_value(); }
  void hear(const msg::NodeTime& told, Instant received) {
    const Duration ahead = told.at - received.time_since_epoch();
    const bool same_run = heard_ && run_ == told.run;
    ahead_ = same_run ? std::max(ahead, ahead_ - drift(received)) : ahead;
    run_ = told.run;
    heard_ = received;
  }
  /// The node's clock shows this at `at` or before; below zero: before its process began.
  /// REQUIRES: is_known().
  msg::NodeTime moment(Instant at, Instant now) const {
    return {run_, at.time_since_epoch() + ahead_ - drift(now)};
  }
  Duration age(Instant now) const { return now - *heard_; }

 private:
  Duration drift(Instant now) const { return std::max(Duration::zero(), now - *heard_) / 1000; }

  uint64_t run_ = 0;
  Duration ahead_{};  ///< The node's clock minus this process's.
  std::optional<Instant> heard_;
};

}  // namespace kv
