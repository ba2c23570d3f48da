// The times that TIME returns. Applications rely on two things that a single Redis gives them: no
// two scripts see the same microsecond, and none sees an earlier time than a script whose writes it
// reads. So a run takes its time after its keys were read, and commits only once that time has
// come.
//
// A script that builds key names from the time would then need other keys in every round. Such a
// script *plans* its time a little ahead. It finds the names for that time, has those keys read
// before the time comes, and waits for it. If the read is late, it plans further ahead.
//
// Pure but for the link. Not thread-safe.
#pragma once

#include <set>
#include <vector>

#include "libkv/gateway/cluster_link.h"

namespace kv::redis {

/// Hands out each microsecond at most once. All times are 1970 while the cluster's is disputed.
class ScriptClock {
 public:
  /// The link must outlive it.
  explicit ScriptClock(ClusterLink& link) : link_(link) {}

  /// Returns the present, which is later than each earlier result unless the clock was set back.
  /// The script that got the latest result may get it again.
  WallTime take(bool is_same_script = false);
  /// Returns a time from `earliest` on, which take() will skip. REQUIRES: it is after take().
  WallTime reserve(WallTime earliest);

 private:
  ClusterLink& link_;
  WallTime latest_{};
  std::set<WallTime> reserved_;
};

/// The times that the scripts of one operation or batch get, one for each call of TIME.
class ScriptTimes {
 public:
  /// The clock must outlive it.
  explicit ScriptTimes(ScriptClock& clock) : clock_(&clock) {}

  /// Call it when keys were read anew. Only planned times that have not come yet stay valid.
  void on_new_data();
  /// Makes next() repeat the valid times, for another run.
  void rewind() { asked_ = 0; }
  WallTime next(bool is_same_script);
  bool was_asked() const { return asked_ > 0; }

  /// From now on, the times lie this far ahead.
  void plan(Duration lead);
  /// Returns how long the present run must wait until all its times have come.
  Duration time_to_wait();

 private:
  ScriptClock* clock_;
  std::vector<WallTime> times_;
  size_t asked_ = 0;
  Duration lead_{};
};

}  // namespace kv::redis
