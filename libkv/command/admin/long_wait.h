// A command waits for work of the cluster that takes minutes or hours. It asks again and again, and
// tells the progress now and then.
//
//   for (LongWait wait(client);; wait.pause()) {
//     if (is_done()) return;
//     if (wait.is_due()) messages.say(progress());
//   }
#pragma once

#include "libkv/client/client.h"

namespace kv {

class LongWait {
 public:
  explicit LongWait(const Client& client)
      : client_(client), tell_at_(client.now() + kTellInterval) {}

  /// True once in ten seconds.
  bool is_due() {
    if (client_.now() < tell_at_) return false;
    tell_at_ = client_.now() + kTellInterval;
    return true;
  }
  void pause() const { client_.sleep(kPollInterval); }

 private:
  static constexpr Duration kPollInterval = 200ms;
  static constexpr Duration kTellInterval = 10s;

  const Client& client_;
  Instant tell_at_;
};

}  // namespace kv
