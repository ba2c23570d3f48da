// Tells whether a signal was sent to this process alone or to its whole process group, which the
// signal itself does not say. An idle child in the group has the signals blocked, so those for the
// group stay pending there. It runs sleep(1), so that pkill and pidof do not take it for this
// program. Not thread-safe.
#pragma once

#include <sys/types.h>

namespace kv {

class GroupWitness {
 public:
  /// REQUIRES: this process has blocked the signals that will be asked about.
  GroupWitness() { start(); }
  ~GroupWitness() { stop(); }
  GroupWitness(const GroupWitness&) = delete;
  GroupWitness& operator=(const GroupWitness&) = delete;

  /// Returns true, once, if the group has got the signal. Returns false if that cannot be known.
  bool take(int signal);

 private:
  void start();
  void stop() const;

  pid_t child_ = -1;
};

}  // namespace kv
