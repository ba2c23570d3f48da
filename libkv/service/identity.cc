#include "libkv/service/identity.h"

#include "libkv/base/planted.h"
#include "libkv/protocol/status_fields.h"

namespace kv {

namespace {

static_assert(kOwnRelease == 8 && std::string_view(KV_VERSION).starts_with("0.8."));

/// Requests are not sent to an endpoint for so long after it has led to another member.
constexpr Duration kAvoidFor = 1500ms;
/// A mistake is reported for so long. Members that seem down are tried more often than that.
constexpr Duration kReportFor = 12s;

}  // namespace

Identity::Identity(Environment& environment, DaemonKind daemon, const MemberInfo& self,
                   const Transport& transport, Outbox& outbox, Peers& peers)
    : clock_(environment.clock),
      log_(environment.log),
      settings_(environment.settings),
      daemon_(daemon),
      self_(self.number),
      configured_(self.endpoint(daemon)),
      process_(environment.entropy() | 1),
      transport_(transport),
      outbox_(outbox),
      peers_(peers),
      check_(self_, configured_, process_) {
  outbox_.set_sender(self_);
}

void Identity::on_map(const MapPointer& map) {
  map_ = map;
  const MemberInfo* own = map->member(self_);
  check_.on_map(own != nullptr ? own->endpoint(daemon_) : "");
  is_dead_ = map->is_dead(self_) && !KV_PLANTED(count_the_dead);
}

void Identity::on_view(const View& view) {
  too_old_.clear();
  const Release needed = view.map ? view.map->release_needed() : kOldestServedRelease;
  for (const auto& [member, seen] : view.liveness)
    if (member != self_ && is_too_old(seen.release, needed)) too_old_.insert(member);
}

/// The endpoint is bound after the service is opened, and before its first tick or frame.
void Identity::look_at_binding() {
  if (!has_probed_ && transport_.is_named_elsewhere()) check_.note_named_elsewhere();
}

void Identity::on_tick(Instant now) {
  look_at_binding();
  look_at_keys(now);
  const std::optional<msg::Hello> probe = check_.on_tick(now);
  if (!probe) return;
  outbox_.add(peers_.peer(self_, daemon_), *probe);
  // The first probe may yet confirm the endpoint.
  if (std::exchange(has_probed_, true)) log_changes(now);
}

void Identity::look_at_keys(Instant now) {
  if (now < keys_due_) return;
  keys_due_ = now + 1s;
  look_at_limit(now);
  const std::set<MemberNumber> known = std::exchange(other_key_, peers_.refusing_key());
  for (const MemberNumber member : other_key_) {
    if (known.contains(member)) continue;
    log_.error("cluster_key_refused",
               {{"member", member}, {"next", "give both members the same key_file, and restart"}});
  }
}

void Identity::look_at_limit(Instant now) {
  ConnectionLimit limit = transport_.connection_limit();
  if (limit.closed == limit_.closed) return;
  limit_ = std::move(limit);
  if (now < std::exchange(limit_reported_until_, now + kReportFor)) return;
  log_.warning("connection_limit_reached",
               {{"limit", limit_.text}, {"next", "use fewer connections; see kv-network(7)"}});
}

void Identity::on_hello(const msg::Hello& hello, Instant now) {
  if (sender_ != self_ || !check_.is_foreign_probe(hello)) return;
  if (!clone_seen_at_ || now - *clone_seen_at_ > kReportFor)
    log_.warning("clone_seen", {{"next", "stop the other process that runs as this member"}});
  clone_seen_at_ = now;
}

void Identity::on_frame_of_another_cluster(const FrameHead& head, Instant now) {
  constexpr size_t kStrangersMax = 64;
  if (strangers_.size() >= kStrangersMax) strangers_.clear();
  if (head.from != 0) note(&strangers_, head.from, head.from, now);
}

void Identity::log_changes(Instant now) {
  std::string why = is_displaced() ? check_.why_displaced(now) : "";
  if (why == logged_) return;
  if (why.empty()) log_.info("endpoint_confirmed", {{"endpoint", configured_}});
  if (!why.empty()) log_.error("displaced", {{"why", why}});
  logged_ = std::move(why);
}

bool Identity::note(Mistakes* mistakes, MemberNumber meant, MemberNumber other, Instant now) {
  const auto [entry, is_new] = mistakes->try_emplace(meant);
  const bool is_news = is_new || now - entry->second.at > kReportFor;
  entry->second = {other, now};
  return is_news;
}

bool Identity::admit(PeerId from, const FrameHead& head, Instant now) {
  look_at_binding();
  sender_ = head.from;
  if (head.to == 0) return true;
  if (too_old_.contains(head.from)) return false;
  if (head.to != self_ && !KV_PLANTED(answer_for_anyone)) {
    if (note(&misaddressed_, head.to, head.from, now))
      log_.warning("frame_for_another_member", {{"meant", head.to}, {"sender", head.from}});
    outbox_.add({from, head.from}, msg::Misaddressed{head.to, self_});
    return false;
  }
  outbox_.note_member(from, head.from);
  // An answer that was on its way when the map came must not complete a quorum.
  const bool is_from_the_dead =
      daemon_ == DaemonKind::coordinator && head.from != self_ && map_ && map_->is_dead(head.from);
  return !is_from_the_dead || KV_PLANTED(count_the_dead);
}

void Identity::on_misaddressed(const msg::Misaddressed& refusal, Instant now) {
  if (!note(&misrouted_, refusal.meant, refusal.member, now)) return;
  log_.error("endpoint_leads_to_another_member",
             {{"meant", refusal.meant},
              {"answered", refusal.member},
              {"next", "correct the host name or address, or run kv-member endpoint"}});
}

bool Identity::take_probe_answer(const msg::HelloDone& answer, Instant now) {
  if (!check_.on_answer(answer, now)) return false;
  log_changes(now);
  return true;
}

msg::HelloDone Identity::introduce(msg::RequestId id, uint64_t capabilities, Epoch epoch) const {
  return {id, capabilities, std::string(to_string(daemon_)) + " " KV_VERSION, self_, epoch,
          {}, process_};
}

std::string Identity::why_displaced(Instant now) const {
  return "member " + std::to_string(self_) + "'s " + to_string(daemon_) +
         " serves nothing: " + check_.why_displaced(now);
}

bool Identity::may_propose(const ClusterMap& next, Instant now) const {
  const MemberInfo* own = next.member(self_);
  return own != nullptr && own->endpoint(daemon_) == configured_ && !check_.has_rival(now) &&
         map_->member(self_)->endpoint(daemon_) != configured_;
}

bool Identity::leads_elsewhere(MemberNumber member) const {
  const auto found = misrouted_.find(member);
  return found != misrouted_.end() && clock_.now() - found->second.at < kAvoidFor;
}

Report Identity::settings() const {
  Report report = Report::object();
  for (const RunningSetting& each : settings_)
    report.set(each.name, Report::object().set("value", each.value).set("from", each.origin));
  return report;
}

Report Identity::status(Epoch epoch, Instant now) const {
  const auto recent = [now](const Mistakes& mistakes, const char* other) {
    Report list;
    for (const auto& [meant, mistake] : mistakes)
      if (now - mistake.at <= kReportFor)
        list.append(Report::object().set("meant", meant).set(other, mistake.other));
    return list;
  };
  Report must_agree = Report::object();
  for (const RunningSetting& each : settings_)
    if (each.must_agree) must_agree.set(each.name, each.value);
  Report strangers;
  for (const auto& [member, seen] : strangers_)
    if (now - seen.at < 3s) strangers.append(member);
  const LogHealth log = log_.health();
  Report report;
  KV_DAEMON_STATUS(KV_SET_STATUS_FIELD)
  return report;
}

}  // namespace kv
