// Finds the connections whose frames a coordinator should discard unread.
//
// A refusal costs a good part of what serving does. A client without a window retries each request
// many times, so its refusals alone can use up a coordinator, and that would never end. A
// connection *floods* once far more of its requests expire in the queue than start. It may then
// have only as many waiting as it has started in a quarter of a second. The flood is over when it
// has kept to that for a second.
//
// Pure; deterministic. Not thread-safe.
#pragma once

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/transport/transport.h"

namespace kv {

class FloodGate {
 public:
  void on_queued(PeerId connection, Instant now) {
    advance(now);
    ++connections_[connection].waiting;
  }
  /// One of the following two must be called for each request that was queued.
  void on_started(PeerId connection) {
    Connection& own = connections_.at(connection);
    --own.waiting;
    ++own.started;
  }
  void on_expired(PeerId connection, bool is_overloaded, Instant now) {
    Connection& own = connections_.at(connection);
    --own.waiting;
    if (is_overloaded && ++own.expired > own.started + kExpiredMin) own.floods_until = now + kCalm;
  }

  bool has_backlog(PeerId connection) const {
    const auto found = connections_.find(connection);
    return found != connections_.end() &&
           (found->second.waiting >= kWaitingMin || found->second.expired > kExpiredMin);
  }
  /// Call it for each frame that arrives.
  bool discards(PeerId connection, Instant now) {
    advance(now);
    const auto found = connections_.find(connection);
    if (found == connections_.end() || KV_PLANTED(read_all_of_a_flood)) return false;
    Connection& own = found->second;
    if (now >= own.floods_until || own.waiting < std::max(own.started_before, kWaitingMin))
      return false;
    // Requests that wait for silent replicas must not keep the gate shut.
    if (own.started_before >= kWaitingMin) own.floods_until = now + kCalm;
    return true;
  }

 private:
  static constexpr Duration kPeriod = 250ms, kCalm = 1s;
  static constexpr size_t kExpiredMin = 64, kWaitingMin = 16;

  struct Connection {
    size_t waiting = 0;
    size_t started = 0, expired = 0;  ///< In this period.
    size_t started_before = 0;
    Instant floods_until{};
  };

  void advance(Instant now) {
    if (now < next_period_) return;
    next_period_ = now + kPeriod;
    std::erase_if(connections_, [now](const auto& each) {
      return each.second.waiting == 0 && now >= each.second.floods_until;
    });
    for (auto& [peer, own] : connections_) {
      own.started_before = std::exchange(own.started, 0);
      own.expired = 0;
    }
  }

  std::unordered_map<PeerId, Connection> connections_;
  Instant next_period_{};
};

}  // namespace kv
