// The part of GossipService that answers admin verbs, and describes its cluster to another one.
#include <algorithm>

#include "libkv/gossip/gossip_service.h"
#include "libkv/protocol/status_fields.h"
#include "libkv/protocol/status_of_gossip.h"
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
  const bool is_named = is_voter(spread_.held(), self_.number, directory_.store_id());
  Report report = identity_.status(spread_.epoch(), now);
  KV_GOSSIP_STATUS(KV_SET_STATUS_FIELD)
  return report;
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
