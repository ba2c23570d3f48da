// The connections of a simulated client, and the router (client/router.h) that chooses among them.
//
// Without routing, each request gets a new router whose list begins at a random member. With it,
// the client lists three members and learns the others. Its rings are then often stale or wrong,
// and each coordinator's clock appears to be hours away from its own.
//
// Single-threaded.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "libkv/client/router.h"
#include "tests/sim/sim_cluster.h"

namespace kv {

/// Returns the list with a random element first.
inline std::vector<Endpoint> rotated_at_random(std::vector<Endpoint> endpoints, Random& random) {
  const auto first = static_cast<std::ptrdiff_t>(random.below(endpoints.size()));
  std::rotate(endpoints.begin(), endpoints.begin() + first, endpoints.end());
  return endpoints;
}

class SimRouting {
 public:
  /// All three must outlive it.
  SimRouting(SimCluster& cluster, SimProcess& process, Random& random, bool routes);

  /// REQUIRES: no request uses the router that the last call returned.
  Router* router_for_request();
  /// Returns false if nobody listens there.
  bool send(size_t coordinator, ClientMessage message, Instant now);
  void on_frame(PeerId from, const Frame& frame, Instant now);
  Instant next_wake() const { return router_ ? router_->next_wake() : Instant::max(); }
  /// Connections are closed only while the client `is_idle`.
  void on_tick(Instant now, bool is_idle);

 private:
  bool connect(size_t coordinator, Instant now);
  void close(size_t coordinator, Instant now);
  void falsify(msg::RouteRing* ring);
  template <typename Message>
  void transmit(size_t coordinator, const Message& message);

  SimCluster& cluster_;
  SimProcess& process_;
  Random& random_;
  const bool routes_;
  const std::vector<Endpoint> endpoints_;
  std::optional<Router> router_;
  std::map<size_t, PeerId> peers_;  ///< The open connections. Two may share a peer.
  std::optional<msg::RouteRing> first_ring_;
};

}  // namespace kv
