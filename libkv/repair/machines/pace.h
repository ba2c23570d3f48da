// Repair gives way to clients. How much of it may be on its way at once: a window that grows by one
// for each answer as quick as the member's best, and halves when answers take several times as long
// (additive increase, multiplicative decrease; Chiu and Jain 1989). And how long it rests between
// two steps. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/base/time.h"
#include "libkv/model/ids.h"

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
  /// A table copy mostly waits for one of its three daemons, so several keep them busier.
  void on_copy_at_full_speed() { window_ = std::min(2 * bounds_.first, bounds_.max); }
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

/// The pace of a member's table copies. They speed up while the clients of all kv-nodes involved
/// wait little longer than usual, and slow down otherwise. They always work for a fifth of the
/// time.
class CopyPace {
 public:
  /// `percent`: as in msg::CopyPage.
  void on_slowdown(uint32_t percent, Instant now) {
    worst_ = std::max(worst_, percent);
    if (now < next_change_) return;
    next_change_ = now + 200ms;
    const uint32_t worst = std::exchange(worst_, 0);
    if (worst > kSlowdownMax && !KV_PLANTED(copy_without_rest)) {
      rest_quarters_ = std::min(2 * rest_quarters_ + 1, kRestQuartersMax);
    } else {
      rest_quarters_ = worst == 0 ? 0 : std::max(rest_quarters_ - 1, 0);
    }
  }
  bool rests() const { return rest_quarters_ > 0; }
  Duration rest_after(Duration step) const {
    return std::min<Duration>(step * rest_quarters_ / 4, 2s);
  }

 private:
  static constexpr uint32_t kSlowdownMax = 150;
  static constexpr int kRestQuartersMax = 16;
  int rest_quarters_ = 0;  // Of a step's duration.
  uint32_t worst_ = 0;
  Instant next_change_{};
};

/// The pace of a member's exchanges, which they adjust by the answers that they get.
class ExchangePace {
 public:
  static constexpr Pace::Bounds kBounds = {1, 2, 8};

  /// Returns the number of exchanges that may run while one with this member begins.
  Pace& of(MemberNumber member) { return members_.try_emplace(member, kBounds).first->second; }
  size_t widest_window() const {
    size_t widest = kBounds.first;
    for (const auto& [member, pace] : members_) widest = std::max(widest, pace.window());
    return widest;
  }

  CopyPace copies;

 private:
  std::map<MemberNumber, Pace> members_;
};

}  // namespace kv
