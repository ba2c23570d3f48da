// Repair gives way to clients. How much of it may be on its way at once: a window that grows by one
// for each answer as quick as the member's best, and halves when answers take several times as long
// (additive increase, multiplicative decrease; Chiu and Jain 1989). And how long it rests between
// two steps. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "libkv/base/planted.h"
#include "libkv/base/time.h"

namespace kv {

class Pace {
 public:
  struct Bounds {
    size_t min = 4, first = 32, max = 512;
  };
  Pace() = default;
  explicit Pace(const Bounds& bounds) : bounds_(bounds) {}

  size_t window() const { return window_; }
  void on_answer(Duration latency) {
    best_ = best_ == Duration::zero() ? latency : std::min(best_ + best_ / 64, latency);
    if (latency > std::max<Duration>(best_ * 8, 20ms)) {
      shrink();
    } else {
      window_ = std::min(window_ + 1, bounds_.max);
    }
  }
  /// Work that rests beside clients is not to make up for it by a wider window.
  void on_answer_beside_clients() { window_ = bounds_.first; }
  void on_failure() { shrink(); }

 private:
  void shrink() { window_ = std::max(window_ / 2, bounds_.min); }

  Bounds bounds_;
  size_t window_ = bounds_.first;
  Duration best_{};
};

/// `clients`: their requests a second at a node. A few are no reason to hold back.
inline bool serves_clients(uint32_t clients) {
  constexpr uint32_t kFewClients = 100;
  return clients >= kFewClients;
}

/// The rest after a step that took so long, at a node with so many requests of clients a second.
/// Beside clients each piece of repair works for a fifth of the time: on a busy machine a step
/// takes longer, and so does the rest. Where one member leaves, all others fill copies, and each
/// reads from the others: so many share what one alone would do.
inline Duration rest_after(Duration step, uint32_t clients, size_t fillers = 1) {
  if (!serves_clients(clients) || KV_PLANTED(repair_without_rest)) return Duration::zero();
  return std::min<Duration>(step * 4 * fillers, 2s);
}

}  // namespace kv
