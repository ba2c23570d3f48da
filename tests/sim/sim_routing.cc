#include "tests/sim/sim_routing.h"

#include <utility>

namespace kv {

namespace {

/// Member M's clock appears under this name plus M, and M hours ahead.
constexpr uint64_t kShiftedClocks = 1000;

struct RoutesInFrame {
  std::vector<msg::Routes> all;
  void on(msg::Routes&& routes) { all.push_back(std::move(routes)); }
};

}  // namespace

SimRouting::SimRouting(SimCluster& cluster, SimProcess& process, Random& random, bool routes)
    : cluster_(cluster),
      process_(process),
      random_(random),
      routes_(routes),
      endpoints_(cluster.coordinators()) {}

Router* SimRouting::router_for_request() {
  if (!routes_) {
    router_.emplace(rotated_at_random(endpoints_, random_), RouterSettings(), 0, kSimClock);
  } else if (!router_) {
    std::vector<Endpoint> listed = endpoints_;
    listed.resize(std::min<size_t>(listed.size(), 3));
    const RouterSettings settings{.enabled = true,
                                  .requests_before_ring = 1,
                                  .connections_max = 3 + random_.below(6),
                                  .demand_min = 4,
                                  .needed_for = 2s,
                                  .probe_interval = 1s};
    const uint64_t seed = random_.next();
    router_.emplace(rotated_at_random(listed, random_), settings, seed, kSimClock);
  }
  return &*router_;
}

bool SimRouting::connect(size_t coordinator, Instant now) {
  const Endpoint& endpoint = router_->endpoint(coordinator);
  if (!cluster_.network().is_listening(endpoint)) {
    close(coordinator, now);
    return false;
  }
  peers_[coordinator] = process_.connect(endpoint);
  router_->on_connected(coordinator, false, now);
  return true;
}

void SimRouting::close(size_t coordinator, Instant now) {
  peers_.erase(coordinator);
  router_->on_disconnected(coordinator, now);
}

template <typename Message>
void SimRouting::transmit(size_t coordinator, const Message& message) {
  FrameBuilder builder;
  builder.add(message);
  process_.send(peers_.at(coordinator), builder.take(FrameHead{}));
}

bool SimRouting::send(size_t coordinator, ClientMessage message, Instant now) {
  if (!router_->is_listed(coordinator) && !peers_.contains(coordinator))
    cluster_.history().violation("a request goes to a learned coordinator without a connection");
  if (!connect(coordinator, now)) return false;
  std::visit(
      [&](auto& request) {
        if constexpr (requires { request.clock; }) {
          if (request.clock > kShiftedClocks)
            request.until -=
                std::chrono::hours(std::exchange(request.clock, kSimClock) - kShiftedClocks);
        }
        transmit(coordinator, request);
      },
      message);
  return true;
}

void SimRouting::on_frame(PeerId from, const Frame& frame, Instant now) {
  if (!routes_) return;
  FrameParser parser(frame);
  RoutesInFrame found;
  static_cast<void>(parser.for_each(found));
  for (msg::Routes& routes : found.all) {
    routes.clock = kShiftedClocks + routes.member;
    routes.now += std::chrono::hours(routes.member);
    if (routes.has_ring) falsify(&routes.ring);
  }
  for (const auto& [coordinator, peer] : peers_) {
    if (peer != from) continue;
    router_->on_heard(coordinator, parser.head().epoch);
    for (const msg::Routes& routes : found.all) router_->on_routes(coordinator, routes, now);
  }
}

void SimRouting::falsify(msg::RouteRing* ring) {
  constexpr double kShare = 0.2;
  if (!first_ring_) first_ring_ = *ring;
  if (random_.chance(kShare)) *ring = *first_ring_;
  if (ring->members.empty()) return;
  if (random_.chance(kShare))
    std::swap(ring->members.front().endpoint, ring->members.back().endpoint);
  if (random_.chance(kShare))
    ring->members[random_.below(ring->members.size())].endpoint += "/gone";
  if (random_.chance(kShare)) ring->keyspaces.resize(ring->keyspaces.size() / 2);
  for (msg::RoutePlacement& placement : ring->placements) {
    if (!random_.chance(kShare)) continue;
    for (size_t i = 0; i < placement.replicas.size(); i += 2)
      placement.replicas[i] = static_cast<char>(random_.below(ring->members.size() + 1));
  }
}

void SimRouting::on_tick(Instant now, bool is_idle) {
  if (!router_) return;
  RouterActions actions;
  router_->on_tick(now, &actions);
  for (const auto& [coordinator, probe] : actions.probes)
    if (connect(coordinator, now)) transmit(coordinator, probe);
  for (const size_t coordinator : actions.connect) connect(coordinator, now);
  if (!is_idle) return;
  for (const size_t coordinator : actions.close) close(coordinator, now);
}

}  // namespace kv
