// The part of CoordinatorService that describes it: its status for admins, and its routes and load
// for clients.
#include <algorithm>

#include "libkv/coordinator/client_routes.h"
#include "libkv/coordinator/coordinator_service.h"
#include "libkv/model/latency_report.h"
#include "libkv/protocol/status_fields.h"
#include "libkv/protocol/status_of_coordinator.h"

namespace kv {

namespace {

Report replica_times_report(const Routing& routing, Instant now) {
  Report replicas = Report::array();
  for (const auto& [member, sum] : routing.recent_answers(now))
    replicas.append(Report::object()
                        .set("member", member)
                        .set("answers", sum.count)
                        .set("mean_us", microseconds_of(sum.mean()))
                        .set("lasting_us", microseconds_of(sum.lasting))
                        .set("typical_us", microseconds_of(sum.typical)));
  return replicas;
}

Report avoided_report(const Routing& routing, Instant now) {
  Report avoided = Report::array();
  for (const auto& [member, latency] : routing.long_avoided(now))
    avoided.append(Report::object().set("member", member).set("mean_us", microseconds_of(latency)));
  return avoided;
}

Report stalls_report(const Routing& routing, const View& view) {
  Report stalling = Report::array();
  for (const auto& [member, liveness] : view.liveness) {
    const auto [stalls, losses] = routing.stalls_of(member);
    if (stalls == 0 || !view.is_up(member, DaemonKind::node)) continue;
    stalling.append(
        Report::object().set("member", member).set("stalls", stalls).set("losses", losses));
  }
  return stalling;
}

}  // namespace

bool CoordinatorService::is_saturated(Instant now) {
  constexpr Duration kMeasuredTimeMin = 250ms;
  if (settings_.processor_use && now - processor_read_at_ >= kMeasuredTimeMin) {
    const ThreadUses before = std::exchange(processor_use_, settings_.processor_use());
    was_saturated_ =
        kv::is_saturated(before, processor_use_, now - std::exchange(processor_read_at_, now));
  }
  return was_saturated_;
}

void CoordinatorService::send_routes(PeerId client, const msg::GetRoutes& request,
                                     const ClientAccess* access, Instant now) {
  msg::Routes routes;
  routes.id = request.id;
  routes.member = self_.number;
  routes.epoch = watch_.view().epoch();
  routes.clock = clock_;
  routes.now = now.time_since_epoch();
  if (auto objection = why_not_serving()) {
    routes.answer = objection->answer;
    routes.detail = std::move(objection->detail);
    return outbox_.add(client, routes);
  }
  const ClusterMap& map = *watch_.map();
  const MemberInfo& self = *map.member(self_.number);
  routes.cluster = map.cluster;
  routes.dc = self.labels.dc;
  routes.is_degraded = watch_.gossip_is_lost(now) || lacks_nearby_nodes(map, self, routing_, now);
  routes.suspect = sole_suspect(watch_.view(), self, routing_);
  routes.skipped = routing_.verdict().skipped();
  routes.padding = request.padding.substr(0, Probation::padding().size());
  routes.requests = counters_.requests + 1;
  routes.is_saturated = is_saturated(now);
  routes.has_ring = request.with_ring;
  if (request.with_ring) routes.ring = ring_for_client(map, routes.dc, access);
  outbox_.add(client, routes);
}

/// True for an unanswered write that was admitted before its keyspace became read-only.
bool CoordinatorService::writes_to_read_only(const Operation& operation) const {
  const auto* put = std::get_if<std::unique_ptr<PutMachine>>(&operation.machine);
  const auto* rounds = std::get_if<std::unique_ptr<RegisterMachine>>(&operation.machine);
  const Keyspace* keyspace = nullptr;
  if (put != nullptr && !operation.answered)
    keyspace = watch_.map()->keyspace((*put)->request().keyspace);
  if (rounds != nullptr && (*rounds)->has_writes())
    keyspace = watch_.map()->keyspace((*rounds)->request().id);
  return keyspace != nullptr && keyspace->is_read_only;
}

/// A replica that has been silent for about the request's time is to blame, even if another one has
/// answered in its place. One that was given up long before has not been waited for.
MemberNumber CoordinatorService::slow_replica(const TrafficStats::Request& request,
                                              Duration took) const {
  const Keyspace* keyspace = watch_.map()->keyspace(request.keyspace);
  if (keyspace == nullptr) return 0;
  for (const Slot& slot : preference_list(*watch_.map(), *keyspace, request.key.view()).slots) {
    const Duration silence = routing_.silence_of(slot.owner, event_at_);
    if (silence >= took / 2 && silence <= took + routing_.patience()) return slot.owner;
  }
  return answering_;
}

Report CoordinatorService::status(const Report& arguments, const ClientAccess* asker) const {
  const Instant now = environment_.clock.now();
  const bool finishes_writes =
      std::ranges::any_of(operations_,
                          [this](const auto& each) { return writes_to_read_only(each.second); }) ||
      (watch_.map() && transactions_.finishes_refused_work(*watch_.map()));
  Report report = watch_.identity().status(watch_.view().epoch(), now);
  KV_COORDINATOR_STATUS(KV_SET_STATUS_FIELD)
  requests_.report_percentiles(&report);
  if (watch_.map()) traffic_.report_overload(*watch_.map(), event_at_, &report);
  if (watch_.map() && arguments.find("traffic") != nullptr)
    traffic_.report_details(*watch_.map(), asker, event_at_, &report);
  if (arguments.find("histograms") != nullptr) {
    requests_.report_details(&report);
    for (const auto& [member, latencies] : routing_.all_answers()) {
      Report peer = Report::object().set("member", member);
      report_latencies("answer", latencies, &peer);
      report["peers"].append(std::move(peer));
    }
  }
  return report;
}

}  // namespace kv
