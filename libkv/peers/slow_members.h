// Finds the members that answer several times slower than their peers, and limits the rate of the
// requests that they get. A client uses it to choose coordinators, and a coordinator to choose the
// replicas that it reads. A limit is only a preference: a member that is needed is still asked.
//
// The mean latencies are compared five times a second. A median would miss a member that stands
// still for most of the time, because few requests begin during each stall.
//
// Leaving such a member entirely would be wrong if it is only the first one to be saturated, and
// all senders would leave and return together. So its limit falls while it stays slow, and rises
// slowly once it is fast, like the rate control of C3 (Suresh and others, NSDI 2015).
//
// If half of the members are slow together, the cluster is overloaded, and none is avoided.
//
// Pure; deterministic. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "libkv/base/thresholds.h"
#include "libkv/base/time.h"

namespace kv {

class SlowMembers {
 public:
  /// The latency of a larger value says little about the member.
  static size_t timed_bytes_max() { return thresholds.frame_bytes / 16; }

  /// The member `nearest` is reached without a network, so the others are not compared with it.
  explicit SlowMembers(uint16_t nearest = 0) : nearest_(nearest) {}

  void on_sent(uint16_t member, Instant now);
  /// A sample of the answers is enough. They should be of similar requests.
  void on_answer(uint16_t member, Duration latency, Instant now);

  /// Returns true if the member's rate limit allows no request at `now`.
  bool is_at_limit(uint16_t member, Instant now) const;
  /// Returns true if the member has stayed slow although its limit has fallen repeatedly.
  bool is_slow(uint16_t member, Instant now) const;
  /// Returns the members whose limit has stayed far below another's rate for ten seconds, each with
  /// its latency when it was slow, if that was ten times the usual one. With so little to do, such
  /// a member often answers quickly.
  std::map<uint16_t, Duration> long_avoided(Instant now) const;

 private:
  struct Member {
    uint32_t sent = 0, answers = 0;  ///< Since the last comparison.
    Duration latencies{};            ///< The sum for those answers.
    unsigned strikes = 0;            ///< Slow comparisons, less the fast ones after them.
    double limit = 0;                ///< In requests a second. Zero means none.
    Instant free_at{};               ///< The limit allows the next request then.
    Instant judged_at{};
    std::optional<Instant> avoided_since = {};
    Duration slow_latency{};   ///< A moving average over the slow comparisons.
    Duration usual_latency{};  ///< That of the other members at the same times.

    Duration mean() const { return latencies / answers; }
    void judge(Duration usual, double rate, double total_rate);
  };

  void compare(Instant now);

  uint16_t nearest_;
  std::map<uint16_t, Member> members_;
  std::optional<Instant> began_;  ///< The present interval.
  uint32_t sent_ = 0, answers_ = 0;
  bool has_limits_ = false;
};

}  // namespace kv
