// Decides when a request gives up on a replica that is late. Only then may a fallback count in the
// replica's place, so a shorter pause changes no result.
//
// A replica is given up when Routing reports that it is not live, or when it has been silent for
// the patience. One that answers others but not this request, as with a stalled disk, is given up
// after twice the patience. Neither time exceeds two thirds of the client's first try, so that the
// fallbacks have the rest. Pauses of this process do not count.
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
  /// third of it (client_request.h). A retry has the first try's patience while its time allows.
  static Patience of_read(Duration setting, Duration time_left, Duration timeout) {
    return {setting, std::min(std::max(timeout, time_left) / 3, time_left)};
  }
  /// A put's try has a third of the time that is left, so a retry is shorter than the first try.
  /// It has the first try's patience if that fits. Otherwise it must not wait that long for a
  /// member that answers others, since that wait starts anew in each try and would never end. The
  /// same goes for a silent member in an early retry, which gossip has had no time to report.
  static Patience of_retried_put(Duration setting, Duration try_time, Duration age) {
    const Duration first = std::min(setting, Patience(setting, try_time + age / 3).longest_);
    Patience retry(setting, try_time);
    const Duration extended = std::max(retry.longest_, first);
    if (first <= try_time * 11 / 12) retry.longest_if_answering_ = retry.longest_ = extended;
    if (age >= setting) retry.longest_ = extended;
    return retry;
  }

  /// Returns true if the member is given up. Otherwise sets `asking->look_at` to the time at which
  /// to call this again. `bytes` is the size of the value that the member has to handle.
  /// REQUIRES: the member was asked.
  bool is_over(const Candidate& member, size_t bytes, const Moment& at, Asking* asking) const {
    asking->look_at.reset();
    if (!member.live) return true;
    const Duration for_value = patience_for(bytes);
    const Duration waited = asking->waited(at);
    const Duration silence =
        at.routing != nullptr ? at.routing->silence_of(member.member, at.now) : waited;
    asking->longest_silence = std::max(asking->longest_silence, std::min(silence, waited));
    const Duration longest = std::max(longest_, 2 * for_value);
    const Duration silence_max = std::min(setting_ + for_value, longest);
    const Duration answering_max = std::max(longest_if_answering_, 2 * for_value);
    const Duration wait_max =
        std::min({2 * setting_ + for_value, longest, asking->longest_silence + answering_max});
    if (silence >= silence_max || waited >= wait_max) return true;
    Duration left = std::min(silence_max - silence, wait_max - waited);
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
  Duration setting_ = limits::patience_default;
  Duration longest_ = limits::patience_default;
  Duration longest_if_answering_ = longest_;
};

}  // namespace kv
