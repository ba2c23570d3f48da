#include "libkv/coordinator/admin_desk.h"

#include <algorithm>
#include <utility>

#include "libkv/codec/map_codec.h"
#include "libkv/coordinator/keyspace_report.h"
#include "libkv/ring/member_settings.h"
#include "libkv/ring/preference_list.h"
#include "libkv/ring/ring_report.h"
#include "libkv/service/verb_table.h"

namespace kv {

namespace {

constexpr Duration kWaitDefault = 2s;
constexpr size_t kGatheringsMax = 1024;

Duration time_of(const msg::Ask& ask) {
  return ask.time_left > Duration::zero() ? ask.time_left : kWaitDefault;
}

/// Voters get this part of the time that is left, so that the asker still hears that they could not
/// agree.
Duration time_to_agree(Duration left) {
  return left / 8 * 7;
}

/// For so long an answer is gathered: half of what the asker gives, as it must hear of those who
/// were silent while it still listens.
Duration patience_with(const msg::Ask& ask) {
  return std::min(time_of(ask), kWaitDefault) / 2;
}

uint64_t number_argument(const msg::Ask& ask, std::string_view name) {
  const Report* value = ask.arguments.find(name);
  return value != nullptr ? value->as_unsigned().value_or(0) : 0;
}

/// The state in which a coordinator serves a verb. Each includes the one before it.
enum class Needs : uint8_t {
  nothing,
  map,      ///< It has a cluster map, and its member is in that map.
  serving,  ///< It is not displaced by another process with its number (service/identity.h).
};

}  // namespace

struct AdminDesk::Verb {
  std::string_view name;
  ClientRole role;
  Needs needs;
  void (AdminDesk::*handler)(PeerId from, const msg::Ask& ask, Instant now);
  bool is_logged = false;  ///< Changes of the map are logged later, with their outcome.
};

const AdminDesk::Verb& AdminDesk::verb_named(std::string_view name) {
  using enum ClientRole;
  static constexpr Verb kVerbs[] = {
      {"coordinator", monitor, Needs::nothing, &AdminDesk::tell_counters},
      {"status", monitor, Needs::nothing, &AdminDesk::gather_status},
      {"settings", monitor, Needs::nothing, &AdminDesk::gather_settings},
      {"cluster", monitor, Needs::map, &AdminDesk::tell_report<&AdminDesk::cluster>},
      {"ring", monitor, Needs::map, &AdminDesk::tell_report<&AdminDesk::ring>},
      {"keyspaces", monitor, Needs::map, &AdminDesk::tell_report<&AdminDesk::keyspaces>},
      {"roots", monitor, Needs::serving, &AdminDesk::forward_to_node},
      {"proofs", monitor, Needs::serving, &AdminDesk::forward_to_repair},
      {"map", admin, Needs::map, &AdminDesk::tell_report<&AdminDesk::encoded_map>},
      {"propose", admin, Needs::map, &AdminDesk::propose_map},
      {"keyspace-create", admin, Needs::serving, &AdminDesk::create_keyspace},
      {"explain", admin, Needs::serving, &AdminDesk::gather_explain},
      {"verify", admin, Needs::serving, &AdminDesk::forward_to_node},
      {"compact", admin, Needs::serving, &AdminDesk::forward_to_node},
      {"purge", admin, Needs::serving, &AdminDesk::forward_to_repair},
      {"accept-loss", admin, Needs::serving, &AdminDesk::forward_to_node, true},
      {"repair", admin, Needs::serving, &AdminDesk::forward_to_repair},
      {"vouch", admin, Needs::serving, &AdminDesk::vouch, true},
      {"call-back", admin, Needs::serving, &AdminDesk::call_back},
      {"called-back", admin, Needs::serving, &AdminDesk::note_call_back},
  };
  static constexpr Verb kUnknown{"", admin, Needs::serving, &AdminDesk::refuse_unknown};
  const Verb* verb = find_verb(kVerbs, name);
  return verb != nullptr ? *verb : kUnknown;
}

ClientRole AdminDesk::role_for(std::string_view verb) {
  return verb_named(verb).role;
}

AdminDesk::AdminDesk(Environment& environment, Transport& transport, const MemberInfo& self,
                     MapWatch& watch, const Routing& routing, Outbox& outbox, OwnStatus own_status)
    : clock_(environment.clock),
      log_(environment.log),
      transport_(transport),
      self_(self),
      watch_(watch),
      routing_(routing),
      outbox_(outbox),
      own_status_(std::move(own_status)),
      own_node_(transport.connect(self.endpoint(DaemonKind::node)), self.number),
      own_repair_(transport.connect(self.endpoint(DaemonKind::repair)), self.number),
      // Ids must not meet those of operations, whose lowest 16 bits count from 0 upward; a wrong
      // meeting would only be an answer that nobody waits for.
      next_(environment.entropy() | (uint64_t{1} << 63)) {}

void AdminDesk::tell(PeerId to, msg::RequestId id, Answer answer, std::string detail,
                     Report report) {
  outbox_.add(to, msg::Told{id, answer, std::move(detail), std::move(report)});
}

const ClientAccess* AdminDesk::client_of(PeerId peer) const {
  const std::string key = transport_.key_of(peer);
  return key.empty() || !watch_.map() ? nullptr : watch_.map()->client(key);
}

std::string AdminDesk::name_of(PeerId peer) const {
  const ClientAccess* client = client_of(peer);
  return client != nullptr ? client->name : "(unnamed)";
}

void AdminDesk::finish(const Change& change, Answer answer, std::string detail, Report report) {
  log_.info("admin_change",
            {{"client", change.client}, {"change", change.reason}, {"outcome", to_string(answer)}});
  tell(change.from, change.ask_id, answer, std::move(detail), std::move(report));
}

void AdminDesk::on_ask(PeerId from, const msg::Ask& ask, Instant now) {
  const Verb& verb = verb_named(ask.verb);
  if (verb.needs >= Needs::map) {
    if (is_stopping_) return tell(from, ask.id, Answer::busy, "this coordinator is stopping");
    if (!watch_.map()) return tell(from, ask.id, Answer::no_map, kNoMapYet);
    // A member that has left gets no newer maps. The sender may only want to know that it has left.
    if (watch_.map()->member(self_.number) == nullptr &&
        ask.arguments.find("may_be_old") == nullptr)
      return tell(from, ask.id, Answer::no_map,
                  "member " + std::to_string(self_.number) + " is not in the cluster any more");
  }
  if (verb.needs >= Needs::serving && watch_.identity().is_displaced())
    return tell(from, ask.id, Answer::no_map, watch_.identity().why_displaced(now));
  if (verb.is_logged) log_.info("admin_change", {{"client", name_of(from)}, {"change", ask.verb}});
  (this->*verb.handler)(from, ask, now);
}

void AdminDesk::tell_counters(PeerId from, const msg::Ask& ask, Instant) {
  tell(from, ask.id, Answer::ok, "", own_status_(ask.arguments, client_of(from)));
}

template <Report (AdminDesk::*kMake)() const>
void AdminDesk::tell_report(PeerId from, const msg::Ask& ask, Instant) {
  tell(from, ask.id, Answer::ok, "", (this->*kMake)());
}

void AdminDesk::forward_to_node(PeerId from, const msg::Ask& ask, Instant now) {
  forward(own_node_, from, ask, now);
}

void AdminDesk::forward_to_repair(PeerId from, const msg::Ask& ask, Instant now) {
  forward(own_repair_, from, ask, now);
}

void AdminDesk::refuse_unknown(PeerId from, const msg::Ask& ask, Instant) {
  outbox_.add(from, unknown_verb("kv-coordinator", ask));
}

void AdminDesk::ask_into(Gathering& gathering, Addressee peer, const std::string& place,
                         const std::string& verb, const Report& arguments) {
  const msg::RequestId id = ++next_;
  gathering.awaited[id] = place;
  outbox_.add(peer, msg::Ask{id, kWaitDefault, verb, arguments});
}

void AdminDesk::start(Gathering gathering) {
  if (gatherings_.size() >= kGatheringsMax)
    return tell(gathering.from, gathering.ask_id, Answer::busy, "too many questions are open");
  const uint64_t number = ++next_;
  for (const auto& [id, place] : gathering.awaited) gathering_of_[id] = number;
  gatherings_[number] = std::move(gathering);
}

void AdminDesk::gather_status(PeerId from, const msg::Ask& ask, Instant now) {
  Gathering gathering{from, ask.id, Report::object(), {}, now + patience_with(ask)};
  gathering.report.set("member", self_.number).set("epoch", watch_.view().epoch());
  gathering.report.set("gossip_lost", watch_.gossip_is_lost(now));
  report_differences(&gathering.report);
  gathering.report.set("coordinator", own_status_(ask.arguments, client_of(from)));
  gathering.is_probe = ask.arguments.find("probe") != nullptr;
  ask_into(gathering, own_node_, "node", "status", ask.arguments);
  ask_into(gathering, watch_.gossip(), "gossip", "status", Report());
  ask_into(gathering, own_repair_, "repair", "status", Report());
  start(std::move(gathering));
}

/// The check begins once the voters have judged the start. Before, the member may reach nobody.
void AdminDesk::report_reach(Report* status) {
  if (!watch_.map()) return;
  const Report* judged = (*status)["node"].find("start_judged");
  if (judged != nullptr && judged->as_boolean() == true && watch_.identity().may_serve())
    reach_.begin(*watch_.map(), clock_.now());
  status->set("not_reached_by", report_of_members(reach_.awaited()));
}

/// The id of each question is the number of the member that is asked.
void AdminDesk::ask_for_calls_back(Instant now) {
  for (const MemberNumber member : reach_.on_tick(now)) {
    const Addressee to = watch_.coordinator(member);
    if (to.peer == PeerId::none || transport_.is_away(to.peer)) continue;
    outbox_.add(to, msg::Ask{member, kWaitDefault, "call-back",
                             Report::object()
                                 .set("member", self_.number)
                                 .set("process", watch_.identity().process())});
  }
}

void AdminDesk::call_back(PeerId from, const msg::Ask& ask, Instant now) {
  const auto reaches = [&](MemberNumber member) {
    const PeerId node = watch_.node(member).peer;
    return node != PeerId::none && !transport_.is_away(node) &&
           routing_.candidate(member, now).live;
  };
  int lead = 0;
  for (const MemberInfo& member : watch_.map()->members)
    if (member.state != MemberState::dead) lead += reaches(member.number) ? 1 : -1;
  const bool counts = lead > 0 && !watch_.gossip_is_lost(now);
  tell(from, ask.id, counts ? Answer::ok : Answer::unavailable,
       counts ? "" : "this member reaches no majority");
  const auto asker = static_cast<MemberNumber>(number_argument(ask, "member"));
  if (!reaches(asker)) return;
  outbox_.add(watch_.coordinator(asker),
              msg::Ask{0, kWaitDefault, "called-back",
                       Report::object()
                           .set("member", self_.number)
                           .set("process", number_argument(ask, "process"))});
}

/// A caller that is not alive here has a kv-gossip whose heartbeats do not arrive yet.
void AdminDesk::note_call_back(PeerId /*from*/, const msg::Ask& ask, Instant /*now*/) {
  const auto caller = static_cast<MemberNumber>(number_argument(ask, "member"));
  const auto seen = watch_.view().liveness.find(caller);
  if (number_argument(ask, "process") == watch_.identity().process() &&
      seen != watch_.view().liveness.end() && seen->second.liveness == Liveness::alive)
    reach_.on_call_back(caller);
}

void AdminDesk::report_differences(Report* status) const {
  status->set("settings_differ", Report::array());
  const MemberInfo* mapped = watch_.map() ? watch_.map()->member(self_.number) : nullptr;
  if (mapped == nullptr) return;
  for (std::string& text : differences(self_, *mapped))
    (*status)["settings_differ"].append(std::move(text));
  status->set("changed_labels", changed_labels(self_.labels, mapped->labels));
}

void AdminDesk::gather_settings(PeerId from, const msg::Ask& ask, Instant now) {
  Gathering gathering{from, ask.id, Report::object(), {}, now + patience_with(ask)};
  gathering.report.set("member", self_.number).set("coordinator", watch_.identity().settings());
  ask_into(gathering, own_node_, "node", ask.verb, Report());
  ask_into(gathering, watch_.gossip(), "gossip", ask.verb, Report());
  ask_into(gathering, own_repair_, "repair", ask.verb, Report());
  start(std::move(gathering));
}

void AdminDesk::vouch(PeerId from, const msg::Ask& ask, Instant now) {
  Gathering gathering{from, ask.id, Report::object(), {}, now + kWaitDefault};
  ask_into(gathering, own_node_, "node", ask.verb, Report());
  ask_into(gathering, watch_.gossip(), "gossip", ask.verb, Report());
  start(std::move(gathering));
}

void AdminDesk::forward(Addressee to, PeerId from, const msg::Ask& ask, Instant now) {
  Gathering gathering{from, ask.id, Report::object(), {}, now + kWaitDefault};
  gathering.report.set("member", self_.number).set("epoch", watch_.view().epoch());
  ask_into(gathering, to, ask.verb, ask.verb, ask.arguments);
  start(std::move(gathering));
}

void AdminDesk::gather_explain(PeerId from, const msg::Ask& ask, Instant now) {
  const Report* keyspace_name = ask.arguments.find("keyspace");
  const Report* key_value = ask.arguments.find("key");
  const auto key = key_value != nullptr ? key_value->as_text() : std::nullopt;
  const Keyspace* keyspace =
      keyspace_name != nullptr
          ? watch_.map()->keyspace(std::string(keyspace_name->as_text().value_or("")))
          : nullptr;
  if (keyspace == nullptr || !key || key->empty())
    return tell(from, ask.id, Answer::not_found, "no such keyspace, or no key");
  const PreferenceList list = preference_list(*watch_.map(), *keyspace, *key);
  Gathering gathering{from, ask.id, Report::object(), {}, now + patience_with(ask)};
  Report& report = gathering.report;
  report.set("epoch", list.epoch).set("keyspace", keyspace->name);
  report.set("token", token_of(keyspace->id, *key));
  if (keyspace->groups.any()) {
    const BytesView group = keyspace->groups.group_of(*key);
    report.set("group", group).set("group_token", token_of(keyspace->id, group));
  }
  report.set("partition", list.partition.partition);
  Report slots = Report::array();
  std::vector<MemberNumber> members;
  for (const Slot& slot : list.slots) {
    slots.append(slot.owner);
    members.push_back(slot.owner);
  }
  members.insert(members.end(), list.fallbacks.begin(), list.fallbacks.end());
  report.set("slots", std::move(slots))
      .set("fallbacks", report_of_members({list.fallbacks.begin(), list.fallbacks.end()}));
  report.set("replicas", Report::object());
  const Report arguments =
      Report::object().set("keyspace", keyspace->id).set("key", std::string(*key));
  for (const MemberNumber member : members)
    ask_into(gathering, watch_.node(member), std::to_string(member), "explain", arguments);
  start(std::move(gathering));
}

void AdminDesk::on_told(msg::Told told, Instant) {
  if (told.id <= UINT16_MAX)
    return reach_.on_answer(static_cast<MemberNumber>(told.id), told.answer == Answer::ok);
  const auto known = gathering_of_.find(told.id);
  if (known == gathering_of_.end()) return;
  const uint64_t number = known->second;
  gathering_of_.erase(known);
  Gathering& gathering = gatherings_[number];
  const std::string place = gathering.awaited[told.id];
  gathering.awaited.erase(told.id);
  Report answer =
      told.answer == Answer::ok
          ? std::move(told.report)
          : Report::object().set("error", to_string(told.answer)).set("detail", told.detail);
  Report& into = gathering.report;
  (into.find("replicas") != nullptr ? into["replicas"] : into).set(place, std::move(answer));
  if (gathering.awaited.empty()) {
    finish(gathering);
    gatherings_.erase(number);
  }
}

void AdminDesk::finish(const Gathering& gathering) {
  Report report = gathering.report;
  const bool in_replicas = report.find("replicas") != nullptr;
  for (const auto& [id, place] : gathering.awaited) {
    gathering_of_.erase(id);
    (in_replicas ? report["replicas"] : report)
        .set(place, Report::object().set("error", "unavailable").set("detail", "no answer"));
  }
  if (gathering.is_probe) report_reach(&report);
  tell(gathering.from, gathering.ask_id, Answer::ok, "", std::move(report));
}

void AdminDesk::create_keyspace(PeerId from, const msg::Ask& ask, Instant now) {
  const msg::RequestId id = ++next_;
  changes_[id] = {from, ask.id,       wanted_keyspace(ask.arguments), now + time_of(ask), 0,
                  0,    name_of(from)};
  propose_keyspace(id, changes_[id], now);
}

void AdminDesk::propose_keyspace(msg::RequestId id, Change& change, Instant now) {
  Result<ClusterMap> next = with_keyspace(*watch_.map(), *change.keyspace);
  if (!next) {
    tell(change.from, change.ask_id, Answer::invalid, next.error().what);
    changes_.erase(id);
    return;
  }
  change.wants_epoch = 0;
  change.reason = next->reason;
  change.base = watch_.view().epoch();
  outbox_.add(watch_.gossip(),
              msg::Propose{id, time_to_agree(change.deadline - now),
                           std::make_shared<const ClusterMap>(std::move(*next)), kOwnCapabilities});
}

void AdminDesk::propose_map(PeerId from, const msg::Ask& ask, Instant now) {
  const Report* bytes = ask.arguments.find("map");
  Result<ClusterMap> map = decode_map(bytes != nullptr ? bytes->as_text().value_or("") : "");
  if (!map) return tell(from, ask.id, Answer::invalid, map.error().what);
  if (watch_.identity().is_displaced() && !watch_.identity().may_propose(*map, now))
    return tell(from, ask.id, Answer::no_map, watch_.identity().why_displaced(now));
  const Capabilities capabilities = number_argument(ask, "capabilities");
  const msg::RequestId id = ++next_;
  changes_[id] = {from, ask.id,        std::nullopt, now + time_of(ask), watch_.view().epoch(),
                  0,    name_of(from), map->reason};
  outbox_.add(watch_.gossip(),
              msg::Propose{id, time_to_agree(time_of(ask)),
                           std::make_shared<const ClusterMap>(std::move(*map)), capabilities});
}

void AdminDesk::on_proposed(const msg::Proposed& proposed, Instant now) {
  const auto found = changes_.find(proposed.id);
  if (found == changes_.end()) return;
  Change& change = found->second;
  if (proposed.answer == Answer::conflict && change.keyspace && now < change.deadline) {
    // Another change came first: ours is made anew on top of it.
    change.wants_epoch = std::max(proposed.epoch, change.base + 1);
    watch_.want(change.wants_epoch);
    on_view(now);
    return;
  }
  Report report = Report::object().set("epoch", proposed.epoch);
  finish(change, proposed.answer, proposed.detail, std::move(report));
  changes_.erase(found);
}

void AdminDesk::on_view(Instant now) {
  const std::map<MemberNumber, Instant> before = std::exchange(silent_since_, {});
  for (const auto& [member, seen] : watch_.view().liveness)
    if (seen.liveness != Liveness::alive)
      silent_since_[member] = before.contains(member) ? before.at(member) : now;
  std::vector<msg::RequestId> ready;
  for (const auto& [id, change] : changes_)
    if (change.wants_epoch != 0 && watch_.view().epoch() >= change.wants_epoch) ready.push_back(id);
  for (const msg::RequestId id : ready) propose_keyspace(id, changes_[id], now);
}

Instant AdminDesk::next_wake() const {
  Instant wake = reach_.next_wake();
  for (const auto& [number, gathering] : gatherings_) wake = std::min(wake, gathering.deadline);
  for (const auto& [id, change] : changes_) wake = std::min(wake, change.deadline);
  return wake;
}

void AdminDesk::on_tick(Instant now) {
  ask_for_calls_back(now);
  for (auto it = gatherings_.begin(); it != gatherings_.end();) {
    if (now < it->second.deadline) {
      ++it;
      continue;
    }
    finish(it->second);
    it = gatherings_.erase(it);
  }
  for (auto it = changes_.begin(); it != changes_.end();) {
    if (now < it->second.deadline) {
      ++it;
      continue;
    }
    const bool may_be_decided = it->second.wants_epoch == 0;
    finish(it->second, may_be_decided ? Answer::unknown : Answer::unavailable,
           may_be_decided ? "the voters did not answer in time; the change may yet be made"
                          : "other changes came first until the time was over");
    it = changes_.erase(it);
  }
}

Report AdminDesk::cluster() const {
  const View& view = watch_.view();
  const ClusterMap& map = *view.map;
  Report report = Report::object();
  report.set("cluster", map.cluster.to_hex()).set("epoch", map.epoch);
  report.set("partitions", map.partitions()).set("reason", map.reason);
  report.set("asked_member", self_.number).set("capabilities", kOwnCapabilities);
  const Release needed = map.release_needed();
  report.set("release", release_text(map.release)).set("release_needed", needed);
  report.set("is_downgrading", map.downgrade != 0);
  if (map.moves_paused) report.set("moves_paused", true);
  report.set("wall_time", static_cast<uint64_t>(microseconds_of(clock_.wall())));
  report.set("cluster_time", static_cast<uint64_t>(microseconds_of(watch_.clock().expiry_time())));
  if (watch_.clock().is_disputed() && !watch_.clock().is_pending())
    report.set("time_is_disputed", true);
  if (watch_.identity().is_displaced())
    report.set("displaced", watch_.identity().why_displaced(clock_.now()));
  report.set("voters", report_of_members(map.voters));
  Report members = Report::array();
  for (const MemberInfo& member : map.members) {
    const auto seen = view.liveness.find(member.number);
    const MemberLiveness liveness = seen != view.liveness.end() ? seen->second : MemberLiveness();
    Report row = Report::object();
    row.set("member", member.number).set("liveness", to_string(liveness.liveness));
    if (const auto since = silent_since_.find(member.number); since != silent_since_.end())
      row.set("silent_seconds", static_cast<uint64_t>((clock_.now() - since->second) / 1s));
    row.set("dc", member.labels.dc).set("rack", member.labels.rack);
    row.set("host", member.labels.host).set("weight", member.weight);
    row.set("state", to_string(member.state));
    Report daemons = Report::object();
    for (int d = 0; d < kDaemonKinds; ++d)
      daemons.set(to_string(static_cast<DaemonKind>(d)), (liveness.daemons_up & (1u << d)) != 0);
    row.set("daemons", std::move(daemons));
    if (is_too_old(liveness.release, needed)) {
      row.set("too_old", true);
    } else if (liveness.release != 0) {
      row.set("release", release_text(liveness.release));
    }
    if ((liveness.daemons_up & kSettingsDiffer) != 0) row.set("settings_differ", true);
    row.set("endpoint", member.endpoint(DaemonKind::coordinator));
    size_t owned = 0;
    size_t minted = 0;
    for (const Placement& placement : map.placements) {
      if (!is_used(map, placement)) continue;
      for (const PartitionRow& partition : placement.table) {
        for (size_t s = 0; s < partition.slots.size(); ++s) {
          owned += partition.slots[s].owner == member.number ? 1 : 0;
          minted += s == 0 && partition.slots[s].owner == member.number ? 1 : 0;
        }
      }
    }
    row.set("slots", owned).set("first_slots", minted);
    members.append(std::move(row));
  }
  report.set("members", std::move(members));
  report.set("keyspaces", keyspaces());
  return report;
}

Report AdminDesk::encoded_map() const {
  Report report = Report::object().set("map", encode_map_for_commands(*watch_.map()));
  report.set("member", self_.number).set("capabilities", kOwnCapabilities);
  return report;
}

Report AdminDesk::ring() const {
  Report report = cluster();
  report.set("placements", report_of_placements(watch_.map()->placements));
  return report;
}

Report AdminDesk::keyspaces() const {
  Report report = Report::array();
  for (const Keyspace& keyspace : watch_.map()->keyspaces)
    report.append(report_of(*watch_.map(), keyspace));
  return report;
}

}  // namespace kv
