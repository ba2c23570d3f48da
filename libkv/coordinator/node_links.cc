#include "libkv/coordinator/node_links.h"

#include <type_traits>

#include "libkv/base/planted.h"

namespace kv {

namespace {

/// Between looks at which kv-nodes' clocks are to be asked for.
constexpr Duration kClockInterval = 1s;
/// Marks a Hello as a trial.
constexpr msg::RequestId kTrialId = 2;
/// Marks a Hello as a timed probe. The other bits of its id are the time at which it was sent.
constexpr msg::RequestId kTimedProbe = msg::RequestId{1} << 63;

}  // namespace

MemberNumber NodeLinks::on_frame(PeerId from, Instant now) {
  routing_.silence().find_reconnected(
      [this](MemberNumber member) { return !is_out_of_reach(member); }, now);
  const auto node = node_members_.find(from);
  if (node == node_members_.end()) return 0;
  // An answer to a request that has ended is a sign of life, too.
  routing_.silence().heard(node->second);
  backlogs_.erase(node->second);
  return node->second;
}

void NodeLinks::on_hello_done(const msg::HelloDone& answer, Instant now) {
  routing_.hear_clock(answer.member, answer.now, now);
  if (answer.id == kTrialId) routing_.on_trial_answered(answer.member, now);
  if (answer.id < kTimedProbe) return confirmation_.on_answer(answer);
  const Instant sent{Duration(static_cast<Duration::rep>(answer.id - kTimedProbe))};
  if (sent <= now) routing_.on_probe_answered(answer.member, now - sent, now);
}

void NodeLinks::on_view(Instant now) {
  node_members_.clear();
  if (!watch_.map()) return;
  for (const MemberInfo& member : watch_.map()->members)
    node_members_[watch_.node(member.number).peer] = member.number;
  if (!confirmation_.has_begun()) confirm_map(now);
}

void NodeLinks::confirm_map(Instant now) {
  // Without clients' keys there is no right that could have been taken away.
  if (!watch_.map() || watch_.map()->clients.empty()) return;
  std::set<MemberNumber> members;
  for (const MemberInfo& member : watch_.map()->members)
    if (!watch_.map()->is_dead(member.number)) members.insert(member.number);
  const msg::RequestId id = confirmation_.begin(members, now + routing_.patience());
  for (const MemberNumber member : members) say_hello(member, now, id);
}

bool NodeLinks::is_map_confirmed(Instant now) const {
  return confirmation_.is_confirmed(watch_.view().epoch(), now);
}

/// A paused kv-node will work through all that waits in its sockets, although nobody wants the
/// answers any more. So one that was given up gets few requests.
bool NodeLinks::may_add_to_backlog(MemberNumber member, Instant now) {
  constexpr unsigned kBacklogMax = 128;
  if (routing_.silence_of(member, now) < routing_.patience()) return true;
  Backlog& backlog = backlogs_[member];
  if (backlog.requests >= kBacklogMax && now - backlog.sent_at < MemberSilence::kLookInterval)
    return false;
  backlog = {backlog.requests + 1, now};
  return true;
}

void NodeLinks::send(const std::vector<ToNode>& requests, Instant now,
                     std::vector<msg::RequestId>* not_sent) {
  for (const ToNode& request : requests) {
    const Addressee to = watch_.node(request.to);
    const bool is_dead = watch_.map()->is_dead(request.to) && !KV_PLANTED(count_the_dead);
    const PeerId peer = is_dead ? PeerId::none : to.peer;
    std::visit(
        [&](const auto& message) {
          // A search cannot do without a certain member: its question waits for the connection,
          // and only the dead are not waited for.
          constexpr bool kWaits = std::is_same_v<std::decay_t<decltype(message)>, msg::FindPut>;
          const bool is_lost =
              peer == PeerId::none ||
              (kWaits ? transport_.is_dead(peer)
                      : transport_.is_away(peer) || watch_.identity().leads_elsewhere(request.to));
          if (!kWaits && !is_lost && !may_add_to_backlog(request.to, now))
            return not_sent->push_back(message.id);
          if (is_lost) {
            not_sent->push_back(message.id);
            routing_.silence().disconnected(request.to, now);
          } else {
            routing_.silence().asked(request.to, now);
            if constexpr (std::is_same_v<decltype(message), const msg::Read&>)
              routing_.on_read_sent(request.to, message.id, now);
          }
          if (peer != PeerId::none && (kWaits || !is_lost)) outbox_.add(to, message);
        },
        request.message);
  }
}

/// Before anything is minted at a kv-node its clock must be known; mints tell it from then on.
void NodeLinks::ask_clocks(Instant now) {
  for (const MemberNumber member : routing_.clocks_to_ask(now)) say_hello(member, now);
  clocks_due_ = now + kClockInterval;
  if (!watch_.map() || !watch_.gossip_is_lost(now)) return;
  // Only the kv-nodes' answers can show an idle coordinator that the map has changed.
  for (const MemberInfo& member : watch_.map()->members)
    if (!watch_.map()->is_dead(member.number)) say_hello(member.number, now);
  clocks_due_ = now + kClockInterval / 2;
}

bool NodeLinks::is_out_of_reach(MemberNumber member) {
  const PeerId peer = watch_.node(member).peer;
  return peer == PeerId::none || transport_.is_away(peer) ||
         watch_.identity().leads_elsewhere(member);
}

void NodeLinks::probe(Instant now) {
  for (const MemberNumber member : routing_.silence().on_tick(now)) {
    if (is_out_of_reach(member)) routing_.silence().disconnected(member, now);
    say_hello(member, now);
  }
  for (const MemberNumber member : routing_.take_due_trials(now)) {
    outbox_.add(watch_.node(member), msg::Hello{kTrialId, 0, "", Probation::padding()});
    routing_.silence().asked(member, now);
  }
  for (const MemberNumber member : routing_.take_due_probes(now))
    say_hello(member, now, kTimedProbe + static_cast<uint64_t>(now.time_since_epoch().count()));
  watch_.note_slow_peers(routing_.verdict().reports(now));
}

void NodeLinks::say_hello(MemberNumber member, Instant now, msg::RequestId id) {
  outbox_.add(watch_.node(member), msg::Hello{id, 0, "kv-coordinator " KV_VERSION});
  routing_.silence().asked(member, now);
}

}  // namespace kv
