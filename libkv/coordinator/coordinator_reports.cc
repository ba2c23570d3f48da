// The part of CoordinatorService that describes it: its status for admins, and its routes and load
// for clients.
#include <algorithm>

#include "libkv/coordinator/client_routes.h"
#include "libkv/coordinator/coordinator_service.h"
#include "libkv/model/latency_report.h"

namespace kv {

bool CoordinatorService::is_saturated(Instant now) {
  constexpr Duration kMeasuredTimeMin = 250ms;
  if (settings_.processor_use && now - processor_read_at_ >= kMeasuredTimeMin) {
    const ProcessorUse before = std::exchange(processor_use_, settings_.processor_use());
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

void CoordinatorService::report_load(const Report& arguments, const ClientAccess* asker,
                                     Report* report) const {
  report->set("waiting", admission_.waiting()).set("waiting_bytes", admission_.waiting_bytes());
  report->set("unsent_bytes", unsent_.bytes()).set("denied", denials_.total());
  report->set("frames_dropped", transport_.frames_dropped());
  report->set("memory_limit_bytes", settings_.memory_bytes);
  if (settings_.resident_bytes != nullptr)
    report->set("resident_bytes", settings_.resident_bytes());
  if (!watch_.map()) return;
  traffic_.report_overload(*watch_.map(), event_at_, report);
  if (arguments.find("traffic") != nullptr)
    traffic_.report_details(*watch_.map(), asker, event_at_, report);
}

Report CoordinatorService::status(const Report& arguments, const ClientAccess* asker) const {
  Report report = Report::object();
  report.set("member", self_.number).set("epoch", watch_.view().epoch());
  if (asker != nullptr) report.set("asker_role", to_string(asker->role));
  report.set("operations", operations()).set("operations_bytes", operations_bytes());
  report.set("puts", counters_.puts).set("gets", counters_.gets).set("scans", counters_.scans);
  report.set("ok", counters_.answers_ok).set("unavailable", counters_.answers_unavailable);
  report.set("unknown", counters_.answers_unknown).set("refused", counters_.answers_refused);
  report.set("busy", counters_.busy).set("late_answers", counters_.late_answers);
  report.set("replans", counters_.replans).set("not_sent", counters_.not_sent);
  if (std::ranges::any_of(operations_,
                          [this](const auto& each) { return writes_to_read_only(each.second); }) ||
      (watch_.map() && transactions_.finishes_refused_work(*watch_.map())))
    report.set("finishes_writes", true);
  report.set("watchers", watchers_.watchers());
  report.set("grouped", counters_.grouped).set("handed_over", counters_.handed_over);
  report.set("fallback_answers", counters_.fallback_answers);
  report_load(arguments, asker, &report);
  transactions_.report(&report);
  requests_.report_percentiles(&report);
  if (arguments.find("histograms") != nullptr) {
    requests_.report_details(&report);
    for (const auto& [member, latencies] : routing_.all_answers()) {
      Report peer = Report::object().set("member", member);
      report_latencies("answer", latencies, &peer);
      report["peers"].append(std::move(peer));
    }
  }
  Report replicas = Report::array();
  for (const auto& [member, sum] : routing_.recent_answers(environment_.clock.now())) {
    replicas.append(Report::object()
                        .set("member", member)
                        .set("answers", sum.count)
                        .set("mean_us", static_cast<uint64_t>(microseconds_of(sum.mean())))
                        .set("lasting_us", static_cast<uint64_t>(microseconds_of(sum.lasting)))
                        .set("typical_us", static_cast<uint64_t>(microseconds_of(sum.typical))));
  }
  report.set("replicas", std::move(replicas));
  Report avoided = Report::array();
  for (const auto& [member, latency] : routing_.long_avoided(environment_.clock.now()))
    avoided.append(Report::object()
                       .set("member", member)
                       .set("mean_us", static_cast<uint64_t>(microseconds_of(latency))));
  report.set("avoided", std::move(avoided));
  Report skipped = Report::array();
  for (const MemberNumber member : routing_.verdict().skipped()) skipped.append(member);
  report.set("skipped", std::move(skipped));
  Report silent = Report::array();
  for (const MemberNumber member : routing_.silent(environment_.clock.now())) silent.append(member);
  Report stalling = Report::array();
  for (const auto& [member, liveness] : watch_.view().liveness) {
    const auto [stalls, losses] = routing_.stalls_of(member);
    if (stalls == 0 || !watch_.view().is_up(member, DaemonKind::node)) continue;
    stalling.append(
        Report::object().set("member", member).set("stalls", stalls).set("losses", losses));
  }
  report.set("silent", std::move(silent)).set("stalling", std::move(stalling));
  watch_.identity().report(environment_.clock.now(), &report);
  report.set("frames", frames_.frames).set("frames_refused", frames_.refused);
  report.set("connections_dismissed", transport_.connections_dismissed());
  return report;
}

}  // namespace kv
