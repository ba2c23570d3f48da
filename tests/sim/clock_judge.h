// Judges the time that members go by, from the timestamps that they give new values. Expiry is
// decided by the same time, so this judge needs no value that happens to expire at the right
// moment.
//
//   mistimed   a new value's timestamp is far from the true time, although one clock at most is
//   wrong
//
// A member is excused while its kv-gossip reports no cluster time (kv-consistency(7), LIMITS).
#pragma once

#include <map>
#include <set>

#include "libkv/protocol/messages/gossip_messages.h"
#include "tests/sim/history.h"

namespace kv {

class ClockJudge {
 public:
  /// It must outlive the judge.
  explicit ClockJudge(History& history) : history_(history) {}

  /// One clock at most is wrong from now on.
  void begin() { is_on_ = true; }
  void saw_view(SimHost host, const msg::ViewTold& told, Instant now);
  /// The member has just made the newest value of this record, or repeats an earlier one.
  void saw_record(SimHost host, const Record& record, Instant now);

 private:
  struct Host {
    Instant told_at{};
    Instant excused_until{};
  };

  History& history_;
  bool is_on_ = false;
  bool has_excused_ = false;  ///< Later timestamps of a key are above an excused one.
  std::map<SimHost, Host> hosts_;
  std::set<PutId> seen_;
};

}  // namespace kv
