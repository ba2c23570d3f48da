// How many requests of clients a kv-node has: kv-repairs give way to them
// (repair/machines/partition_exchange.h). Lives on the loop's thread.
#pragma once

#include <cstdint>

#include "libkv/base/time.h"

namespace kv {

class ClientLoad {
 public:
  void note() { ++count_; }
  /// Call it every 100 ms or so.
  void on_time(Instant now) {
    if (now - began_ < 1s) return;
    last_ = now - began_ < 2s ? count_ : 0;
    count_ = 0;
    began_ = now;
  }
  /// Returns how many there were in the last full second.
  uint32_t per_second() const { return last_; }

 private:
  Instant began_{};
  uint32_t count_ = 0, last_ = 0;
};

}  // namespace kv
