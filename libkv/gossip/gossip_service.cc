#include "libkv/gossip/gossip_service.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/member_settings.h"
#include "libkv/service/verb_table.h"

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
      capabilities_(self.number, std::move(contents.capabilities)),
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
  board_.assume_of_node(capabilities_.own());
  detector_.announce(board_.capabilities());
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
    if (service.would_misread_map(prepare.ballot.member)) service.voter_.abstain(true);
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
    service.detector_.on_daemons_up(service.state_bits(), now, actions);
    done();
  }
  void on(msg::StartShown&& shown) {
    if (!service.identity_.is_displaced()) service.inquiry_.on_shown(shown, asker(), now, actions);
    done();
  }
  void on(msg::StartVote&& vote) {
    if (service.judges(vote, epoch, asker(), actions))
      service.starts_.on_vote(vote, asker(), actions);
    done();
  }
  void on(msg::StoreVote&& store) {
    if (service.judges(store.vote, epoch, asker(), actions))
      service.starts_.on_vote(store.vote, asker(), actions, DaemonKind::gossip);
    done();
  }
  void on(msg::StartRecords&& records) {
    service.starts_.on_records(records, actions);
    done();
  }
  void on(msg::HelloDone&& answer) {
    service.links_.on_answer(answer.member);
    service.capabilities_.on_hello_done(answer);
    service.look_at_capabilities(now, actions);
    done();
  }
  void on(msg::StartVoted&& voted) {
    service.inquiry_.on_voted(voted, actions);
    done();
  }
  void on(msg::Introduce&& introduce) {
    MemberInfo self = service.self_;
    self.store_id = service.directory_.store_id();
    service.outbox_.add(from,
                        msg::Introduced{introduce.id, self, service.directory_.cluster(),
                                        service.spread_.epoch(), service.identity_.process()});
  }
  void on(msg::Hello&& hello) {
    service.outbox_.add(from, service.identity_.introduce(hello.id, service.board_.capabilities(),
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

void GossipService::on_frame(PeerId from, Frame frame, Instant now) {
  Receiver receiver{*this, from, now, {}, FrameParser(frame).head().epoch};
  const uint64_t foreign = counters_.wrong_cluster;
  dispatch(from, frame, now, identity_, directory_.cluster(), environment_.log, &counters_,
           receiver);
  if (counters_.wrong_cluster == foreign) return;
  tell_own_cluster(from, frame);
  const MemberNumber sender = FrameParser(frame).head().from;
  if (sender == 0 || sender == self_.number || now < next_description_) return;
  next_description_ = now + 1s;
  describe_cluster_to(from, false);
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

void GossipService::on_heartbeats(const msg::Heartbeats& heartbeats, AskerId asker, Instant now,
                                  GossipActions& actions) {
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
/// its number to another machine. Older versions show no names, and are judged at once.
bool GossipService::judges(const msg::StartVote& vote, Epoch epoch, AskerId asker,
                           GossipActions& actions) const {
  if (identity_.is_displaced()) return false;
  if (vote.names.empty() || epoch >= spread_.epoch()) return true;
  actions.push_back(ReplyTo{asker, msg::Heartbeats{self_.number, spread_.epoch(), {}}});
  return false;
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
  detector_.announce(board_.capabilities());
  detector_.on_daemons_up(state_bits(), now, actions);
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
    ask_for_known_members(now);
  }
  perform(std::exchange(actions, {}), now);
  look_at_capabilities(now, actions);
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

void GossipService::look_at_capabilities(Instant now, GossipActions& actions) {
  if (!spread_.held()) return;
  // A voter whose disk has failed still checks proposals, so the table must stay current in memory.
  GossipActions changes;
  if (capabilities_.look(detector_.table(), board_.capabilities(), now, changes))
    own_start_.show_again();
  perform(std::move(changes), now);
  for (WaitingProposal& proposal : std::exchange(waiting_proposals_, {}))
    vet(std::move(proposal), now, actions);
}

void GossipService::show_own_start(Instant now, GossipActions& actions) {
  if (store_failed_ || !identity_.may_serve() || !spread_.held()) return;
  if (spread_.held()->member(self_.number) == nullptr) return;
  // A kv-gossip has no incarnation: it always shows the same one as new.
  if (const auto shown = own_start_.show(1, true, now))
    inquiry_.on_shown(*shown, AskerId::nobody, now, actions, DaemonKind::gossip);
}

void GossipService::on_own_start_judged(const msg::StartJudged& judged, Instant now,
                                        GossipActions& actions) {
  if (!own_start_.awaits(judged)) return;
  const StartCheck::Verdict verdict = own_start_.on_judged(judged, now);
  if (verdict == StartCheck::Verdict::none) return;
  if (verdict == StartCheck::Verdict::behind) {
    if (!store_is_new_ && !KV_PLANTED(vote_from_an_old_store)) renew_store();
    if (store_failed_) return;
    own_start_.restart(own_start_.after_reset());
  }

  actions.push_back(Persist{own_start_.lineage()});
}

/// The store takes the id that the map names, and votes from now on.
Status GossipService::vouch(Instant now) {
  const MemberInfo* own = spread_.held() ? spread_.held()->member(self_.number) : nullptr;
  if (own == nullptr || !identity_.may_serve() || store_failed_)
    return fail(ErrorKind::invalid,
                "its kv-gossip cannot vote: it has no map, is displaced or declared dead, or its "
                "disk has failed");
  environment_.log.warning("start_vouched_for", {{"epoch", spread_.epoch()}});
  if (own->store_id != directory_.store_id()) KV_TRY(set_store_id(own->store_id));
  own_start_.vouch();
  store_is_new_ = false;
  perform({Persist{own_start_.lineage()}}, now);
  return {};
}

void GossipService::set_abstention(bool is_own_proposal) {
  voter_.abstain(identity_.is_displaced() ? !is_own_proposal : !own_start_.is_judged());
}

/// True if the member's version skips fields of the present map. It gets no promise, as the map
/// that it would propose lacks them.
bool GossipService::would_misread_map(MemberNumber leader) const {
  return spread_.held() &&
         capabilities_.lacks(leader, capabilities_in_use(*spread_.held()) & kBitsOfSkippedFields);
}

// A store that was lost has been replaced by one with another id, and this member does not vote
// until a map names it. The others are asked to agree on one that does, while there is a majority
// without this vote.
void GossipService::name_own_store(Instant now, GossipActions& actions) {
  const MapPointer& held = spread_.held();
  if (!held || store_failed_ || !own_start_.is_judged() || now < next_naming_) return;
  const MemberInfo* own = held->member(self_.number);
  if (own == nullptr || own->store_id == directory_.store_id()) return;
  next_naming_ = now + kNamingInterval;
  ClusterMap next = with_store(*held, self_.number, directory_.store_id());
  environment_.log.info("store_to_be_named", {{"epoch", next.epoch}});
  const msg::Propose propose_it{environment_.entropy(), kNamingInterval,
                                std::make_shared<const ClusterMap>(std::move(next)),
                                kOwnCapabilities};
  propose(propose_it, AskerId::nobody, now, actions);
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

void GossipService::hold_back(GossipActions actions, Instant now) {
  constexpr size_t kHeldBackMax = 256;
  // The proposer stores nothing, so a voter whose disk fails can still lead the others.
  GossipActions more;
  for (const GossipAction& action : actions) {
    const auto* adopted = std::get_if<Adopted>(&action);
    if (adopted != nullptr) proposer_.on_map(adopted->map, now, more);
  }
  if (commit_is_retried_ && held_back_.size() == kHeldBackMax) fail_for_good(store_error_);
  if (commit_is_retried_) held_back_.push_back(std::move(actions));
  perform(std::move(more), now);
}

/// To the other members, the actions that waited look like messages that were slow.
void GossipService::retry_commits(Instant now) {
  if (!commit_is_retried_ || now < retry_commits_at_) return;
  retry_commits_at_ = now + limits::metadata_retry_interval;
  commit_is_retried_ = false;
  for (GossipActions& actions : std::exchange(held_back_, {})) perform(std::move(actions), now);
  if (commit_is_retried_ || !store_error_is_passing_) return;
  store_failed_ = false;
  store_error_.clear();
  voter_.resume();
  starts_.resume();
  environment_.log.info("metadata_recovered", {});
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
  const auto* store = std::get_if<msg::StoreVote>(&send.message);
  if (store == nullptr || !capabilities_.judges_no_stores(send.to))
    return transmit(peer_of(send), send.message, now);
  // A voter of an older version would never answer. It counts as one that knows no start.
  more.push_back(ReplyTo{AskerId::nobody, msg::StartVoted{store->vote.id, send.to, true}});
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

bool GossipService::commit(const Persist& persist) {
  if (commit_is_retried_) return false;
  const Status status = store_.commit(persist, environment_.clock.wall());
  if (status) return true;
  const Error& error = status.error();
  const bool stored_nothing = error.kind == ErrorKind::busy || error.kind == ErrorKind::no_space;
  if (!stored_nothing || (store_failed_ && !store_error_is_passing_)) {
    fail_for_good(error.what);
    return false;
  }
  if (!store_failed_) {
    environment_.log.error("metadata_failed", {{"reason", error.what},
                                               {"consequence", "no votes until a retry succeeds"}});
  }
  stop_voting();
  store_error_ = error.what;
  store_error_is_passing_ = commit_is_retried_ = true;
  return false;
}

void GossipService::fail_for_good(const std::string& reason) {
  environment_.log.error("metadata_failed",
                         {{"reason", reason}, {"consequence", "no votes until a restart"}});
  stop_voting();
  store_error_ = reason;
  store_error_is_passing_ = commit_is_retried_ = false;
  held_back_.clear();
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

// Votes given before the disk was rolled back are not known here any more. So the store gets
// another id, and this member votes again once a map names it. (A store that was wiped looks the
// same, where others remember that its kv-gossip was started more than once.)
void GossipService::renew_store() {
  store_was_old_ = store_is_new_ = true;
  const Status status = set_store_id(environment_.entropy());
  environment_.log.error("store_was_rolled_back",
                         {{"renewed", status ? "yes" : status.error().what}});
  if (!status) fail_for_good(status.error().what);
}

Status GossipService::set_store_id(uint64_t store_id) {
  MetaTransaction transaction;
  KV_TRY(store_.forget_votes(&transaction));
  KV_TRY(directory_.renew_store_id(store_id, std::move(transaction)));
  voter_.renew(directory_.store_id());
  starts_.renew(directory_.store_id());
  spread_.renew(directory_.store_id());
  return {};
}

void GossipService::stop_voting() {
  store_failed_ = true;
  voter_.stop();
  starts_.stop();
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

/// Restores what an older program has left out of a proposal, and refuses one that a member would
/// misread (ring/proposal_check.h).
void GossipService::vet(WaitingProposal proposal, Instant now, GossipActions& actions) {
  constexpr Duration kLongestWait = 1500ms, kNodeStartWait = 30s;
  constexpr size_t kWaitingMax = 16;
  msg::Propose& asked = proposal.propose;
  const auto refuse = [&](Answer answer, std::string why) {
    actions.push_back(
        ReplyTo{proposal.asker, msg::Proposed{asked.id, answer, spread_.epoch(), std::move(why)}});
  };
  const MapPointer& held = spread_.held();
  if (!held || !asked.map || asked.map->cluster != held->cluster)
    return propose(asked, proposal.asker, now, actions);
  if (identity_.is_displaced() && !identity_.may_propose(*asked.map, now))
    return refuse(Answer::no_map, identity_.why_displaced(now));
  // A newer map, or the version of a member that has just started, comes within a few heartbeats.
  const Duration waited = now - proposal.came;
  const auto may_wait = [&](Duration longest) {
    return waiting_proposals_.size() < kWaitingMax &&
           waited < std::min(longest, asked.time_left / 2);
  };
  if (asked.map->epoch > held->epoch + 1) {
    if (may_wait(kLongestWait)) return waiting_proposals_.push_back(std::move(proposal));
    return refuse(Answer::unavailable, "epoch " + std::to_string(held->epoch) + " is the one held");
  }
  // The proposer reports whether it was decided, or another one.
  if (asked.map->epoch <= held->epoch) return propose(asked, proposal.asker, now, actions);
  if ((asked.capabilities & kKnowsSizeLimits) == 0)
    asked.map = std::make_shared<const ClusterMap>(with_skipped_limits(*held, *asked.map));
  if ((asked.capabilities & kKnowsKeyspaceGuards) == 0)
    asked.map = std::make_shared<const ClusterMap>(with_skipped_guards(*held, *asked.map));
  const auto keep_transaction_sizes = [&] {
    asked.map = std::make_shared<const ClusterMap>(with_held_transaction_sizes(*held, *asked.map));
  };
  if ((asked.capabilities & kKnowsLargeTransactions) == 0) keep_transaction_sizes();
  if ((asked.capabilities & kRaisesInSteps) == 0 && !KV_PLANTED(take_maps_as_they_come)) {
    Result<ClusterMap> whole = with_skipped_fields(*held, *asked.map);
    if (!whole) return refuse(Answer::invalid, whole.error().what);
    asked.map = std::make_shared<const ClusterMap>(std::move(*whole));
    asked.capabilities = kOwnCapabilities;
  }
  if (const Status allowed = check_keyspace_guards(*held, *asked.map); !allowed)
    return refuse(Answer::invalid, allowed.error().what);
  const auto revoke_keys = [&](bool remembers) {
    if (asked.map->clients != held->clients || asked.map->revoked_keys != held->revoked_keys)
      asked.map =
          std::make_shared<const ClusterMap>(with_revoked_keys(*held, *asked.map, remembers));
  };
  revoke_keys(true);
  auto objection = capabilities_.objection(*held, *asked.map);
  if (objection) {
    // A member that was upgraded counts as old until its kv-node has opened its data. A key that is
    // being revoked must not stay valid for so long.
    const bool is_starting =
        runs_without_node(objection->member) && asked.map->clients == held->clients;
    const Duration longest = is_starting ? kNodeStartWait : kLongestWait;
    if (note_objection(now) < longest && may_wait(longest))
      return waiting_proposals_.push_back(std::move(proposal));
    // Beside an older member, a change is made in the way of its version.
    revoke_keys(false);
    if (capabilities_.objection(*held, *asked.map)) keep_transaction_sizes();
    objection = capabilities_.objection(*held, *asked.map);
  }
  if (objection) return refuse(Answer::invalid, objection->text);
  asked.time_left = std::max<Duration>(asked.time_left - waited, 1ms);
  propose(asked, proposal.asker, now, actions);
}

/// Returns how long proposals have been meeting an old member while nobody started or stopped. One
/// that is made again after a conflict must not wait from the beginning, or it might never pass.
Duration GossipService::note_objection(Instant now) {
  if (now - objections_.latest > 500ms ||
      objections_.liveness_version != detector_.liveness_version())
    objections_ = {detector_.liveness_version(), now};
  objections_.latest = now;
  return now - objections_.first;
}

bool GossipService::runs_without_node(MemberNumber member) const {
  const auto liveness = detector_.liveness();
  const auto seen = liveness.find(member);
  return seen != liveness.end() && seen->second.liveness == Liveness::alive &&
         !seen->second.is_up(DaemonKind::node);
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

void GossipService::on_ask(PeerId from, const msg::Ask& ask, Instant now) {
  struct Verb {
    std::string_view name;
    Result<Report> (*handler)(GossipService& service, Instant at);
    Answer on_error = Answer::invalid;
  };
  static constexpr Verb kVerbs[] = {
      {"status",
       [](GossipService& service, Instant at) { return Result<Report>(service.status(at)); }},
      {"members",
       [](GossipService& service, Instant) { return Result<Report>(service.members()); }},
      {"map-history", [](GossipService& service, Instant) { return service.map_history(); },
       Answer::io},
      {"known-members", [](GossipService& service, Instant) { return service.known_members(); },
       Answer::io},
      {"founder",
       [](GossipService& service, Instant) {
         Report report = Report::object().set("partitions", service.founders_partitions_);
         for (const Endpoint& seed : service.settings_.seeds) report["seeds"].append(seed);
         return Result<Report>(std::move(report));
       }},
      {"vouch", [](GossipService& service,
                   Instant at) { return service.vouch(at).map([] { return Report(); }); }},
  };
  if (const Report* wanted = ask.verb == "founder" ? ask.arguments.find("partitions") : nullptr)
    founders_partitions_ = wanted->as_unsigned().value_or(0);
  if (ask.verb == "other-cluster") return on_other_cluster(from, ask.arguments, now);
  const Verb* verb = find_verb(kVerbs, ask.verb);
  if (verb == nullptr) return outbox_.add(from, unknown_verb("kv-gossip", ask));
  Result<Report> report = verb->handler(*this, now);
  outbox_.add(from, report ? msg::Told{ask.id, Answer::ok, "", std::move(*report)}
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

Report GossipService::members() const {
  Report all = Report::array();
  for (const auto& [member, seen] : detector_.liveness()) {
    Report one = Report::object();
    one.set("member", member).set("liveness", to_string(seen.liveness));
    for (int kind = 0; kind < kDaemonKinds; ++kind) {
      one.set(to_string(static_cast<DaemonKind>(kind)), seen.is_up(static_cast<DaemonKind>(kind)));
    }
    const MemberRow* row = detector_.table().find(member);
    Report suspecters = Report::array();
    for (size_t i = 0; row != nullptr && i < row->suspicions.size(); ++i) {
      suspecters.append(row->suspicions[i].suspecter);
    }
    all.append(one.set("suspected_by", suspecters));
  }
  return all;
}

Result<Report> GossipService::known_members() {
  KV_ASSIGN(const std::set<MemberNumber> members, store_.known_members());
  Report all = Report::array();
  for (const MemberNumber member : members) all.append(member);
  return all;
}

Result<Report> GossipService::map_history() {
  KV_ASSIGN(const auto rows, store_.history());
  Report all = Report::array();
  for (const MapHistoryRow& row : rows) {
    Report one = Report::object();
    one.set("epoch", row.epoch).set("at_microseconds", microseconds_of(row.at));
    all.append(one.set("reason", row.reason));
  }
  return all;
}

}  // namespace kv
