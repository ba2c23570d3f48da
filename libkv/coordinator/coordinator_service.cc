#include "libkv/coordinator/coordinator_service.h"

#include <algorithm>
#include <type_traits>
#include <vector>

#include "libkv/coordinator/role_check.h"

namespace kv {

namespace {

RequestAdmission::Settings admission_settings(size_t memory_bytes, Clock& clock) {
  const Duration offset = clock.wall().time_since_epoch() - clock.now().time_since_epoch();
  return {{.cost_max = memory_bytes / 4, .wall_offset = offset}, memory_bytes / 8};
}

/// A client that waits for a transfer is told so this often.
constexpr Duration kUnderwayInterval = 500ms;

/// kv-access waits this long for a coordinator to answer, so a shorter pause hides no change.
constexpr Duration kUnnoticedPauseMax = 500ms;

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
  void on(msg::FrameNumber&& frame) const { service.stop_notices_.on_frame(from, frame.number); }
  void on(msg::Stopping&& notice) const {
    if (notice.is_acknowledgement) return service.stop_notices_.on_acknowledged(notice.sender);
    service.cp_.on_stopping(notice.sender, now);
  }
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
  void on(msg::RegisterTold&& answer) const {
    service.transactions_.note_writes(service.answering_, answer);
    service.route(std::move(answer), now);
  }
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
  void on(msg::MapPull&& pull) const { service.watch_.on_map_pull(pull, from); }
  void on(msg::MapPush&& push) const {
    if (service.watch_.on_map_push(push)) service.on_view(now);
  }
  void on(msg::Hello&& hello) const {
    service.outbox_.add(
        from, service.watch_.identity().introduce(hello.id, 0, service.watch_.view().epoch()));
  }
  void on(msg::HelloDone&& told) const { service.nodes_.on_hello_done(told, now); }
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

  /// Returns an objection if a newer map may have revoked the client's key.
  std::optional<Objection> doubt_about_map() const {
    const CoordinatorService& service = receiver.service;
    if (service.watch_.time_behind(receiver.now) >= service.routing_.patience())
      return Objection{Answer::no_map,
                       "it cannot fetch the newest cluster map, so it cannot check clients' keys: "
                       "see kv-status"};
    if (roles.access() != nullptr && !service.nodes_.is_map_confirmed(receiver.now))
      return Objection{Answer::busy,
                       "it was paused or has just started, and is checking its cluster map"};
    return std::nullopt;
  }

  template <typename Reply, typename Request>
  void take(Request&& request) {
    if (auto doubt = doubt_about_map())
      return receiver.service.refuse<Reply>(receiver.from, request.id, doubt->answer,
                                            std::move(doubt->detail));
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
  void on(msg::FrameNumber&& frame) const { receiver.on(msg::FrameNumber{frame}); }
  void on(msg::Hello&& hello) const { receiver.on(std::move(hello)); }
  void on_malformed(const Malformed& request) const { receiver.on_malformed(request); }
  void on(msg::Ask&& ask) const {
    if (auto doubt = doubt_about_map(); doubt && ask.verb != "status")
      return receiver.service.outbox_.add(
          receiver.from, msg::Told{ask.id, doubt->answer, std::move(doubt->detail), {}});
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
  if (pause >= kUnnoticedPauseMax) nodes_.confirm_map(now);
}

// The turn may have stood still since it began, and neither a put's time nor a kv-node's clock may
// be judged by an earlier moment.
void CoordinatorService::on_frame(PeerId from, Frame frame, Instant) {
  const Instant now = environment_.clock.now();
  begin_event(now);
  answering_ = nodes_.on_frame(from, now);
  admission_.set_held_bytes(operations_bytes());
  const std::string key = transport_.key_of(from);
  const ClientAccess* access = watch_.map() && !key.empty() ? watch_.map()->client(key) : nullptr;
  const Receiver receiver{*this, from, now, TrafficStats::number_of(access)};
  if (admission_.discards_frame(from, now)) {
    size_t requests = FrameParser(frame).messages_left();
    if (requests > 0 && stop_notices_.numbers_its_frames(from)) --requests;
    counters_.busy += requests;
    return traffic_.note_discarded(receiver.client, requests, frame.size(), now);
  }
  if (!key.empty()) {
    static_cast<void>(dispatch(
        frame, watch_.cluster(), environment_.log, &frames_, [](const FrameHead&) { return true; },
        ClientReceiver{receiver, RoleCheck(access)}));
    return;
  }
  const MemberNumber node = answering_;
  const Epoch epoch = dispatch(from, frame, now, watch_.identity(), watch_.cluster(),
                               environment_.log, &frames_, receiver);
  node != 0 ? watch_.want(epoch, from, now) : watch_.want(epoch);
}

void CoordinatorService::take(LinearizableKeys::Next next, Instant now) {
  std::visit(CpStep{*this, now}, next);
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

void CoordinatorService::perform_in_group(uint64_t number, const GroupOrigin& origin, Instant now) {
  CoordinatorActions& actions = group_actions_;
  std::vector<msg::RequestId> not_sent;
  nodes_.send(actions.to_nodes, now, &not_sent);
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

void CoordinatorService::begin(uint64_t number, PeerId client, Machine machine, Instant now) {
  Operation& operation =
      operations_
          .emplace(number,
                   Operation{client, now, std::move(machine), 0, watch_.map()->epoch, 0, false, {}})
          .first->second;
  CoordinatorActions actions = no_actions();
  std::visit(
      [&](auto& started) {
        set_bytes(operation, bytes_of(started->request()));
        if constexpr (requires { started->request().traced; })
          if (started->request().traced) traces_.begin(number, client, started->request().id, now);
        started->start(moment(now), &actions);
      },
      operation.machine);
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

void CoordinatorService::perform(uint64_t number, Operation& operation, CoordinatorActions& actions,
                                 Instant now) {
  std::vector<msg::RequestId> not_sent;
  nodes_.send(actions.to_nodes, now, &not_sent);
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
  if (got != nullptr && (refuses_read<msg::GetDone>(client, got->id) ||
                         refuses_values<msg::GetDone>(client, got->id, got->record.value_bytes())))
    return;
  const auto* page = std::get_if<msg::ScanDone>(&reply);
  if (page != nullptr &&
      refuses_values<msg::ScanDone>(client, page->id, served_bytes(reply).value_or(0)))
    return;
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
          case Answer::too_large:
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

void CoordinatorService::on_view(Instant now) {
  routing_.on_view(watch_.view(), now);
  pin_minters();
  nodes_.on_view(now);
  if (watch_.map()) {
    // A dead coordinator's intents make keys contended. Only an existing connection shows at once
    // that their requests must not be handed to it.
    if (watch_.map()->may_have_intents())
      for (const MemberInfo& member : watch_.map()->members)
        if (member.number != self_.number) watch_.coordinator(member.number);
    // status() looks for unfinished writes to read-only keyspaces only among the machines.
    if (std::ranges::any_of(watch_.map()->keyspaces, &Keyspace::is_read_only))
      for (const uint64_t number : put_groups_.all()) hand_over(put_groups_, number);
  }
  nodes_.ask_clocks(now);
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
                   get_groups_.next_wake(), admin_.next_wake(), nodes_.clocks_due(),
                   cp_.next_wake(), transactions_.next_wake(), watchers_.next_wake(),
                   routing_.next_wake(), admission_.next_wake()});
}

/// A get that leaves its group asks further replicas. If those that it waits for are only busy,
/// that needs the budget.
void CoordinatorService::hedge_late_gets(Instant now) {
  for (const uint64_t number : get_groups_.take_late(now))
    if (!get_groups_.postpone(number, moment(now), hedges_)) hand_over(get_groups_, number);
}

/// A put at another replica could overtake one whose mint is in flight, and then lose to it. So
/// such keys keep their minting replica until they have no mint in flight.
void CoordinatorService::pin_minters() {
  if (std::exchange(minter_changes_, routing_.minter_changes()) == routing_.minter_changes())
    return;
  for (const uint64_t number : put_groups_.all()) hand_over(put_groups_, number);
  for (const uint64_t number : operation_numbers()) {
    if (awaited_minter(number) == 0) continue;
    const auto& put = std::get<std::unique_ptr<PutMachine>>(find(number)->machine)->request();
    pinned_keys_[{put.keyspace, std::string(put.key.view())}] = number;
  }
}

/// Returns 0 unless the operation is an ap put whose mint is in flight.
MemberNumber CoordinatorService::awaited_minter(uint64_t number) {
  const Operation* const operation = find(number);
  if (operation == nullptr) return 0;
  const auto* put = std::get_if<std::unique_ptr<PutMachine>>(&operation->machine);
  return put != nullptr ? (*put)->awaited_minter() : 0;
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
  if (now >= nodes_.clocks_due()) nodes_.ask_clocks(now);
  if (const Transfers* transfers = watch_.measure_nodes(now)) on_transfers(*transfers, now);
  nodes_.probe(now);
  pin_minters();
  std::erase_if(pinned_keys_, [this](const auto& key) { return awaited_minter(key.second) == 0; });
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

void CoordinatorService::take_no_more() {
  takes_no_more_ = true;
  admission_.stop();
  admin_.stop();
  stop_notices_.notify_coordinators(environment_.clock.now() + routing_.patience());
}

bool CoordinatorService::owes_answers() const {
  if (admin_.has_open_changes() || stop_notices_.awaits_coordinators(environment_.clock.now()))
    return true;
  if (cp_.open() > 0 || transactions_.open() > 0 || admission_.waiting() > 0) return true;
  if (put_groups_.unanswered() > 0 || get_groups_.unanswered() > 0) return true;
  return std::any_of(operations_.begin(), operations_.end(), [](const auto& entry) {
    return entry.second.client != PeerId::none && !entry.second.answered;
  });
}

void CoordinatorService::abandon_all() {
  takes_no_more_ = true;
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
  stop_notices_.notify_clients();
  outbox_.flush();
}

}  // namespace kv
