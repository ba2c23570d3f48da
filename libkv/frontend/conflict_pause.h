// Sleeps before a read-modify-write is retried after a conflict (client/contention.h).
#pragma once

#include "libkv/base/posix_environment.h"
#include "libkv/base/random.h"
#include "libkv/client/client.h"
#include "libkv/client/contention.h"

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
    client_.sleep(backoff_.next_pause(now - try_began_, (deadline_ - now) / kPausesLeft, random_));
    try_began_ = client_.now();
    return true;
  }

 private:
  const Client& client_;
  Random random_;
  Instant try_began_;
  const Instant deadline_;
  ConflictBackoff backoff_;
};

}  // namespace kv
