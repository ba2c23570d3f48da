#include "libkv/coordinator/coordinator_service.h"

#include <algorithm>
#include <type_traits>
#include <vector>

#include "libkv/base/planted.h"
#include "libkv/coordinator/client_routes.h"
#include "libkv/coordinator/role_check.h"
#include "libkv/model/latency_report.h"

namespace kv {

namespace {

template <typename Request>
using ReplyFor = std::conditional_t<
    std::is_same_v<Request, msg::ClientScan>, msg::ScanDone,
    std::conditional_t<std::is_same_v<Request, msg::ClientGet>, msg::GetDone, msg::PutDone>>;

/// A watch mostly waits, and has its own limits. A request that another coordinator has handed on
/// was admitted there.
template <typename Request>
bool needs_admission(const Request& request, bool is_from_member) {
  if constexpr (requires { request.watch; }) return request.watch.watcher == 0;
  if constexpr (requires { request.handed_on; }) return !request.handed_on || !is_from_member;
  return true;
}

RequestAdmission::Settings admission_settings(size_t memory_bytes, Clock& clock) {
  const Duration offset = clock.wall().time_since_epoch() - clock.now().time_since_epoch();
  return {{.cost_max = memory_bytes / 4, .wall_offset = offset}, memory_bytes / 8};
}

/// Between looks at which kv-nodes' clocks are to be asked for.
constexpr Duration kClockInterval = 1s;
/// A client that waits for a transfer is told so this often.
constexpr Duration kUnderwayInterval = 500ms;
/// Marks a Hello as a trial, because a kv-node before 0.6.0 does not return the padding.
constexpr msg::RequestId kTrialId = 2;

/// What a request makes its operation hold.
size_t bytes_of(const msg::ClientPut& request) {
  return request.key.size() + request.value.size();
}
size_t bytes_of(const msg::ClientGet& request) {
  return request.key.size();
}
size_t bytes_of(const RegisterRequest& request) {
  return request.bytes();
}
size_t bytes_of(const RegisterKey& key) {
  return key.key.size();
}
size_t bytes_of(const msg::ClientScan& request) {
  return request.from.size() + request.to.size();
}

/// True if the put sets an expiry, or if its timestamp decides whether it wins.
bool needs_time(const msg::ClientPut& put, const Keyspace& keyspace) {
  const bool expires = put.ttl != Duration::zero() || put.expires_at != WallTime() ||
                       keyspace.ttl != Duration::zero();
  return keyspace.last_write_wins || (expires && !put.tombstone);
}

/// Returns true if the request succeeded, and a fallback was counted for its quorum.
bool counts_fallback(const ClientReply& reply) {
  if (const auto* put = std::get_if<msg::PutDone>(&reply))
    return put->answer == Answer::ok && put->hints > 0;
  const auto* get = std::get_if<msg::GetDone>(&reply);
  return get != nullptr && get->fallbacks > 0;
}

/// The steps of a transaction do not count as requests in the metrics.
bool answers_step(const ClientReply& reply) {
  const auto* done = std::get_if<msg::PutDone>(&reply);
  return done != nullptr && !done->records.empty();
}

/// What an answer adds to it.
template <typename Answered>
size_t bytes_of_answer(const Answered& answered) {
  if constexpr (requires { answered.record; }) return answered.record.value_bytes();
  if constexpr (requires { answered.records; }) {
    size_t bytes = 0;
    for (const msg::KeyRecord& each : answered.records) {
      bytes += each.key.size() + each.record.value_bytes();
    }
    return bytes;
  }
  return 0;
}

}  // namespace

CoordinatorService::CoordinatorService(Environment& environment, Transport& transport,
                                       const MemberInfo& self, const CoordinatorSettings& settings)
    : environment_(environment),
      transport_(transport),
      self_(self),
      settings_(settings),
      outbox_(transport),
      watch_(environment, DaemonKind::coordinator, self, nullptr, transport, outbox_),
      routing_(self.number, settings.routing),
      admin_(environment, transport, self, watch_, routing_, outbox_,
             [this](const Report& arguments, const ClientAccess* asker) {
               return status(arguments, asker);
             }),
      transactions_(run_, settings.routing.patience, settings.value_bytes_max),
      cp_(self.number, run_, settings_.registers,
          {environment, transport, watch_, outbox_, routing_, traces_, transactions_,
           next_operation_}),
      // A number of an earlier run of this coordinator must not meet one of this run.
      next_operation_(1 + (environment.entropy() & 0xffff'ffff) * 256),
      traffic_(run_,
               [this](const auto& request, Duration took) { return slow_replica(request, took); }),
      admission_(admission_settings(settings.memory_bytes, environment.clock), traffic_) {}

/// Takes the messages of one frame.
struct CoordinatorService::Receiver {
  CoordinatorService& service;
  PeerId from;
  Instant now;
  TrafficStats::ClientNumber client = 0;

  void on(msg::ClientPut&& request) const {
    ++service.counters_.puts;
    service.arrive({from, client}, request, now);
  }
  void on(msg::ClientGet&& request) const {
    ++service.counters_.gets;
    service.arrive({from, client}, request, now);
  }
  void on(msg::ClientScan&& request) const {
    if (request.watch.watcher == 0) ++service.counters_.scans;
    service.arrive({from, client}, request, now);
  }
  void on(msg::ClientTxn&& request) const { service.arrive({from, client}, request, now); }
  void on(msg::GetRoutes&& request) const { service.send_routes(from, request, nullptr, now); }
  void on(msg::TxnStep&& step) const { service.begin_step(from, std::move(step), now); }
  void on(msg::PauseTransactions&& pause) const { service.pause_transactions(pause, now, true); }
  void on(msg::MintMade&& answer) const { service.route(std::move(answer), now); }
  void on(msg::MintDurable&& answer) const { service.route(answer, now); }
  void on(msg::Merged&& answer) const { service.route(std::move(answer), now); }
  void on(msg::ReadDone&& answer) const {
    service.routing_.on_read_done(service.answering_, answer, now);
    service.route(std::move(answer), now);
  }
  void on(msg::PutFound&& answer) const { service.route(std::move(answer), now); }
  void on(msg::RegisterTold&& answer) const { service.route(std::move(answer), now); }
  void on(msg::ScanPageDone&& answer) const { service.route(std::move(answer), now); }
  void on(msg::Done&& answer) const { service.route(std::move(answer), now); }
  void on(msg::ChangesPolled&& answer) const {
    WatchDeskActions actions;
    service.watchers_.on_answer(answer, now, &actions);
    service.perform(actions);
  }
  void on(msg::ViewTold&& told) const {
    const bool has_changed = service.watch_.on_view_told(told, now);
    service.wall_ = service.watch_.clock().wall();
    if (has_changed) service.on_view(now);
  }
  void on(msg::Hello&& hello) const {
    service.outbox_.add(
        from, service.watch_.identity().introduce(hello.id, 0, service.watch_.view().epoch()));
  }
  void on(msg::HelloDone&& told) const {
    service.routing_.hear_clock(told.member, told.now, now);
    if (told.id == kTrialId) service.routing_.on_trial_answered(told.member, now);
  }
  void on(msg::Ask&& ask) const { service.admin_.on_ask(from, ask, now); }
  void on_malformed(const Malformed& request) const {
    refuse_malformed(request, from, service.outbox_);
  }
  void on(msg::Told&& told) const { service.admin_.on_told(std::move(told), now); }
  /// Other coordinators answer what was handed to them.
  void on(msg::PutDone&& done) const { pass_on(service.cp_.on_reply(std::move(done))); }
  void on(msg::GetDone&& done) const { pass_on(service.cp_.on_reply(std::move(done))); }
  void pass_on(const std::optional<LinearizableKeys::Reply>& told) const {
    if (told) service.reply(told->first, told->second);
  }
  void on(msg::Proposed&& proposed) const { service.admin_.on_proposed(proposed, now); }
};

/// Takes the messages of a client that has a key of its own. Other messages are skipped, because
/// responses and maps come only from members.
struct CoordinatorService::ClientReceiver {
  Receiver receiver;
  RoleCheck roles;

  void log_denial(const std::string& why) const {
    const ClientAccess* access = roles.access();
    receiver.service.denials_.note(access != nullptr ? access->name : "(unknown)", why,
                                   receiver.now);
  }

  template <typename Reply, typename Request>
  void take(Request&& request) {
    auto objection = roles.objection(request);
    if (!objection) return receiver.on(std::forward<Request>(request));
    log_denial(*objection);
    receiver.service.refuse<Reply>(receiver.from, request.id, Answer::denied,
                                   std::move(*objection));
  }

  void on(msg::ClientPut&& request) { take<msg::PutDone>(std::move(request)); }
  void on(msg::ClientTxn&& request) { take<msg::PutDone>(std::move(request)); }
  void on(msg::ClientGet&& request) { take<msg::GetDone>(std::move(request)); }
  void on(msg::ClientScan&& request) { take<msg::ScanDone>(std::move(request)); }
  void on(msg::GetRoutes&& request) const {
    auto objection = roles.objection(request);
    if (!objection)
      return receiver.service.send_routes(receiver.from, request, roles.access(), receiver.now);
    msg::Routes refusal;
    refusal.id = request.id;
    refusal.answer = Answer::denied;
    refusal.detail = std::move(*objection);
    receiver.service.outbox_.add(receiver.from, refusal);
  }
  void on(msg::Hello&& hello) const { receiver.on(std::move(hello)); }
  void on_malformed(const Malformed& request) const { receiver.on_malformed(request); }
  void on(msg::Ask&& ask) const {
    auto objection = roles.objection(ask);
    if (!objection) return receiver.on(std::move(ask));
    log_denial(*objection + ": " + ask.verb);
    receiver.service.outbox_.add(receiver.from,
                                 msg::Told{ask.id, Answer::denied, std::move(*objection), {}});
  }
};

/// Carries out one LinearizableKeys::Next.
struct CoordinatorService::CpStep {
  CoordinatorService& service;
  Instant now;

  void operator()(const LinearizableKeys::Replies& replies) const {
    for (const auto& [client, done] : replies) service.reply(client, done);
  }
  template <typename Done>
  void operator()(LinearizableKeys::Refuse<Done>& step) const {
    service.refuse<Done>(step.client, step.id, step.answer, std::move(step.detail));
  }
  template <typename M>
  void operator()(LinearizableKeys::Start<M>& step) const {
    service.begin(step.operation, step.client, std::move(step.machine), now);
  }
  void operator()(LinearizableKeys::Join& step) const {
    Operation& operation = *service.find(step.operation);
    CoordinatorActions actions = service.no_actions();
    std::get<std::unique_ptr<RegisterMachine>>(operation.machine)
        ->add(std::move(step.asked), service.moment(now), &actions);
    service.perform(step.operation, operation, actions, now);
  }
};

bool CoordinatorService::accepts_key(BytesView key) {
  if (!watch_.map()) return false;
  if (watch_.map()->client(std::string(key)) != nullptr) return true;
  denials_.note("(unknown)", "a connection has a key that kv-access does not list",
                environment_.clock.now());
  return false;
}

void CoordinatorService::begin_event(Instant now) {
  wall_ = watch_.clock().wall();
  const Instant last_event = std::exchange(event_at_, now);
  const Duration paused_before = routing_.silence().paused();
  routing_.silence().on_event(now);
  const Duration pause = routing_.silence().paused() - paused_before;
  if (pause > Duration::zero())
    pause_backlog_.on_pause(std::min(last_event, now - pause), pause, now);
}

// The turn may have stood still since it began, and neither a put's time nor a kv-node's clock may
// be judged by an earlier moment.
void CoordinatorService::on_frame(PeerId from, Frame frame, Instant) {
  const Instant now = environment_.clock.now();
  begin_event(now);
  routing_.silence().find_reconnected(
      [this](MemberNumber member) { return !is_out_of_reach(member); }, now);
  // An answer to a request that has ended is a sign of life, too.
  const auto node = node_members_.find(from);
  answering_ = node != node_members_.end() ? node->second : 0;
  if (answering_ != 0) routing_.silence().heard(answering_);
  backlogs_.erase(answering_);
  admission_.set_held_bytes(operations_bytes());
  const std::string key = transport_.key_of(from);
  const ClientAccess* access = watch_.map() && !key.empty() ? watch_.map()->client(key) : nullptr;
  const Receiver receiver{*this, from, now, TrafficStats::number_of(access)};
  if (admission_.discards_frame(from, now)) {
    const size_t requests = FrameParser(frame).messages_left();
    counters_.busy += requests;
    return traffic_.note_discarded(receiver.client, requests, frame.size(), now);
  }
  if (!key.empty()) {
    static_cast<void>(dispatch(
        frame, watch_.cluster(), environment_.log, &frames_, [](const FrameHead&) { return true; },
        ClientReceiver{receiver, RoleCheck(access)}));
    return;
  }
  watch_.want(dispatch(from, frame, now, watch_.identity(), watch_.cluster(), environment_.log,
                       &frames_, receiver));
}

template <typename Reply>
void CoordinatorService::refuse(PeerId client, msg::RequestId id, Answer answer,
                                std::string detail) {
  ++counters_.answers_refused;
  Reply reply;
  reply.id = id;
  reply.answer = answer;
  reply.detail = std::move(detail);
  reply.epoch = watch_.view().epoch();
  requests_.note_outcome(reply);
  admission_.on_reply(client, reply, event_at_);
  outbox_.add(client, reply);
}

std::optional<CoordinatorService::Objection> CoordinatorService::why_not_serving() const {
  if (takes_no_more_) return Objection{Answer::busy, "this coordinator is stopping"};
  if (!watch_.map()) return Objection{Answer::no_map, kNoMapYet};
  // A member that has left no longer learns who is up.
  const MemberInfo* self = watch_.map()->member(self_.number);
  if (self == nullptr || (self->state == MemberState::dead && !KV_PLANTED(count_the_dead)))
    return Objection{Answer::no_map,
                     "member " + std::to_string(self_.number) + " is not in the cluster any more"};
  if (watch_.identity().is_displaced())
    return Objection{Answer::no_map, watch_.identity().why_displaced(environment_.clock.now())};
  if (watch_.clock().is_pending())
    return Objection{Answer::busy,
                     "this member has just started, and waits for the others' clocks"};
  return std::nullopt;
}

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
  routes.padding = request.padding.substr(0, Probation::padding().size());
  routes.requests = counters_.requests + 1;
  routes.is_saturated = is_saturated(now);
  routes.has_ring = request.with_ring;
  if (request.with_ring) routes.ring = ring_for_client(map, routes.dc, access);
  outbox_.add(client, routes);
}

/// Refuses the request and returns null if it cannot be served here.
template <typename Request>
const Keyspace* CoordinatorService::keyspace_for(const Request& request, PeerId client) {
  const auto no = [&](Answer answer, std::string detail) {
    refuse<ReplyFor<Request>>(client, request.id, answer, std::move(detail));
    return nullptr;
  };
  if (auto objection = why_not_serving())
    return no(objection->answer, std::move(objection->detail));
  if (const size_t open = operations() + cp_.open(); open >= limits::requests_in_flight_max) {
    ++counters_.busy;
    return no(Answer::busy, std::to_string(open) + " operations are in flight");
  }
  const Keyspace* keyspace = watch_.map()->keyspace(request.keyspace);
  return keyspace != nullptr ? keyspace : no(Answer::not_found, "no keyspace " + request.keyspace);
}

/// Refuses a read, and returns true, if its connection holds too many unread replies.
template <typename Reply>
bool CoordinatorService::refuses_read(PeerId client, msg::RequestId id) {
  if (!unsent_.is_backed_up(client)) return false;
  ++counters_.busy;
  refuse<Reply>(client, id, Answer::busy,
                std::string(kOverloaded) + "this connection has not read its earlier replies");
  return true;
}

/// Returns Duration::max() if there is none. The put loses it, because it may be handed on.
Duration CoordinatorService::take_fallback_deadline(PeerId client, msg::ClientPut* put,
                                                    Instant now) const {
  Duration until = std::exchange(put->fallback_until, {});
  const Duration extension = std::exchange(put->extension, {});
  if (until <= Duration::zero() || put->clock == clock_) return Duration::max();
  if (put->fallback_clock == 0) {
    const std::optional<Duration> age = transport_.connection_age(client);
    if (!age) return Duration::max();
    until = now.time_since_epoch() + std::min(until - *age, limits::request_timeout_max);
  } else if (put->fallback_clock != clock_) {
    return Duration::max();
  }
  const Duration left = until - now.time_since_epoch();
  const Duration time = std::clamp(put->time_left, {}, limits::request_timeout_max);
  if (extension <= Duration::zero() || left > time / 2) return until;
  put->extension = std::min(extension, limits::request_timeout_max);
  put->begun_ago += time - left;
  return until + put->extension;
}

/// Refuses a request that has lain in the socket, or been on its way, for most of its time. It
/// would hardly finish, and the requests behind it would be late, too.
template <typename Request>
bool CoordinatorService::is_in_time(PeerId client, Request* request, Instant now) {
  constexpr bool kMayWrite = requires {
    request->put;
  };
  if (KV_PLANTED(begin_late_puts)) return true;
  Duration until = Duration::max();
  if constexpr (requires { request->fallback_until; })
    until = take_fallback_deadline(client, request, now);
  if (request->clock == clock_) {
    until = request->until;
  } else {
    request->time_left = std::min(request->time_left, limits::request_timeout_max);
    const std::optional<Instant> since = pause_backlog_.since(now);
    if (kMayWrite && since && !KV_PLANTED(trust_backlog_after_pause))
      until = std::min(until, since->time_since_epoch() + request->time_left);
    if (until == Duration::max()) return true;
  }
  if (until <= now.time_since_epoch() + request->time_left / 4) {
    refuse<ReplyFor<Request>>(client, request->id, Answer::late, "its time was over");
    return false;
  }
  const Duration left = std::min(request->time_left, until - now.time_since_epoch());
  if constexpr (requires { request->begun_ago; }) request->begun_ago += request->time_left - left;
  // Until its client retries, a read keeps its time, from which its patience with replicas derives.
  if (kMayWrite || left < request->time_left / 3 * 2) request->time_left = left;
  return true;
}

template <typename Request>
void CoordinatorService::arrive(const RequestAdmission::Origin& origin, Request& request,
                                Instant now) {
  ++counters_.requests;
  const Keyspace* keyspace = keyspace_for(request, origin.connection);
  if (keyspace == nullptr || !is_in_time(origin.connection, &request, now)) return;
  if (!needs_admission(request, origin.client == 0) ||
      admission_.admit(origin, keyspace->id, request, now))
    start(origin.connection, request, *keyspace, now);
}

void CoordinatorService::start_waiting() {
  if (admission_.waiting() == 0) return;
  const Instant now = event_at_ = environment_.clock.now();
  wall_ = watch_.clock().wall();
  admission_.set_held_bytes(operations_bytes());
  while (std::optional<RequestAdmission::Turn> turn = admission_.next(now)) {
    const PeerId client = turn->connection;
    if (const auto* underway = std::get_if<msg::Underway>(&turn->message)) {
      outbox_.add(client, *underway);
      continue;
    }
    if (auto* refusal = std::get_if<ClientReply>(&turn->message)) {
      ++counters_.busy;
      std::visit([this](auto& each) { each.epoch = watch_.view().epoch(); }, *refusal);
      reply(client, *refusal);
      continue;
    }
    std::visit(
        [&](auto& request) {
          if (const Keyspace* keyspace = keyspace_for(request, client))
            start(client, request, *keyspace, now);
        },
        std::get<ClientMessage>(turn->message));
  }
}

void CoordinatorService::start(PeerId client, msg::ClientPut& request, const Keyspace& keyspace,
                               Instant now) {
  const auto no = [&](std::string detail) {
    refuse<msg::PutDone>(client, request.id, Answer::invalid, std::move(detail));
  };
  if (keyspace.is_read_only)
    return refuse<msg::PutDone>(client, request.id, Answer::denied, read_only_text(keyspace.name));
  if (request.key.empty()) return no("a key must not be empty");
  if (request.key.size() > limits::key_bytes_max)
    return no("a key of " + std::to_string(request.key.size()) + " bytes is over the limit of " +
              std::to_string(limits::key_bytes_max));
  if (request.value.size() > settings_.value_bytes_max)
    return no("a value of " + std::to_string(request.value.size()) +
              " bytes is over the limit of " + std::to_string(settings_.value_bytes_max) +
              " (value_bytes_max)");
  if (watch_.clock().is_disputed() && needs_time(request, keyspace))
    return refuse<msg::PutDone>(client, request.id, Answer::unavailable, kTimeIsDisputed);
  if (keyspace.kind == KeyspaceKind::cp)
    return take(cp_.put(client, std::move(request), keyspace, now), now);
  if (request.condition != ConditionKind::none)
    return no("keyspace " + request.keyspace +
              " has no conditional puts: they need a keyspace made with --kind cp");
  // Without a deadline, nothing shows how long a retry was on its way. If it seemed younger than it
  // is, a replica that has forgotten the earlier try would be sure that there was none.
  if (request.in_doubt && request.clock != clock_)
    request.begun_ago += std::clamp(request.timeout, Duration::zero(), limits::request_timeout_max);
  begin_keyed(put_groups_, settings_.put, client, std::move(request), keyspace, now);
}

void CoordinatorService::start(PeerId client, msg::ClientGet& request, const Keyspace& keyspace,
                               Instant now) {
  if (refuses_read<msg::GetDone>(client, request.id)) return;
  hedges_.on_request();
  if (request.key.empty() || request.key.size() > limits::key_bytes_max)
    return refuse<msg::GetDone>(client, request.id, Answer::invalid,
                                "a key has 1 to " + std::to_string(limits::key_bytes_max) +
                                    " bytes, not " + std::to_string(request.key.size()));
  if (keyspace.kind != KeyspaceKind::cp)
    return begin_keyed(get_groups_, settings_.get, client, std::move(request), keyspace, now);
  if (!begin_in_group(get_groups_, client, request, keyspace, now))
    take(cp_.get(client, std::move(request), keyspace, now), now);
}

/// A read changes nothing, so a linearizable get that its group could not answer begins anew.
void CoordinatorService::begin_get_again(msg::ClientGet request, const GroupOrigin& origin) {
  const Instant now = environment_.clock.now();
  if (now - origin.begun >= time_for_get(request.time_left))
    return reply(origin.client,
                 refusal_to(request, Answer::unavailable, "the replicas did not answer in time"));
  request.time_left = std::max<Duration>(request.time_left - (now - origin.begun), 1ms);
  const Keyspace* keyspace = keyspace_for(request, origin.client);
  if (keyspace == nullptr) return;
  if (keyspace->created > origin.epoch)
    return refuse<msg::GetDone>(origin.client, request.id, Answer::unavailable,
                                "the keyspace was emptied meanwhile");
  take(cp_.get(origin.client, std::move(request), *keyspace, now), now);
}

/// Returns false, and leaves the request as it is, if it needs a machine.
template <typename Group>
bool CoordinatorService::begin_in_group(GroupDesk<Group>& desk, PeerId client,
                                        typename Group::Request& request, const Keyspace& keyspace,
                                        Instant now) {
  const MapPointer& map = watch_.map();
  const uint64_t number = desk.begin(client, request, map, keyspace, moment(now), &group_actions_);
  if (number == 0) return false;
  ++counters_.grouped;
  perform_in_group(number, {client, now, map->epoch}, now);
  return true;
}

void CoordinatorService::take(LinearizableKeys::Next next, Instant now) {
  std::visit(CpStep{*this, now}, next);
}

void CoordinatorService::start(PeerId client, msg::ClientTxn& request, const Keyspace& keyspace,
                               Instant now) {
  if (demand_of(request).values > 0 && refuses_read<msg::PutDone>(client, request.id)) return;
  take(
      cp_.transaction(client, std::move(request), keyspace, settings_.value_bytes_max, moment(now)),
      now);
}

void CoordinatorService::begin_step(PeerId coordinator, msg::TxnStep&& step, Instant now) {
  if (keyspace_for(step.put, coordinator) != nullptr)
    take(cp_.step(coordinator, std::move(step), now), now);
}

void CoordinatorService::pause_transactions(const msg::PauseTransactions& request, Instant now,
                                            bool is_passed_on) {
  const Keyspace* keyspace = watch_.map() ? watch_.map()->keyspace(request.keyspace) : nullptr;
  if (keyspace == nullptr || !keyspace->may_have_intents()) return;
  if (!transactions_.pause(request, now, is_passed_on) || is_passed_on) return;
  for (const MemberInfo& member : watch_.map()->members) {
    if (member.number == self_.number) continue;
    const Addressee to = watch_.coordinator(member.number);
    if (to.peer != PeerId::none && !transport_.is_away(to.peer)) outbox_.add(to, request);
  }
}

void CoordinatorService::serve_transactions() {
  while (transactions_.has_output()) {
    const Instant now = environment_.clock.now();
    Transactions::Output output = transactions_.take_output();
    for (const auto& [client, underway] : output.underways) outbox_.add(client, underway);
    for (auto& [client, done, arrived, is_of_transaction] : output.replies) {
      std::visit([this](auto& each) { each.epoch = watch_.view().epoch(); }, done);
      if (is_of_transaction)
        requests_.note_transaction(std::get<msg::PutDone>(done).answer, now - arrived);
      is_of_transaction ? send_reply(client, done) : reply(client, done);
    }
    for (auto& [client, request] : output.requests)
      take(cp_.run(client, std::move(request), now), now);
  }
}

void CoordinatorService::start(PeerId client, msg::ClientScan& request, const Keyspace& keyspace,
                               Instant now) {
  if (refuses_read<msg::ScanDone>(client, request.id)) return;
  if (request.watch.watcher != 0) {
    if (const bool resumes = request.intents == msg::IntentPoll::resume;
        resumes || request.intents == msg::IntentPoll::pause)
      pause_transactions({keyspace.id, resumes}, now, false);
    WatchDeskActions actions;
    const ClientAccess* access = watch_.map()->client(transport_.key_of(client));
    watchers_.begin(client, TrafficStats::number_of(access), std::move(request), *watch_.map(),
                    keyspace, now, &actions);
    return perform(actions);
  }
  const uint64_t number = next_operation_++;
  ScanPlan plan = scan_plan_for(watch_.map(), keyspace, request, routing_, now);
  auto machine = std::make_unique<ScanMachine>(settings_.scan, std::move(request), std::move(plan),
                                               number << kRequestIdBits);
  begin(number, client, std::move(machine), now);
}

template <typename Group>
void CoordinatorService::begin_keyed(GroupDesk<Group>& desk,
                                     const typename Group::Settings& settings, PeerId client,
                                     typename Group::Request&& request, const Keyspace& keyspace,
                                     Instant now) {
  if (begin_in_group(desk, client, request, keyspace, now)) return;
  const uint64_t number = next_operation_++;
  Plan plan = plan_for(watch_.map(), keyspace, request.key.view(), routing_, now);
  auto machine = std::make_unique<typename Group::Machine>(
      settings, std::move(request), std::move(plan), number << kRequestIdBits);
  begin(number, client, std::move(machine), now);
}

void CoordinatorService::perform_in_group(uint64_t number, const GroupOrigin& origin, Instant now) {
  CoordinatorActions& actions = group_actions_;
  std::vector<msg::RequestId> not_sent;
  send(actions.to_nodes, now, &not_sent);
  for (const MemberNote& note : actions.notes) routing_.note(note, now);
  if (actions.reply) {
    requests_.note_latency(*actions.reply, now - origin.begun);
    reply(origin.client, *actions.reply);
  }
  actions.to_nodes.clear();
  actions.notes.clear();
  actions.reply.reset();
  actions.finished = false;
  if (not_sent.empty()) return;
  leave_group(number);
  tell_not_sent(number, not_sent, now);
}

template <typename Group>
void CoordinatorService::hand_over(GroupDesk<Group>& desk, uint64_t number) {
  ++counters_.handed_over;
  auto [handed, origin] = desk.hand_over(number);
  if (handed.again) return begin_get_again(std::move(*handed.again), origin);
  Operation& operation = operations_[number];
  operation.client = origin.client;
  operation.begun = origin.begun;
  operation.machine = std::move(handed.machine);
  operation.epoch = origin.epoch;
  operation.answered = handed.answered;
  set_bytes(operation, handed.bytes);
  wakes_.set(number, &operation.wake, handed.wake_at);
}

/// Gives the operation a machine, if it is in a group.
void CoordinatorService::leave_group(uint64_t number) {
  if (put_groups_.has(number)) hand_over(put_groups_, number);
  if (get_groups_.has(number)) hand_over(get_groups_, number);
}

size_t CoordinatorService::operations() const {
  return operations_.size() + put_groups_.requests() + get_groups_.requests() +
         transactions_.open();
}

size_t CoordinatorService::operations_bytes() const {
  return operations_bytes_ + put_groups_.bytes() + get_groups_.bytes() + transactions_.bytes();
}

template <typename M>
void CoordinatorService::begin(uint64_t number, PeerId client, std::unique_ptr<M> machine,
                               Instant now) {
  M& started = *machine;
  const size_t bytes = bytes_of(started.request());
  operations_bytes_ += bytes;
  Operation& operation =
      operations_
          .emplace(
              number,
              Operation{client, now, std::move(machine), bytes, watch_.map()->epoch, 0, false, {}})
          .first->second;
  if constexpr (requires { started.request().traced; })
    if (started.request().traced) traces_.begin(number, client, started.request().id, now);
  CoordinatorActions actions = no_actions();
  started.start(moment(now), &actions);
  perform(number, operation, actions, now);
}

/// Null: it has gone. Valid until it ends.
CoordinatorService::Operation* CoordinatorService::find(uint64_t number) {
  const auto found = operations_.find(number);
  return found == operations_.end() ? nullptr : &found->second;
}

void CoordinatorService::end(uint64_t number, Operation& operation, bool needs_round, Instant now) {
  set_bytes(operation, 0);
  traces_.end(number);
  const PeerId client = operation.client;
  Machine machine = std::move(operation.machine);
  operations_.erase(number);
  if (auto* rounds = std::get_if<std::unique_ptr<RegisterMachine>>(&machine))
    return take(cp_.on_rounds_ended(**rounds, moment(now)), now);
  if (!needs_round) return;
  take(
      cp_.on_read_undecided(client, *std::get<std::unique_ptr<RegisterRead>>(machine), moment(now)),
      now);
}

void CoordinatorService::set_bytes(Operation& operation, size_t bytes) {
  operations_bytes_ += bytes - operation.bytes;
  operation.bytes = bytes;
}

template <typename Answered>
void CoordinatorService::route(Answered&& answered, Instant now) {
  const uint64_t number = answered.id >> kRequestIdBits;
  auto origin = put_groups_.take(answered, moment(now), &group_actions_);
  if (!origin) origin = get_groups_.take(answered, moment(now), &group_actions_);
  if (origin) return perform_in_group(number, *origin, now);
  leave_group(number);
  Operation* const operation = find(number);
  if (operation == nullptr) {
    ++counters_.late_answers;
    return;
  }
  set_bytes(*operation, operation->bytes + bytes_of_answer(answered));
  if (traces_.any()) traces_.answered(number, answered.id, answered.answer, now);
  CoordinatorActions actions = no_actions();
  std::visit(
      [&](auto& machine) {
        if constexpr (requires { machine->on_answer(answered, moment(now), &actions); })
          machine->on_answer(std::forward<Answered>(answered), moment(now), &actions);
      },
      operation->machine);
  perform(number, *operation, actions, now);
}

/// An empty one, with room.
CoordinatorActions CoordinatorService::no_actions() {
  CoordinatorActions actions;
  actions.to_nodes.swap(spare_.to_nodes);
  actions.notes.swap(spare_.notes);
  return actions;
}

/// A paused kv-node will work through all that waits in its sockets, although nobody wants the
/// answers any more. So one that was given up gets few requests.
bool CoordinatorService::may_add_to_backlog(MemberNumber member, Instant now) {
  constexpr unsigned kBacklogMax = 128;
  if (routing_.silence_of(member, now) < routing_.patience()) return true;
  Backlog& backlog = backlogs_[member];
  if (backlog.requests >= kBacklogMax && now - backlog.sent_at < MemberSilence::kLookInterval)
    return false;
  backlog = {backlog.requests + 1, now};
  return true;
}

void CoordinatorService::send(const std::vector<ToNode>& requests, Instant now,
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

void CoordinatorService::perform(uint64_t number, Operation& operation, CoordinatorActions& actions,
                                 Instant now) {
  std::vector<msg::RequestId> not_sent;
  send(actions.to_nodes, now, &not_sent);
  if (traces_.any()) traces_.asked(number, actions.to_nodes, now);
  for (const MemberNote& note : actions.notes) routing_.note(note, now);
  actions.to_nodes.clear();
  actions.notes.clear();
  spare_.to_nodes.swap(actions.to_nodes);
  spare_.notes.swap(actions.notes);
  if (actions.underway) outbox_.add(operation.client, *actions.underway);
  if (!actions.underways.empty() && now - operation.extended_at >= kUnderwayInterval) {
    operation.extended_at = now;
    for (const auto& [client, underway] : actions.underways) {
      const PeerId to = client != 0 ? static_cast<PeerId>(client) : operation.client;
      if (to == kStepClient) {
        transactions_.on_underway(underway, moment(now));
      } else {
        outbox_.add(to, underway);
      }
    }
  }
  if (actions.reply) {
    operation.answered = true;
    if (!answers_step(*actions.reply))
      requests_.note_latency(*actions.reply, now - operation.begun);
    tell_trace(number, operation.client, *actions.reply, now);
    auto* page = std::get_if<msg::ScanDone>(&*actions.reply);
    if (page != nullptr && PageSettler::is_needed(*page)) {
      transactions_.settle_page(
          operation.client, std::get<std::unique_ptr<ScanMachine>>(operation.machine)->request(),
          std::move(*page), moment(now));
    } else {
      reply(operation.client, *actions.reply);
    }
  }
  for (const auto& [client, done] : actions.replies) {
    tell_trace(number, static_cast<PeerId>(client), done, now);
    reply(static_cast<PeerId>(client), done);
  }
  for (size_t i = 0; i < actions.arrivals.size(); ++i)
    if (!answers_step(actions.replies[i].second))
      requests_.note_latency(actions.replies[i].second, now - actions.arrivals[i]);
  cp_.on_answered(actions.replies.size());
  const auto* rounds = std::get_if<std::unique_ptr<RegisterMachine>>(&operation.machine);
  if (rounds != nullptr) cp_.take_blocked(**rounds, moment(now));
  if (actions.finished) return end(number, operation, actions.needs_round, now);
  if (rounds != nullptr) {
    if (actions.outbid && cp_.hand_on(**rounds, now)) return end(number, operation, false, now);
    // Rounds may go on for long: what they hold is counted anew.
    set_bytes(operation, (*rounds)->bytes());
  }
  wakes_.set(number, &operation.wake, actions.wake_at.value_or(Instant::max()));
  tell_not_sent(number, not_sent, now);
  if (!actions.replan) return;
  Operation* const still = find(number);
  if (still == nullptr) return;
  still->replan = *actions.replan;
  replanning_.insert(number);
  watch_.want(*actions.replan);
  if (watch_.view().epoch() >= *actions.replan) replan(number, now);
}

void CoordinatorService::perform(const WatchDeskActions& actions) {
  for (const auto& [member, poll] : actions.to_nodes) {
    const Addressee to = watch_.node(member);
    if (to.peer != PeerId::none && !transport_.is_away(to.peer)) outbox_.add(to, poll);
  }
  for (const auto& [client, done] : actions.replies) {
    unsent_.on_reply(client, 0, event_at_);
    outbox_.add(client, done);
  }
}

void CoordinatorService::tell_not_sent(uint64_t number, const std::vector<msg::RequestId>& ids,
                                       Instant now) {
  for (const msg::RequestId id : ids) {
    ++counters_.not_sent;
    if (traces_.any()) traces_.answered(number, id, Answer::unavailable, now);
    Operation* const operation = find(number);
    if (operation == nullptr) return;
    CoordinatorActions more;
    std::visit([&](auto& machine) { machine->on_not_sent(id, moment(now), &more); },
               operation->machine);
    perform(number, *operation, more, now);
  }
}

void CoordinatorService::tell_trace(uint64_t number, PeerId client, const ClientReply& reply,
                                    Instant now) {
  if (!traces_.any()) return;
  const msg::RequestId id = std::visit([](const auto& done) { return done.id; }, reply);
  if (const auto traced = traces_.take(number, client, id, now)) outbox_.add(client, *traced);
}

void CoordinatorService::reply(PeerId client, const ClientReply& reply) {
  if (client == kStepClient)
    return transactions_.on_reply(std::get<msg::PutDone>(reply), moment(environment_.clock.now()));
  if (answers_step(reply)) return outbox_.add(client, std::get<msg::PutDone>(reply));
  const auto* got = std::get_if<msg::GetDone>(&reply);
  if (got != nullptr && refuses_read<msg::GetDone>(client, got->id)) return;
  requests_.note_outcome(reply);
  send_reply(client, reply);
}

void CoordinatorService::send_reply(PeerId client, const ClientReply& reply) {
  admission_.on_reply(client, reply, event_at_);
  unsent_.on_reply(client, served_bytes(reply).value_or(0), event_at_);
  if (counts_fallback(reply)) ++counters_.fallback_answers;
  std::visit(
      [&](const auto& done) {
        switch (done.answer) {
          case Answer::ok:
          case Answer::not_found:
            ++counters_.answers_ok;
            break;
          case Answer::unavailable:
            ++counters_.answers_unavailable;
            break;
          case Answer::unknown:
            ++counters_.answers_unknown;
            break;
          default:
            ++counters_.answers_refused;
        }
        outbox_.add(client, done);
      },
      reply);
}

void CoordinatorService::replan(uint64_t number, Instant now) {
  Operation* const found = find(number);
  replanning_.erase(number);
  if (found == nullptr) return;
  ++counters_.replans;
  Operation& operation = *found;
  operation.replan = 0;
  CoordinatorActions actions;
  std::visit(
      [&](auto& machine) {
        const Keyspace* keyspace = watch_.map()->keyspace(machine->request().keyspace);
        if (keyspace == nullptr) {
          machine->abandon(Answer::not_found, "the keyspace is gone", moment(now), &actions);
        } else if (keyspace->created > operation.epoch) {
          // Records read under the earlier id must not be merged into the new keyspace.
          machine->abandon(Answer::unavailable, "the keyspace was emptied meanwhile", moment(now),
                           &actions);
        } else if constexpr (std::is_same_v<std::decay_t<decltype(*machine)>, ScanMachine>) {
          machine->replan(scan_plan_for(watch_.map(), *keyspace, machine->request(), routing_, now),
                          moment(now), &actions);
        } else {
          machine->replan(
              plan_for(watch_.map(), *keyspace, machine->request().key.view(), routing_, now),
              moment(now), &actions);
        }
      },
      operation.machine);
  perform(number, operation, actions, now);
}

/// Before anything is minted at a kv-node its clock must be known; mints tell it from then on.
void CoordinatorService::ask_clocks(Instant now) {
  for (const MemberNumber member : routing_.clocks_to_ask(now)) say_hello(member, now);
  clocks_due_ = now + kClockInterval;
}

bool CoordinatorService::is_out_of_reach(MemberNumber member) {
  const PeerId peer = watch_.node(member).peer;
  return peer == PeerId::none || transport_.is_away(peer) ||
         watch_.identity().leads_elsewhere(member);
}

void CoordinatorService::probe(Instant now) {
  for (const MemberNumber member : routing_.silence().on_tick(now)) {
    if (is_out_of_reach(member)) routing_.silence().disconnected(member, now);
    say_hello(member, now);
  }
  for (const MemberNumber member : routing_.take_due_trials(now)) {
    outbox_.add(watch_.node(member), msg::Hello{kTrialId, 0, "", Probation::padding()});
    routing_.silence().asked(member, now);
  }
}

void CoordinatorService::say_hello(MemberNumber member, Instant now) {
  outbox_.add(watch_.node(member), msg::Hello{0, 0, "kv-coordinator " KV_VERSION});
  routing_.silence().asked(member, now);
}

void CoordinatorService::on_view(Instant now) {
  routing_.on_view(watch_.view());
  node_members_.clear();
  if (watch_.map()) {
    for (const MemberInfo& member : watch_.map()->members)
      node_members_[watch_.node(member.number).peer] = member.number;
    // A dead coordinator's intents make keys contended. Only an existing connection shows at once
    // that their requests must not be handed to it.
    if (watch_.map()->may_have_intents())
      for (const MemberInfo& member : watch_.map()->members)
        if (member.number != self_.number) watch_.coordinator(member.number);
    // status() looks for unfinished writes to read-only keyspaces only among the machines.
    if (std::ranges::any_of(watch_.map()->keyspaces, &Keyspace::is_read_only))
      for (const uint64_t number : put_groups_.all()) hand_over(put_groups_, number);
  }
  ask_clocks(now);
  admin_.on_view(now);
  WatchDeskActions ended;
  watchers_.on_map(watch_.view().epoch(), &ended);
  perform(ended);
  const std::set<uint64_t> waiting = replanning_;
  for (const uint64_t number : waiting) {
    const Operation* const operation = find(number);
    if (operation == nullptr) {
      replanning_.erase(number);
    } else if (watch_.view().epoch() >= operation->replan) {
      replan(number, now);
    }
  }
}

std::vector<uint64_t> CoordinatorService::operation_numbers() const {
  std::vector<uint64_t> numbers;
  numbers.reserve(operations_.size());
  for (const auto& [number, operation] : operations_) numbers.push_back(number);
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

void CoordinatorService::on_transfers(const Transfers& transfers, Instant now) {
  routing_.on_transfers(transfers);
  if (!transfers.is_any_busy(now)) return;
  for (const uint64_t number : put_groups_.all()) hand_over(put_groups_, number);
  for (const uint64_t number : get_groups_.all()) hand_over(get_groups_, number);
  for (const uint64_t number : operation_numbers()) {
    Operation* const operation = find(number);
    if (operation == nullptr || now - operation->begun > limits::request_timeout_max) continue;
    CoordinatorActions actions;
    std::visit([&](auto& machine) { machine->on_transfers(transfers, moment(now), &actions); },
               operation->machine);
    perform(number, *operation, actions, now);
  }
}

Instant CoordinatorService::next_wake() const {
  return std::min({watch_.next_wake(), wakes_.next(), put_groups_.next_wake(),
                   get_groups_.next_wake(), admin_.next_wake(), clocks_due_, cp_.next_wake(),
                   transactions_.next_wake(), watchers_.next_wake(), routing_.next_wake(),
                   admission_.next_wake()});
}

/// A get that leaves its group asks further replicas. If those that it waits for are only busy,
/// that needs the budget.
void CoordinatorService::hedge_late_gets(Instant now) {
  for (const uint64_t number : get_groups_.take_late(now))
    if (!get_groups_.postpone(number, moment(now), hedges_)) hand_over(get_groups_, number);
}

void CoordinatorService::on_tick(Instant now) {
  begin_event(now);
  answering_ = 0;
  watch_.on_tick(now);
  admin_.on_tick(now);
  denials_.on_tick(now);
  if (watch_.map()) traffic_.log_overload(*watch_.map(), now, environment_.log);
  for (const auto& [client, late] : cp_.on_tick(now)) reply(client, late);
  for (auto& [client, request] : cp_.take_released())
    take(cp_.resume(client, std::move(request), now), now);
  transactions_.on_tick(moment(now));
  WatchDeskActions ended;
  watchers_.on_tick(now, &ended);
  perform(ended);
  if (now >= clocks_due_) ask_clocks(now);
  if (const Transfers* transfers = watch_.measure_nodes(now)) on_transfers(*transfers, now);
  probe(now);
  for (const uint64_t number : put_groups_.take_late(now)) hand_over(put_groups_, number);
  hedge_late_gets(now);
  const auto wake_of = [this](uint64_t number) {
    Operation* const operation = find(number);
    return operation == nullptr ? nullptr : &operation->wake;
  };
  while (const uint64_t number = wakes_.take_due(now, wake_of)) {
    Operation& operation = *find(number);
    CoordinatorActions actions;
    std::visit([&](auto& machine) { machine->on_tick(moment(now), &actions); }, operation.machine);
    perform(number, operation, actions, now);
  }
}

void CoordinatorService::end_of_turn(Instant now) {
  answering_ = 0;
  admission_.end_of_input(now);
  do {
    serve_transactions();
    start_waiting();
  } while (transactions_.has_output());
  outbox_.flush();
  unsent_.end_of_turn(now);
  wakes_.drop_ended([this](uint64_t number) { return !operations_.contains(number); });
  put_groups_.end_of_turn();
  get_groups_.end_of_turn();
  routing_.silence().expect_event_by(next_wake());
}

bool CoordinatorService::owes_answers() const {
  if (cp_.open() > 0 || transactions_.open() > 0 || admission_.waiting() > 0) return true;
  if (put_groups_.unanswered() > 0 || get_groups_.unanswered() > 0) return true;
  return std::any_of(operations_.begin(), operations_.end(), [](const auto& entry) {
    return entry.second.client != PeerId::none && !entry.second.answered;
  });
}

void CoordinatorService::abandon_all() {
  admission_.stop();
  start_waiting();
  const Instant now = environment_.clock.now();
  for (const uint64_t number : put_groups_.all()) hand_over(put_groups_, number);
  for (const uint64_t number : get_groups_.all()) hand_over(get_groups_, number);
  for (const uint64_t number : operation_numbers()) {
    Operation* const operation = find(number);
    if (operation == nullptr) continue;
    CoordinatorActions actions;
    std::visit(
        [&](auto& machine) {
          machine->abandon(Answer::unavailable, "the coordinator is stopping", moment(now),
                           &actions);
        },
        operation->machine);
    perform(number, *operation, actions, now);
  }
  transactions_.abandon_all("the coordinator is stopping", moment(now));
  serve_transactions();
  WatchDeskActions ended;
  watchers_.abandon_all(&ended);
  perform(ended);
  outbox_.flush();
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
                        .set("lasting_us", static_cast<uint64_t>(microseconds_of(sum.lasting))));
  }
  report.set("replicas", std::move(replicas));
  Report avoided = Report::array();
  for (const auto& [member, latency] : routing_.long_avoided(environment_.clock.now()))
    avoided.append(Report::object()
                       .set("member", member)
                       .set("mean_us", static_cast<uint64_t>(microseconds_of(latency))));
  report.set("avoided", std::move(avoided));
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
