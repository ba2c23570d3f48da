// Decides when a member whose connection has stalled is trusted again. Clients use it for
// coordinators, and coordinators for kv-nodes.
//
// A new connection or a small answer proves nothing, because a link may lose only large packets, or
// only some. So the member must answer several *trials* without a stall: probes whose padding it
// returns. Each relapse calls for more of them.
//
// Pure; deterministic. Not thread-safe.
#pragma once

#include <optional>
#include <string>

#include "libkv/base/time.h"

namespace kv {

class Probation {
 public:
  /// Returns bytes that do not compress, and that fill the largest packet of any usual network.
  static const std::string& padding();

  /// Call it once for each stall. A connection that is closed or refused is no stall.
  void on_stall(Instant now);
  /// Returns true if a trial is to be sent now.
  bool take_due_trial(Instant now);
  void on_trial_answered(Instant now);

  bool is_active() const { return trials_left_ > 0; }
  /// Returns the number of stalls since the member last went 15 seconds without probation.
  unsigned stalls() const { return stalls_; }

 private:
  unsigned stalls_ = 0, trials_left_ = 0;
  std::optional<Instant> trial_sent_at_;
  Instant next_trial_{};
};

}  // namespace kv
