// The part of GossipService that answers admin verbs, and describes its cluster to another one.
#include <algorithm>

#include "libkv/gossip/gossip_service.h"
#include "libkv/service/verb_table.h"

namespace kv {

void GossipService::on_ask(PeerId from, const msg::Ask& ask, Instant now) {
  struct Verb {
    std::string_view name;
    Result<Report> (*handler)(GossipService& service, Instant at);
    Answer on_error = Answer::invalid;
  };
  static constexpr Verb kVerbs[] = {
      {"status",
       [](GossipService& service, Instant at) { return Result<Report>(service.status(at)); }},
      {"settings", [](GossipService& service,
                      Instant) { return Result<Report>(service.identity_.settings()); }},
      {"known-members", [](GossipService& service, Instant) { return service.known_members(); },
       Answer::io},
      {"founder",
       [](GossipService& service, Instant) {
         Report report = Report::object().set("partitions", service.founders_partitions_);
         for (const Endpoint& seed : service.settings_.seeds) report["seeds"].append(seed);
         return Result<Report>(std::move(report));
       }},
      {"vouch", [](GossipService& service,
                   Instant at) { return service.vouch(at).transform([] { return Report(); }); }},
  };
  if (const Report* wanted = ask.verb == "founder" ? ask.arguments.find("partitions") : nullptr)
    founders_partitions_ = wanted->as_unsigned().value_or(0);
  if (ask.verb == "other-cluster") return on_other_cluster(from, ask.arguments, now);
  const Verb* verb = find_verb(kVerbs, ask.verb);
  if (verb == nullptr) return outbox_.add(from, unknown_verb("kv-gossip", ask));
  const Result<Report> report = verb->handler(*this, now);
  outbox_.add(from, report ? msg::Told{ask.id, Answer::ok, "", *report}
                           : msg::Told{ask.id, verb->on_error, report.error().what, {}});
}

Report GossipService::status(Instant now) const {
  Report report = Report::object();
  report.set("member", self_.number).set("epoch", spread_.epoch()).set("seeds", seeds_.size());
  report.set("start_number", detector_.start_number());
  const bool is_named = is_voter(spread_.held(), self_.number, directory_.store_id());
  report.set("voter", is_named && !store_failed_ && !identity_.is_displaced());
  report.set("start_judged", own_start_.is_judged()).set("proposing", !proposer_.is_idle());
  identity_.report(now, &report);
  report.set("store_failed", store_failed_).set("store_was_rolled_back", store_was_old_);
  if (store_failed_)
    report.set("store_error", store_error_).set("store_is_retried", store_error_is_passing_);
  report.set("cluster", directory_.cluster().to_hex());
  report.set("cluster_age_seconds", cluster_age_seconds());
  if (now < other_cluster_until_) report.set("other_cluster", other_cluster_);
  report.set("ill_health", detector_.ill_health());
  report_links(&report);
  if (settings_.resident_bytes != nullptr) report.set("resident_bytes", settings_.resident_bytes());
  report.set("frames", counters_.frames).set("frames_refused", counters_.refused);
  report.set("frames_of_another_cluster", counters_.wrong_cluster);
  report.set("frames_sent", outbox_.frames_sent()).set("frames_dropped", outbox_.frames_dropped());
  return report;
}

void GossipService::report_links(Report* status) const {
  for (const MemberNumber member : links_.unreachable()) (*status)["unreachable"].append(member);
  if (!spread_.seeds_are_silent()) return;
  for (const Endpoint& seed : settings_.seeds) (*status)["silent_seeds"].append(seed);
}

Result<Report> GossipService::known_members() {
  KV_ASSIGN(const std::set<MemberNumber> members, store_.known_members());
  Report all = Report::array();
  for (const MemberNumber member : members) all.append(member);
  return all;
}

/// Often only one of two clusters has the other's addresses. This lets both report the conflict.
/// The frame names no cluster, or it would be refused.
void GossipService::describe_cluster_to(PeerId stranger, bool is_reply) {
  if (!spread_.held()) return;
  Report summary = Report::object().set("cluster", directory_.cluster().to_hex());
  summary.set("endpoint", self_.endpoint(DaemonKind::coordinator));
  summary.set("members", spread_.held()->members.size()).set("age_seconds", cluster_age_seconds());
  if (is_reply) summary.set("is_reply", true);
  FrameBuilder builder;
  builder.add(msg::Ask{0, 1s, "other-cluster", std::move(summary)});
  transport_.send(stranger, builder.take({}));
}

void GossipService::on_other_cluster(PeerId from, const Report& summary, Instant now) {
  constexpr Duration kReportedFor = 5s;
  const Report* cluster = summary.find("cluster");
  if (cluster == nullptr || *cluster == Report(directory_.cluster().to_hex())) return;
  other_cluster_ = summary;
  other_cluster_until_ = now + kReportedFor;
  if (summary.find("is_reply") == nullptr) describe_cluster_to(from, true);
}

void GossipService::note_first_map() {
  if (first_map_at_) return;
  if (const auto rows = store_.history(); rows && !rows->empty()) first_map_at_ = rows->front().at;
}

uint64_t GossipService::cluster_age_seconds() const {
  const WallTime wall = environment_.clock.wall();
  return static_cast<uint64_t>((wall - std::min(wall, first_map_at_.value_or(wall))) / 1s);
}

// A daemon of this member with the directory of another cluster learns so from the head of a frame.
// Only a Watch is answered, which nobody answers with: two clusters do not talk without end.
void GossipService::tell_own_cluster(PeerId from, const Frame& frame) {
  struct {
    MemberNumber self;
    bool is_own = false;
    void on(msg::Watch&& watch) { is_own = is_own || watch.member == self; }
  } watches{self_.number};
  if (!FrameParser(frame).for_each(watches) || !watches.is_own) return;
  outbox_.add(from, msg::HelloDone{0, 0, "kv-gossip " KV_VERSION, self_.number, spread_.epoch()});
}

}  // namespace kv
