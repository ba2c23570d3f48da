// Decides when a coordinator delays the new transactions of a keyspace, so that a backup can catch
// up with them. A pause ends by itself, and pauses take at most a tenth of the time, however often
// clients ask for them. Pure. Not thread-safe.
#pragma once

#include <algorithm>
#include <map>

#include "libkv/base/time.h"
#include "libkv/model/ids.h"

namespace kv {

namespace limits {
/// A backup delays new transactions for at most this long at a time.
inline constexpr Duration transaction_pause_max = 500ms;
}  // namespace limits

class TransactionPauses {
 public:
  /// Returns true if a pause begins. Another coordinator's request comes a little early or late, so
  /// it has some tolerance.
  bool begin(KeyspaceId keyspace, Instant now, bool is_passed_on) {
    std::erase_if(pauses_, [now](const auto& each) { return each.second.repaid_at <= now; });
    Pause& pause = pauses_.try_emplace(keyspace, Pause{now, now}).first->second;
    const Duration tolerance = is_passed_on ? limits::transaction_pause_max : Duration();
    if (now < pause.end || pause.repaid_at > now + kDebtMax + tolerance) return false;
    pause.end = now + limits::transaction_pause_max;
    pause.repaid_at += kShare * limits::transaction_pause_max;
    return true;
  }

  /// Returns true if a pause ends early. Its unused time does not count.
  bool resume(KeyspaceId keyspace, Instant now) {
    if (end_of(keyspace) <= now) return false;
    Pause& pause = pauses_.at(keyspace);
    pause.repaid_at -= kShare * (pause.end - now);
    pause.end = now;
    return true;
  }

  /// Returns a time in the past unless the keyspace is paused.
  Instant end_of(KeyspaceId keyspace) const {
    const auto found = pauses_.find(keyspace);
    return found != pauses_.end() ? found->second.end : Instant::min();
  }

 private:
  static constexpr int kShare = 10;
  /// Short pauses may follow each other at once, but two long ones may not.
  static constexpr Duration kDebtMax = kShare * limits::transaction_pause_max * 3 / 4;

  struct Pause {
    Instant end;
    Instant repaid_at;  ///< From then on, the past pauses are within their share.
  };
  std::map<KeyspaceId, Pause> pauses_;
};

}  // namespace kv
