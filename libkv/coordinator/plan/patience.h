// Decides when a request gives up on a replica that is late. Only then may a fallback count in the
// replica's place, so a shorter pause changes no result.
//
// A replica is given up when Routing reports that it is not live, or when it has been silent for
// the patience. One that answers others but not this request, as with a stalled disk, is never
// given up: other requests still count it, and would not look at its fallback. The patience is at
// most two thirds of the client's first try, so that the fallbacks have the rest. Pauses of this
// process do not count.
//
// A value. Pure.
#pragma once

#include <algorithm>

#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/coordinator/plan/asking.h"
#include "libkv/coordinator/plan/routing.h"

namespace kv {

class Patience {
 public:
  Patience() = default;
  Patience(Duration setting, Duration try_time) : setting_(setting), longest_(try_time * 2 / 3) {}
  /// A read has all of its client's time, but the client turns to another coordinator after a
  /// third of it (client_request.h). `timeout` is the client's time for all tries, or 0 if the
  /// request does not report it.
  static Patience of_read(Duration setting, Duration time_left, Duration timeout) {
    const Patience own(setting, std::min(std::max(timeout, time_left) / 3, time_left));
    return own.at_least(of_first_try(setting, timeout));
  }
  /// A put's retry is shorter than its first try, but has the same patience. If the retry ends
  /// first, a client that reports its `timeout` sends a longer one. Other clients do not, so their
  /// retry has that patience only if it fits. `age` is the time since the first try began.
  static Patience of_retried_put(Duration setting, Duration try_time, Duration age,
                                 Duration timeout) {
    const Patience own(setting, try_time);
    if (timeout > Duration::zero()) return own.at_least(of_first_try(setting, timeout));
    const Duration first = of_first_try(setting, 3 * try_time + age);
    return first <= try_time * 11 / 12 ? own.at_least(first) : own;
  }

  /// Returns true if the member is given up. Otherwise sets `asking->look_at` to the time at which
  /// to call this again. `bytes` is the size of the value that the member has to handle.
  /// REQUIRES: the member was asked.
  bool is_over(const Candidate& member, size_t bytes, const Moment& at, Asking* asking) const {
    asking->look_at.reset();
    if (!member.live) return true;
    const Duration for_value = patience_for(bytes);
    const Duration silence =
        at.routing != nullptr ? at.routing->silence_of(member.member, at.now) : asking->waited(at);
    const Duration longest = std::max(longest_, 2 * for_value);
    const Duration silence_max = std::min(setting_ + for_value, longest);
    if (silence >= silence_max) return true;
    Duration left = silence_max - silence;
    if (at.routing != nullptr) left = std::min(left, MemberSilence::kLookInterval);
    asking->look_at = at.now + left;
    return false;
  }

  /// Returns true if Routing knows that the member answers nobody, whoever has asked it.
  bool is_silent(MemberNumber member, const Moment& at) const {
    return at.routing != nullptr &&
           at.routing->silence_of(member, at.now) >= std::min(setting_, longest_);
  }
  /// Returns true if the member is given up and answers nobody, so that a request which needs it
  /// should fail. One that answers others is only slow. Otherwise sets `asking->look_at`.
  bool is_lost(const Candidate& member, size_t bytes, const Moment& at, Asking* asking) const {
    if (!is_over(member, bytes, at, asking) || at.routing == nullptr) return false;
    if (is_silent(member.member, at) && !KV_PLANTED(wait_for_dark_members)) return true;
    asking->look_at = at.now + MemberSilence::kLookInterval;
    return false;
  }
  /// Has a live member looked at before its answer is late, as it may be given up before that.
  static void look_soon(const Candidate& member, const Moment& at, Asking* asking) {
    if (member.live && at.routing != nullptr)
      asking->look_at = at.now + MemberSilence::kLookInterval;
  }

 private:
  /// Returns the longest pause that changes no result in the first try of a request.
  static Duration of_first_try(Duration setting, Duration timeout) {
    return std::min(setting, Patience(setting, timeout / 3).longest_);
  }
  Patience at_least(Duration longest) const {
    Patience extended = *this;
    extended.longest_ = std::max(longest_, longest);
    return extended;
  }

  Duration setting_ = limits::patience_default;
  Duration longest_ = limits::patience_default;
};

}  // namespace kv
