#include "libkv/gossip/gossip_service.h"

#include <algorithm>
#include <utility>

#include "libkv/gossip/machines/map_upgrade.h"
#include "libkv/protocol/heartbeat_limits.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/member_settings.h"
#include "libkv/ring/proposal_check.h"

namespace kv {
namespace {

FailureDetector::Settings detector_settings(MemberNumber self, uint64_t start_number) {
  FailureDetector::Settings settings;
  settings.self = self;
  settings.start_number = start_number;
  return settings;
}

bool carries_map(const GossipMessage& message) {
  if (const auto* promise = std::get_if<msg::Promise>(&message))
    return promise->accepted != nullptr || promise->decided != nullptr;
  if (const auto* accepted = std::get_if<msg::Accepted>(&message))
    return accepted->decided != nullptr;
  return std::holds_alternative<msg::MapPush>(message) ||
         std::holds_alternative<msg::Accept>(message) ||
         std::holds_alternative<msg::Propose>(message);
}

}  // namespace

Result<std::unique_ptr<GossipService>> GossipService::open(Environment& environment,
                                                           Transport& transport,
                                                           DataDirectory& directory,
                                                           const MemberInfo& self,
                                                           const GossipSettings& settings) {
  GossipStore store(directory.meta());
  KV_ASSIGN(GossipStore::Contents contents, store.open(environment.entropy()));
  if (contents.map) KV_TRY(directory.bind(contents.map->cluster));
  const Instant now = environment.clock.now();
  GossipActions actions;
  std::unique_ptr<GossipService> service(new GossipService(
      environment, transport, directory, self, settings, std::move(contents), now, actions));
  service->perform(std::move(actions), now);
  return service;
}

GossipService::GossipService(Environment& environment, Transport& transport,
                             DataDirectory& directory, const MemberInfo& self,
                             const GossipSettings& settings, GossipStore::Contents contents,
                             Instant now, GossipActions& actions)
    : environment_(environment),
      transport_(transport),
      directory_(directory),
      self_(self),
      store_(directory.meta()),
      outbox_(transport),
      peers_(transport),
      identity_(environment, DaemonKind::gossip, self, transport, outbox_, peers_),
      settings_(settings),
      store_is_new_(contents.start_number == 1),
      detector_(detector_settings(self.number, contents.start_number),
                Random(environment.entropy()), contents.map, now),
      spread_({self.number, directory.store_id(), settings.seeds.size()},
              Random(environment.entropy()), contents.map, now),
      voter_({self.number, directory.store_id()}, std::move(contents.acceptor), contents.map, now),
      proposer_({self.number, contents.start_number}, Random(environment.entropy()), contents.map),
      relay_({}, Random(environment.entropy())),
      starts_({self.number, directory.store_id()}, std::move(contents.starts), contents.map,
              actions),
      inquiry_({}, Random(environment.entropy()), contents.map),
      own_start_(self.number, std::move(contents.lineage), Random(environment.entropy())),
      board_({self.number}) {
  for (const Endpoint& seed : settings.seeds) seeds_.push_back(transport.connect(seed));
  if (!contents.map) {
    environment_.log.info(
        "no_cluster_map",
        {{"seeds", seeds_.size()},
         {"next", seeds_.empty() ? "kv-init makes a cluster; a member that lost its "
                                   "data needs gossip.seeds to find its own"
                                 : "asking the seeds"}});
    return;
  }
  note_first_map();
  tell_if_given_up(*contents.map);
  tell_differences(*contents.map);
  peers_.set_map(*contents.map);
  outbox_.set_head({contents.map->cluster, contents.map->epoch});
  identity_.on_map(contents.map);
  own_start_.on_map(*contents.map);
  clocks_.on_map(*contents.map, now);
}

/// Takes the messages of one frame.
struct GossipService::Receiver {
  GossipService& service;
  PeerId from;
  Instant now;
  GossipActions actions;
  Epoch epoch = 0;  ///< Of the sender's map.

  AskerId asker() const { return AskerId{static_cast<uint64_t>(from)}; }
  void done() { service.perform(std::exchange(actions, {}), now); }

  void on(msg::Heartbeats&& heartbeats) {
    service.on_heartbeats(heartbeats, asker(), now, actions);
    done();
  }
  void on(msg::MapPull&& pull) {
    service.spread_.on_pull(pull, asker(), now, actions);
    done();
  }
  void on(msg::MapPush&& push) {
    service.spread_.on_push(push, now, actions);
    done();
  }
  void on(msg::Prepare&& prepare) {
    service.set_abstention(false);
    if (!service.may_lead(prepare)) service.voter_.abstain(true);
    service.voter_.on_prepare(prepare, asker(), actions);
    done();
  }
  void on(msg::Promise&& promise) {
    service.proposer_.on_promise(promise, now, actions);
    done();
  }
  void on(msg::Accept&& accept) {
    service.set_abstention(false);
    service.voter_.on_accept(accept, asker(), now, actions);
    done();
  }
  void on(msg::Accepted&& accepted) {
    service.proposer_.on_accepted(accepted, now, actions);
    done();
  }
  void on(msg::Propose&& propose) {
    service.vet({std::move(propose), asker(), now}, now, actions);
    done();
  }
  void on(msg::Proposed&& proposed) {
    service.relay_.on_proposed(proposed, now, actions);
    done();
  }
  void on(msg::Watch&& watch) {
    service.board_.on_watch(watch, asker(), service.news(now), now, actions);
    // The heartbeat that reports an upgraded daemon as up must also have its new release.
    service.detector_.announce(service.board_.release());
    service.detector_.on_daemons_up(service.state_bits(), now, actions);
    done();
  }
  void on(msg::StartShown&& shown) {
    if (!service.identity_.is_displaced()) service.inquiry_.on_shown(shown, asker(), now, actions);
    done();
  }
  void on(msg::StartVote&& vote) {
    if (service.judges(epoch, asker(), actions)) service.starts_.on_vote(vote, asker(), actions);
    done();
  }
  void on(msg::StoreVote&& store) {
    if (service.judges(epoch, asker(), actions))
      service.starts_.on_vote(store.vote, asker(), actions, DaemonKind::gossip);
    done();
  }
  void on(msg::StartRecords&& records) {
    service.starts_.on_records(records, actions);
    done();
  }
  void on(msg::HelloDone&& answer) { service.links_.on_answer(answer.member); }
  void on(msg::StartVoted&& voted) {
    service.inquiry_.on_voted(voted, actions);
    done();
  }
  void on(msg::Introduce&& introduce) {
    MemberInfo self = service.self_;
    self.store_id = service.directory_.store_id();
    service.outbox_.add(from, msg::Introduced{introduce.id, self, service.directory_.cluster(),
                                              service.spread_.epoch(), service.identity_.process(),
                                              service.board_.release()});
  }
  void on(msg::Hello&& hello) {
    service.outbox_.add(
        from, service.identity_.introduce(hello.id, capabilities_of(service.board_.release()),
                                          service.spread_.epoch()));
  }
  void on_malformed(const Malformed& request) const {
    refuse_malformed(request, from, service.outbox_);
  }
  void on(msg::Ask&& ask) { service.on_ask(from, ask, now); }
  void on(msg::Told&& told) {
    if (told.answer == Answer::ok) service.on_known_members(told.report);
  }
};

struct GossipService::HeartbeatReceiver {
  Receiver& receiver;

  void on(msg::Heartbeats&& heartbeats) const { receiver.on(std::move(heartbeats)); }
  void on_malformed(const Malformed&) const {}
};

void GossipService::on_frame(PeerId from, Frame frame, Instant now) {
  const FrameHead head = FrameParser(frame).head();
  Receiver receiver{*this, from, now, {}, head.epoch};
  const uint64_t foreign = counters_.wrong_cluster;
  const auto hand_to = [&](auto&& handler) {
    dispatch(from, frame, now, identity_, directory_.cluster(), environment_.log, &counters_,
             handler);
  };
  detector_.table().ignores(detector_.release_of(head.from)) ? hand_to(HeartbeatReceiver{receiver})
                                                             : hand_to(receiver);
  if (counters_.wrong_cluster == foreign) return;
  tell_own_cluster(from, frame);
  if (head.from == 0 || head.from == self_.number || now < next_description_) return;
  next_description_ = now + 1s;
  describe_cluster_to(from, false);
}

void GossipService::on_heartbeats(const msg::Heartbeats& heartbeats, AskerId asker, Instant now,
                                  GossipActions& actions) {
  const Release release = heartbeats.rows.empty() ? detector_.release_of(heartbeats.from)
                                                  : release_of(heartbeats.rows[0].capabilities);
  if (detector_.table().ignores(release)) return detector_.on_heartbeats(heartbeats, now, actions);
  spread_.on_heard(heartbeats.from, asker, heartbeats.epoch, now, actions);
  if (identity_.is_displaced() || !spread_.held()) return;
  // A member that the map does not lead to hears no heartbeats: only a reply tells it of a newer
  // map. One that has just started needs clocks soon. A reply has no rows, and gets none back.
  const bool lacks_time = heartbeats.clock != WallTime() && heartbeats.cluster_time == WallTime();
  if (!heartbeats.rows.empty() && (heartbeats.epoch < spread_.epoch() || lacks_time))
    actions.push_back(ReplyTo{asker, msg::Heartbeats{self_.number, spread_.epoch(), {}}});
  detector_.on_heartbeats(heartbeats, now, actions);
  if (detector_.table().find(heartbeats.from) == nullptr) return;
  // `now` is the beginning of the turn, and the process may have stalled since.
  clocks_.on_heartbeats(heartbeats, environment_.clock.now());
  if (clocks_.source(now) != msg::TimeSource::agreed)
    clocks_.agree(environment_.clock.wall(), environment_.clock.now());
}

/// A start is judged only once its member has this voter's map, which may declare it dead or give
/// its number to another machine.
bool GossipService::judges(Epoch epoch, AskerId asker, GossipActions& actions) const {
  if (identity_.is_displaced()) return false;
  if (epoch >= spread_.epoch()) return true;
  actions.push_back(ReplyTo{asker, msg::Heartbeats{self_.number, spread_.epoch(), {}}});
  return false;
}

Instant GossipService::next_wake() const {
  return std::min({detector_.next_wake(), spread_.next_wake(), proposer_.next_wake(),
                   relay_.next_wake(), inquiry_.next_wake(), board_.next_wake(),
                   identity_.next_wake()});
}

void GossipService::on_tick(Instant now) {
  retry_commits(now);
  GossipActions actions;
  identity_.on_tick(now);
  clocks_.agree(environment_.clock.wall(), environment_.clock.now());
  // A tick comes with each heartbeat, so a longer gap is a pause of this process.
  const Duration pause = now - std::exchange(ticked_at_, now) - limits::heartbeat_interval;
  if (pause > Duration::zero()) board_.forgive(pause, now);
  board_.on_tick(now);
  detector_.announce(board_.release());
  detector_.on_daemons_up(state_bits(), now, actions);
  detector_.on_slow_peers(board_.slow_peers(), actions);
  detector_.on_tick(now, actions);
  spread_.on_tick(now, actions);
  if (const Transfers* transfers = peers_.measure(DaemonKind::gossip, now))
    proposer_.on_transfers(*transfers);
  proposer_.on_tick(now, actions);
  relay_.on_tick(now, actions);
  inquiry_.on_tick(now, actions);
  if (!identity_.is_displaced()) {
    links_.on_tick(detector_.table(), now, actions);
    starts_.on_tick(now, actions);
    proposer_.finish(voter_.orphan(now), now, actions);
    show_own_start(now, actions);
    name_own_store(now, actions);
    confirm_addresses(now, actions);
    upgrade_map(now, actions);
    ask_for_known_members(now);
  }
  perform(std::exchange(actions, {}), now);
  for (WaitingProposal& proposal : std::exchange(waiting_proposals_, {}))
    vet(std::move(proposal), now, actions);
  perform(std::move(actions), now);
}

/// Asks the others which members they have known, so that a new store remembers them, too.
/// After its start it asks each member twice in quick succession, and later one member a minute.
void GossipService::ask_for_known_members(Instant now) {
  if (!spread_.held() || now < next_members_question_) return;
  const std::vector<MemberInfo>& members = spread_.held()->members;
  const MemberNumber asked = members[members_questions_++ % members.size()].number;
  if (members_questions_ >= 2 * members.size()) next_members_question_ = now + 1min;
  if (asked != self_.number)
    outbox_.add(peers_.peer(asked, DaemonKind::gossip), msg::Ask{1, 1s, "known-members", {}});
}

void GossipService::on_known_members(const Report& members) {
  std::set<MemberNumber> numbers;
  for (const Report& member : members.elements())
    if (const uint64_t number = member.as_unsigned().value_or(0);
        number != 0 && number <= UINT16_MAX)
      numbers.insert(static_cast<MemberNumber>(number));
  // After a failure, a later answer is stored.
  if (!store_failed_) (void)store_.add_known_members(numbers);
}

void GossipService::upgrade_map(Instant now, GossipActions& actions) {
  constexpr Duration kPauseMin = 500ms, kPauseMax = 30s;
  if (!spread_.held() || store_failed_ || !own_start_.is_judged() || now < next_upgrade_) return;
  std::optional<ClusterMap> next = upgraded_map(*spread_.held(), detector_.liveness());
  // A voter of the previous release may refuse or weaken the change for a long time.
  upgrade_pause_ = next ? std::clamp(2 * upgrade_pause_, kPauseMin, kPauseMax) : kPauseMin;
  next_upgrade_ = now + upgrade_pause_;
  if (!next) return;
  propose({environment_.entropy(), kNamingInterval,
           std::make_shared<const ClusterMap>(std::move(*next)), kOwnCapabilities},
          AskerId::nobody, now, actions);
}

void GossipService::set_abstention(bool is_own_proposal) {
  voter_.abstain(identity_.is_displaced() ? !is_own_proposal : !own_start_.is_judged());
}

/// A member that is too old would drop fields of the map, so it must first have shown its release.
bool GossipService::may_lead(const msg::Prepare& prepare) const {
  const MemberRow* row = detector_.table().find(prepare.ballot.member);
  return row == nullptr || row->release() >= kOldestServedRelease ||
         !is_too_old(release_of(prepare.capabilities));
}

/// The other daemons, and members that kv-recover has not seen, take only a map of a newer epoch.
void GossipService::confirm_addresses(Instant now, GossipActions& actions) {
  const MapPointer& held = spread_.held();
  if (!held || held->reason != kUnconfirmedAddresses) return;
  if (store_failed_ || !own_start_.is_judged() || now < next_confirming_) return;
  next_confirming_ = now + kNamingInterval;
  auto next = std::make_shared<ClusterMap>(*held);
  ++next->epoch;
  next->reason = "kv-recover: new addresses";
  propose({environment_.entropy(), kNamingInterval, std::move(next), kOwnCapabilities},
          AskerId::nobody, now, actions);
}

void GossipService::end_of_turn(Instant now) {
  liveness_log_.look(detector_, environment_.log);
  tell_news(now);
  outbox_.flush();
}

// In order; what an action brings about is done before those that follow it.
void GossipService::perform(GossipActions actions, Instant now) {
  for (auto action = actions.begin(); action != actions.end(); ++action) {
    GossipActions more;
    if (!perform_one(*action, now, more)) return hold_back({action, actions.end()}, now);
    if (!more.empty()) perform(std::move(more), now);
  }
}

bool GossipService::perform_one(const GossipAction& action, Instant now, GossipActions& more) {
  if (const auto* persist = std::get_if<Persist>(&action)) return commit(*persist);
  if (const auto* decided = std::get_if<Decided>(&action)) {
    if (!store_failed_)
      spread_.on_decided(decided->map, now, more);
    else if (spread_.held())
      proposer_.on_map(decided->map, now, more);
  } else if (const auto* adopted = std::get_if<Adopted>(&action)) {
    adopt(adopted->map, now, more);
  } else if (const auto* seed = std::get_if<SendToSeed>(&action)) {
    transmit(seeds_[seed->seed], seed->message, now);
  } else if (const auto* to_member = std::get_if<Send>(&action)) {
    send(*to_member, now, more);
  } else if (const auto* reply = std::get_if<ReplyTo>(&action)) {
    if (reply->to == AskerId::nobody) {
      take_own(reply->message, now, more);
    } else {
      transmit(PeerId{static_cast<uint64_t>(reply->to)}, reply->message, now);
    }
  } else {
    renew_store();
  }
  return true;
}

void GossipService::send(const Send& send, Instant now, GossipActions& more) {
  if (send.to == self_.number) return take_own(send.message, now, more);
  if (identity_.is_displaced() && std::holds_alternative<msg::Heartbeats>(send.message)) return;
  transmit(peer_of(send), send.message, now);
}

void GossipService::transmit(Addressee to, const GossipMessage& message, Instant now) {
  // These are asked for or sent again several times a second. On a slow link the copies would pile
  // up behind the first one.
  constexpr size_t kBacklogBytesMax = 8u << 10;
  if (carries_map(message) && transport_.bytes_on_the_way(to.peer) > kBacklogBytesMax) return;
  const auto* heartbeats = std::get_if<msg::Heartbeats>(&message);
  if (heartbeats == nullptr)
    return std::visit([&](const auto& each) { outbox_.add(to, each); }, message);
  msg::Heartbeats stamped = *heartbeats;
  stamped.clock = environment_.clock.wall();
  stamped.cluster_time = clocks_.time(now);
  outbox_.add(to, stamped);
}

/// Warns once if the cluster goes on without this member.
void GossipService::tell_if_given_up(const ClusterMap& map) {
  const MemberInfo* mapped = map.member(self_.number);
  const bool is_given_up = mapped == nullptr || mapped->state == MemberState::dead;
  if (!is_given_up || std::exchange(told_given_up_, true)) return;
  environment_.log.warning("no_member_any_more",
                           {{"next",
                             "stop its daemons; to join again it needs a new number and an empty "
                             "data directory; keep the old one"}});
}

/// Warns about settings that were changed in kv.toml alone, as they have no effect.
void GossipService::tell_differences(const ClusterMap& map) {
  const MemberInfo* mapped = map.member(self_.number);
  if (mapped == nullptr) return;
  const std::vector<std::string> differing = differences(self_, *mapped);
  settings_differ_ = !differing.empty();
  for (const std::string& text : differing)
    environment_.log.warning("settings_differ", {{"what", text}});
}

/// Returns what the other members hear of this one.
uint8_t GossipService::state_bits() const {
  return static_cast<uint8_t>(board_.daemons_up() | (settings_differ_ ? kSettingsDiffer : 0));
}

void GossipService::adopt(const MapPointer& map, Instant now, GossipActions& more) {
  if (const Status bound = directory_.bind(map->cluster); !bound) {
    environment_.log.error("cluster_not_bound", {{"reason", bound.error().what}});
  }
  environment_.log.info("map_adopted", {{"epoch", map->epoch}, {"reason", map->reason}});
  note_first_map();
  tell_if_given_up(*map);
  tell_differences(*map);
  peers_.set_map(*map);
  outbox_.set_head({map->cluster, map->epoch});
  identity_.on_map(map);
  own_start_.on_map(*map);
  clocks_.on_map(*map, now);
  detector_.on_map(map, now);
  voter_.on_map(map);
  starts_.on_map(map, more);
  inquiry_.on_map(map);
  proposer_.on_map(map, now, more);
  if (!identity_.is_displaced()) show_own_start(now, more);
}

Addressee GossipService::peer_of(const Send& send) {
  if (!send.addresses) return peers_.peer(send.to, DaemonKind::gossip);
  const MemberInfo* member = send.addresses->member(send.to);
  const bool has_endpoint = member != nullptr && !member->endpoint(DaemonKind::gossip).empty();
  if (!has_endpoint) return PeerId::none;
  return {transport_.connect(member->endpoint(DaemonKind::gossip)), send.to};
}

// What it says to itself needs no frame.
void GossipService::take_own(const GossipMessage& message, Instant now, GossipActions& more) {
  set_abstention(true);
  if (const auto* prepare = std::get_if<msg::Prepare>(&message)) {
    voter_.on_prepare(*prepare, AskerId::nobody, more);
  }
  if (const auto* accept = std::get_if<msg::Accept>(&message)) {
    voter_.on_accept(*accept, AskerId::nobody, now, more);
  }
  if (const auto* promise = std::get_if<msg::Promise>(&message)) {
    proposer_.on_promise(*promise, now, more);
  }
  if (const auto* accepted = std::get_if<msg::Accepted>(&message)) {
    proposer_.on_accepted(*accepted, now, more);
  }
  if (const auto* vote = std::get_if<msg::StartVote>(&message)) {
    starts_.on_vote(*vote, AskerId::nobody, more);
  }
  if (const auto* store = std::get_if<msg::StoreVote>(&message)) {
    starts_.on_vote(store->vote, AskerId::nobody, more, DaemonKind::gossip);
  }
  if (const auto* judged = std::get_if<msg::StartJudged>(&message)) {
    on_own_start_judged(*judged, now, more);
  }
  if (const auto* voted = std::get_if<msg::StartVoted>(&message)) {
    inquiry_.on_voted(*voted, more);
  }
}

void GossipService::vet(WaitingProposal proposal, Instant now, GossipActions& actions) {
  constexpr size_t kWaitingMax = 16;
  // A newer map comes within a few heartbeats.
  constexpr Duration kLongestWait = 1500ms;
  msg::Propose& asked = proposal.propose;
  const MapPointer& held = spread_.held();
  if (!held || !asked.map || asked.map->cluster != held->cluster)
    return propose(asked, proposal.asker, now, actions);
  const auto refuse = [&](Answer answer, std::string why) {
    actions.push_back(
        ReplyTo{proposal.asker, msg::Proposed{asked.id, answer, held->epoch, std::move(why)}});
  };
  if (identity_.is_displaced() && !identity_.may_propose(*asked.map, now))
    return refuse(Answer::no_map, identity_.why_displaced(now));
  const Duration waited = now - proposal.came;
  if (asked.map->epoch > held->epoch + 1) {
    if (waiting_proposals_.size() < kWaitingMax &&
        waited < std::min(kLongestWait, asked.time_left / 2))
      return waiting_proposals_.push_back(std::move(proposal));
    return refuse(Answer::unavailable, "epoch " + std::to_string(held->epoch) + " is the one held");
  }
  // For an earlier epoch, the proposer only reports which map was decided.
  if (asked.map->epoch > held->epoch) {
    Result<ClusterMap> vetted = vetted_proposal(*held, *asked.map, release_of(asked.capabilities));
    if (!vetted) return refuse(Answer::invalid, vetted.error().what);
    asked.map = std::make_shared<const ClusterMap>(std::move(*vetted));
    asked.time_left = std::max<Duration>(asked.time_left - waited, 1ms);
  }
  propose(asked, proposal.asker, now, actions);
}

// A voter leads it (even one that may not vote itself), and so does whoever is asked for the first
// map; another passes it on, to those who are alive first.
void GossipService::propose(const msg::Propose& propose, AskerId asker, Instant now,
                            GossipActions& actions) {
  const MapPointer& held = spread_.held();
  std::vector<MemberNumber> voters;
  if (held) voters = held->voters;
  const bool leads = !held || std::find(voters.begin(), voters.end(), self_.number) != voters.end();
  if (leads) return proposer_.on_propose(propose, asker, now, actions);
  std::stable_partition(voters.begin(), voters.end(), [&](MemberNumber voter) {
    const MemberRow* row = detector_.table().find(voter);
    return row != nullptr && row->liveness == Liveness::alive;
  });
  relay_.on_propose(propose, asker, std::move(voters), now, actions);
}

WatchBoard::News GossipService::news(Instant now) const {
  // The turn may have stalled since it began, and the time must be that of the answer.
  return {spread_.held(), detector_.liveness_version(), detector_.liveness(), clocks_.source(now),
          clocks_.time(environment_.clock.now())};
}

void GossipService::tell_news(Instant now) {
  const uint64_t version = detector_.liveness_version();
  const msg::TimeSource source = clocks_.source(now);
  if (spread_.epoch() == told_epoch_ && version == told_version_ && source == told_time_source_)
    return;
  told_time_source_ = source;
  told_epoch_ = spread_.epoch();
  told_version_ = version;
  GossipActions actions;
  board_.on_news(news(now), actions);
  perform(std::move(actions), now);
}

}  // namespace kv
