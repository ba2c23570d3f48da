// How many requests of clients a kv-node has: kv-repairs give way to them
// (repair/machines/partition_exchange.h). Lives on the loop's thread.
#pragma once

#include <cstdint>
#include <utility>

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

  /// Takes the engine's totals of the waits for the disk. Call it every 100 ms or so.
  void on_waits(uint64_t count, Duration total, Instant now) {
    if (count == waits_) {
      recent_wait_ -= recent_wait_ / 4;
      return;
    }
    const Duration mean = (total - std::exchange(waited_, total)) /
                          static_cast<int64_t>(count - std::exchange(waits_, count));
    recent_wait_ += (mean - recent_wait_) / 4;
    if (usual_wait_ == Duration::zero()) usual_wait_ = mean;
    // Beside a copy, only a fall says anything about the usual wait.
    if (now >= copy_ends_ || recent_wait_ < usual_wait_) usual_wait_ += (mean - usual_wait_) / 16;
  }
  /// Notes that a partition is being copied. Returns the recent wait of requests in percent of the
  /// usual one, or 0 if the node has hardly any.
  uint32_t slowdown_beside_copy(Instant now) {
    constexpr Duration kUnnoticed = 200us;
    constexpr uint32_t kFewRequests = 100;
    copy_ends_ = now + 1s;
    return last_ < kFewRequests ? 0
                                : static_cast<uint32_t>(100 * (recent_wait_ + kUnnoticed) /
                                                        (usual_wait_ + kUnnoticed));
  }

 private:
  uint64_t waits_ = 0;
  Duration waited_{}, recent_wait_{}, usual_wait_{};
  Instant copy_ends_{};
  Instant began_{};
  uint32_t count_ = 0, last_ = 0;
};

}  // namespace kv
