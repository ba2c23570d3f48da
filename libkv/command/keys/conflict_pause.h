// The pause before a read-modify-write is retried after a conflict. Without it, clients that change
// the same keys would meet again and again. It is random, starts at what a try takes, and doubles.
#pragma once

#include <algorithm>

#include "libkv/base/posix_environment.h"
#include "libkv/base/random.h"
#include "libkv/client/client.h"

namespace kv {

class ConflictPause {
 public:
  /// Make it just before the first try. `client` must outlive it.
  ConflictPause(const Client& client, Duration timeout)
      : client_(client),
        random_(system_entropy()),
        try_began_(client_.now()),
        deadline_(try_began_ + timeout) {}

  /// Returns false, without a pause, once the timeout is over.
  bool wait() {
    constexpr int kPausesLeft = 8;
    const Instant now = client_.now();
    if (now >= deadline_) return false;
    longest_ = std::min(2 * std::max(longest_, now - try_began_), (deadline_ - now) / kPausesLeft);
    client_.sleep(1ms *
                  static_cast<int64_t>(random_.below(static_cast<uint64_t>(longest_ / 1ms) + 1)));
    try_began_ = client_.now();
    return true;
  }

 private:
  const Client& client_;
  Random random_;
  Instant try_began_;
  const Instant deadline_;
  Duration longest_ = 2ms;
};

}  // namespace kv
