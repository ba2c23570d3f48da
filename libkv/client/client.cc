#include "libkv/client/client.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <poll.h>

#include "libkv/base/assert.h"
#include "libkv/base/contains.h"
#include "libkv/base/host_clock.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/protocol/messages/transaction_request.h"
#include "libkv/wire/request_cost.h"
#include "libkv/zmtp/tcp_state.h"

namespace kv {

namespace {
/// Of a request's id: its tries count in these.
constexpr unsigned kTryBits = 8;
constexpr size_t kFramesInFlight = 4;
/// After so long without a turn, a request first checks all connections. No coordinator restarts
/// faster, and a busy client saves the system calls.
constexpr Duration kAbsenceMin = 10ms;
constexpr Duration kCountedLatencyMax = 25ms;
constexpr int kLatenciesInMean = 64;

/// A host name may stand for several members, so it gets a twin (router.h).
std::vector<Endpoint> with_twins(const std::vector<Endpoint>& listed) {
  std::vector<Endpoint> endpoints;
  for (const Endpoint& endpoint : listed) {
    const Result<ParsedEndpoint> parsed = parse_endpoint(endpoint);
    endpoints.insert(endpoints.end(), parsed && has_host_name(*parsed) ? 2 : 1, endpoint);
  }
  return endpoints;
}

AdmissionQueue::Settings window_settings(Clock& clock) {
  return {.first_window = LoadLimit::kModerate / 2,
          .wall_offset = clock.wall().time_since_epoch() - clock.now().time_since_epoch()};
}

/// Returns true if the socket has not taken all that was written to it.
bool has_backlog(const CoordinatorLink& link) {
  return link.is_open() && (link.awaited().value_or(pollfd()).events & POLLOUT) != 0;
}

/// Returns true if some bytes may not have reached the coordinator's host.
bool has_undelivered(const CoordinatorLink& link) {
  const std::optional<pollfd> socket = link.awaited();
  return socket && link.is_open() && link.is_tcp() &&
         (has_backlog(link) || sample_tcp(socket->fd).value_or(TcpSample()).unacknowledged > 0);
}

bool is_watch(const ClientMessage& message) {
  const auto* scan = std::get_if<msg::ClientScan>(&message);
  return scan != nullptr && scan->watch.watcher != 0;
}
}  // namespace

Client::Client(ClientOptions options, Clock& clock, uint64_t seed)
    : options_(std::move(options)),
      clock_(clock),
      random_(seed),
      client_id_(random_.next()),
      router_(with_twins(options_.endpoints), options_.routing, client_id_,
              options_.network != nullptr ? options_.network->clock_name() : host_clock()),
      contacts_(options_.contacts ? options_.contacts
                                  : std::make_shared<ContactList>(options_.endpoints)),
      admission_(window_settings(clock)),
      returned_at_(clock.now()) {
  for (size_t i = 0; i < router_.size(); ++i)
    connections_.push_back({{router_.endpoint(i), clock_, options_.keys, options_.network}});
  // Every command begins there, and would lose its write on a link that drops large packets. The
  // other listed endpoints get small handshakes, in case that link is the client's own.
  if (options_.endpoints.size() > 1) connections_.front().link.pad_handshakes();
}

Client::~Client() = default;

void Client::after_fork(uint64_t seed) {
  random_ = Random(seed);
  client_id_ = random_.next();
  for (size_t i = 0; i < connections_.size(); ++i) {
    connections_[i].link.reset(router_.endpoint(i));
    connections_[i].unanswered = 0;
  }
  router_.reseed(client_id_);
  router_.forget_connections(clock_.now());
}

void Client::start(ClientMessage message, std::function<void(ClientReply)> done) {
  start_in_flow(0, std::move(message), std::move(done));
}

bool Client::has_waiting(std::string_view keyspace, uint64_t flow) const {
  return waiting() > 0 && admission_.has_waiting({hash64(keyspace), 0, flow});
}

size_t Client::held_bytes() const {
  size_t bytes = held_request_bytes();
  for (const Connection& connection : connections_) bytes += connection.link.unsent_bytes();
  return bytes;
}

void Client::start_in_flow(uint64_t flow, ClientMessage message,
                           std::function<void(ClientReply)> done, bool continues_run) {
  excuse_callers_time();
  const Instant now = clock_.now();
  if (is_watch(message)) return launch(std::move(message), std::move(done), std::nullopt, now);
  auto [sender, demand, time] = std::visit(
      [flow](const auto& each) {
        return std::tuple(AdmissionQueue::Sender{window_of(each, hash64(each.keyspace)), 0, flow},
                          demand_of(each), std::min(each.time_left, limits::request_timeout_max));
      },
      message);
  demand.continues_run = continues_run;
  if (const auto ticket = admission_.try_start(sender, demand, now))
    return launch(std::move(message), std::move(done), ticket, now);
  admission_.wait(sender, demand, waiting_.next_number(),
                  now + queue_time_max(time + time_for_size(message)));
  waiting_.add(Waiting{std::move(message), std::move(done), now - excused_time_});
  router_.on_waiting(waiting(), now);
}

uint64_t Client::add_source(std::weak_ptr<RequestSource> source) {
  sources_.push_back(std::move(source));
  return ++last_source_flow_;
}

/// Returns true if any of them has started a request.
bool Client::ask_sources() {
  bool has_started = false;
  std::erase_if(sources_, [&](const std::weak_ptr<RequestSource>& each) {
    const std::shared_ptr<RequestSource> source = each.lock();
    if (source && source->start_more()) has_started = true;
    return !source;
  });
  return has_started;
}

void Client::note_return_to_caller() {
  if (options_.pauses_timeouts_between_turns) returned_at_ = clock_.now();
}

/// Nothing was sent or read while the caller had control, so that time says nothing about the
/// cluster. A request that was gathered before still has its old deadline. The coordinator refuses
/// it as late, and it is sent again.
void Client::excuse_callers_time() {
  // A shorter time is not worth a pass over all requests.
  constexpr Duration kExcusedMin = 10ms;
  if (!options_.pauses_timeouts_between_turns || KV_PLANTED(count_blocked_time)) return;
  const Duration time = clock_.now() - returned_at_;
  if (time < kExcusedMin) return;
  returned_at_ += time;
  excused_time_ += time;
  admission_.postpone(time);
  for (const uint64_t number : requests_.numbers()) {
    Request& request = requests_.at(number);
    if (request.reply) continue;
    if (request.held) request.held->postpone(time);
    ClientActions actions;
    request.machine.postpone(time, &actions);
    const std::optional<size_t> endpoint = request.machine.overdue_retry(returned_at_);
    if (endpoint && !request.held &&
        (has_backlog(connections_[*endpoint].link) ||
         contains(connections_[*endpoint].gathered, number)))
      withdraw_unsent(*endpoint);
    perform(number, std::move(actions));
  }
}

/// A frame may be written in part, so only closing the connection takes it back. The next flush()
/// reads the replies that have arrived, and then does that.
void Client::withdraw_unsent(size_t endpoint) {
  Connection& connection = connections_[endpoint];
  // The answer to a heartbeat would otherwise push the frame out while the replies are read.
  if (const auto socket = connection.link.awaited()) stop_sending(socket->fd);
  connection.link.stop_writing();
  connection.ended_in_absence = true;
}

void Client::Held::postpone(Duration time) {
  auto* put = std::get_if<msg::ClientPut>(&message);
  // The retry of a put that may be stored must not leave later than its own time allows.
  if (put == nullptr || !put->in_doubt) since += time;
  if (put != nullptr && !put->in_doubt && put->fallback_until != Duration::zero())
    put->fallback_until += time;
  if (until != Instant::max()) until += time;
  if (put != nullptr) put->begun_ago += time;
}

void Client::launch_waiting() {
  while (waiting() > 0) {
    const Instant now = clock_.now();
    const std::optional<AdmissionQueue::Turn> turn = admission_.next(now);
    if (!turn) return;
    Waiting next = std::move(waiting_.at(turn->request));
    waiting_.remove(turn->request);
    if (!turn->ticket) {
      const char* const text = "not sent, because this client's earlier requests took too long";
      next.done(refusal_to(next.message, Answer::unavailable,
                           last_failure_.empty() ? text : text + (": " + last_failure_)));
      continue;
    }
    const Duration waited = std::max(now - excused_time_ - next.since, Duration());
    std::visit(
        [waited](auto& each) {
          each.queued += waited;
          each.time_left -= waited;
        },
        next.message);
    launch(std::move(next.message), std::move(next.done), turn->ticket, now);
  }
}

void Client::release(const AdmissionQueue::Ticket& ticket, const ClientReply& reply) {
  admission_.end(ticket, served_bytes(reply), clock_.now());
  last_failure_.clear();
  std::visit(
      [this](const auto& done) {
        if (done.answer == Answer::unavailable) last_failure_ = done.detail;
      },
      reply);
}

void Client::launch(ClientMessage&& message, std::function<void(ClientReply)>&& done,
                    const std::optional<AdmissionQueue::Ticket>& ticket, Instant now) {
  resume(now);
  const uint64_t number = requests_.next_number();
  std::string traced_key;
  if (options_.on_trace) {
    std::visit(
        [](auto& m) {
          if constexpr (requires { m.traced; }) m.traced = 1;
        },
        message);
    if (const auto* put = std::get_if<msg::ClientPut>(&message)) traced_key = put->key.view();
    if (const auto* get = std::get_if<msg::ClientGet>(&message)) traced_key = get->key.view();
  }
  const ClientRequest::Setting setting{&router_, number << kTryBits, &random_};
  Request& request = requests_.add(options_.requests, setting, std::move(message));
  request.done = std::move(done);
  request.begun = now;
  request.ticket = ticket;
  request.is_watch = !ticket;
  watches_ += request.is_watch ? 1 : 0;
  request.bytes = ticket ? ticket->demand.bytes : 0;
  request_bytes_ += request.bytes;
  request.traced_key = std::move(traced_key);
  ClientActions actions;
  request.machine.start(request.begun, &actions);
  starting_ = number;
  perform(number, std::move(actions));
  starting_ = 0;
  send_early(gathered_at_);
}

/// If all requests travelled in one frame, client, coordinator and kv-nodes would work one after
/// the other. Several frames keep them busy at the same time.
void Client::send_early(size_t endpoint) {
  if (connections_[endpoint].gathered.size() <
      std::max(thresholds.client_early_requests, requests_.size() / kFramesInFlight))
    return;
  // Failures are left to flush(), as start() calls nobody back.
  if (connections_[endpoint].link.is_hung_up() || !connections_[endpoint].link.may_write()) return;
  connections_[endpoint].gathered.clear();
  connections_[endpoint].send_by.reset();
  connections_[endpoint].link.write_ahead();
}

void Client::perform(uint64_t number, ClientActions&& actions) {
  Request* const request = requests_.find(number);
  if (request == nullptr || request->reply) return;
  request->wake = actions.wake_at.value_or(Instant::max());
  next_wake_ = std::min(next_wake_, request->wake);
  if (actions.reply && number == starting_) {
    request->reply = std::make_unique<ClientReply>(std::move(*actions.reply));
    next_wake_ = request->wake = clock_.now();
    return;
  }
  if (actions.reply) {
    withdraw_tries_without_deadline(*request, *actions.reply);
    const auto done = std::move(request->done);
    if (request->ticket) release(*request->ticket, *actions.reply);
    if (request->is_watch) {
      --watches_;
    } else {
      const Duration latency = std::clamp(attended_at_ - request->begun, {}, kCountedLatencyMax);
      mean_latency_ += (latency - mean_latency_) / kLatenciesInMean;
    }
    request_bytes_ -= request->bytes;
    requests_.remove(number);
    done(std::move(*actions.reply));
    return;
  }
  if (actions.send) send(number, std::move(*actions.send));
}

/// A fallback deadline may be distant. If TCP delivered
/// such a try long after its retry has succeeded, it could replace later writes. The rounds of a cp
/// key never make a change twice.
void Client::withdraw_tries_without_deadline(const Request& request, const ClientReply& reply) {
  const auto* done = std::get_if<msg::PutDone>(&reply);
  if (done == nullptr || done->answer != Answer::ok || done->from_rounds) return;
  for (const auto& [endpoint, next_number] : request.tries_without_deadline) {
    const Connection& connection = connections_[endpoint];
    // A reply to this request, or to one that was started later, shows that the try has arrived.
    const bool has_arrived =
        endpoint == request.last_endpoint || connection.highest_answered >= next_number;
    if (has_arrived || !request.machine.awaits(endpoint) || !has_undelivered(connection.link))
      continue;
    withdraw_unsent(endpoint);
    next_wake_ = clock_.now();
  }
}

/// A coordinator would refuse a request that was long on its way over a slow link. Once its clock
/// is known, a large write keeps its deadline until the link has proven to be slow.
void Client::adapt_deadline(size_t endpoint, ClientMessage* message) const {
  // Replicas refuse the earlier tries of a retried put for a minute (node/core/put_memory.cc).
  constexpr Duration kSlowTransferMax = 50s;
  const bool knows_clock = router_.knows_clock(endpoint);
  std::visit(
      [&](auto& request) {
        const bool is_slow = connections_[endpoint].link.may_be_slow(
            knows_clock ? 0 : demand_of(request).bytes - kWaitingRequestBytes);
        if (knows_clock && !is_slow) return;
        if constexpr (requires { request.fallback_until; }) {
          request.fallback_until = request.until;
          request.extension = is_slow ? kSlowTransferMax : Duration();
          request.fallback_clock = knows_clock ? request.clock : 0;
        }
        if (is_slow) request.clock = 0;
      },
      *message);
}

void Client::send(uint64_t number, ClientActions::ToCoordinator&& to) {
  CoordinatorLink& link = connections_[to.endpoint].link;
  if (const Status reached = link.reach(); !reached)
    return cannot_connect(number, to.endpoint, reached.error());
  adapt_deadline(to.endpoint, &to.message);
  if (auto* put = std::get_if<msg::ClientPut>(&to.message)) {
    Request& request = requests_.at(number);
    put->follows_extension = request.has_extended_try;
    if (put->extension > Duration::zero()) request.has_extended_try = true;
    request.last_endpoint = to.endpoint;
    if (put->clock == 0 || !router_.knows_clock(to.endpoint))
      request.tries_without_deadline.push_back({to.endpoint, requests_.next_number()});
    // Such a try must not be left in a delayed frame when its request ends.
    if (put->try_number > 0 || !request.tries_without_deadline.empty())
      connections_[to.endpoint].send_by = Instant();
  }
  if (link.is_open() && !link.is_stalled()) return gather(number, to.endpoint, to.message);
  if (!link.is_hopeful() && is_another_hopeful(to.endpoint))
    return cannot_connect(number, to.endpoint, link.silence());
  hold(requests_.at(number), std::move(to));
}

void Client::gather(uint64_t number, size_t endpoint, ClientMessage& message) {
  Connection& connection = connections_[endpoint];
  // The coordinator has seen the handshake end first, so this deadline errs on the early side.
  if (auto* put = std::get_if<msg::ClientPut>(&message);
      put != nullptr && put->fallback_until != Duration::zero() && put->fallback_clock == 0) {
    put->fallback_until = std::max(
        put->fallback_until - connection.link.opened_at().time_since_epoch(), Duration(1us));
  }
  if (connection.link.is_tcp()) {
    if (measure_at_ == Instant::max()) measure_at_ = clock_.now() + LinkMeter::kInterval;
    if (const auto probe = router_.clock_probe(endpoint, attended_at_)) {
      connection.link.gather(*probe);
      ++connection.unanswered;
    }
  }
  connection.gathered.push_back(number);
  ++connection.unanswered;
  gathered_at_ = endpoint;
  std::visit([&](const auto& m) { connection.link.gather(m); }, message);
}

void Client::hold(Request& request, ClientActions::ToCoordinator&& to) {
  const Instant now = clock_.now();
  // Where there is nobody else to ask, as long as the request has patience.
  const Instant until = router_.alternatives(to.endpoint).empty()
                            ? Instant::max()
                            : now + connections_[to.endpoint].link.patience();
  request.held = std::make_unique<Held>(Held{to.endpoint, std::move(to.message), now, until});
  next_wake_ = std::min(next_wake_, until);
}

void Client::cannot_connect(uint64_t number, size_t endpoint, const Error& why) {
  Request& request = requests_.at(number);
  request.held.reset();
  ClientActions actions;
  request.machine.on_connect_failed(endpoint, why, clock_.now(), &actions);
  perform(number, std::move(actions));
}

std::vector<uint64_t> Client::held_at(size_t endpoint) const {
  std::vector<uint64_t> numbers = requests_.numbers();
  std::erase_if(numbers, [&](uint64_t number) {
    const auto& held = requests_.at(number).held;
    return !held || held->endpoint != endpoint;
  });
  return numbers;
}

bool Client::is_another_hopeful(size_t endpoint) const {
  for (size_t i = 0; i < connections_.size(); ++i)
    if (i != endpoint && router_.may_use(i) && connections_[i].link.is_hopeful()) return true;
  return false;
}

void Client::connect(size_t endpoint) {
  const Result<bool> has_opened = connections_[endpoint].link.advance();
  if (has_opened && *has_opened) opened(endpoint);
  if (has_opened) return;
  if (connections_[endpoint].ended_in_absence) return broken(endpoint);
  router_.on_disconnected(endpoint, clock_.now());
  for (const uint64_t number : held_at(endpoint))
    cannot_connect(number, endpoint, has_opened.error());
}

void Client::opened(size_t endpoint) {
  const Instant now = clock_.now();
  const CoordinatorLink& link = connections_[endpoint].link;
  router_.on_connected(endpoint, options_.routing.enabled && link.is_local(), now);
  if (!link.chosen_address().empty()) {
    if (const std::optional<size_t> twin = router_.enable_twin(endpoint))
      connections_[*twin].link.avoid(link.chosen_address());
  }
  for (const uint64_t number : held_at(endpoint)) {
    Request& request = requests_.at(number);
    const bool is_in_time = std::visit(
        [&](auto& message) {
          message.time_left -= now - request.held->since;
          return message.time_left > Duration::zero();
        },
        request.held->message);
    if (!is_in_time) {
      // The coordinator has just answered, so this does not count against it.
      request.machine.note_old_connection(endpoint);
      cannot_connect(number, endpoint, link.silence());
      continue;
    }
    gather(number, endpoint, request.held->message);
    connections_[endpoint].send_by = Instant();
    request.held.reset();
  }
}

void Client::broken(size_t endpoint) {
  if (std::exchange(connections_[endpoint].ended_in_absence, false)) {
    connections_[endpoint].link.reset(router_.endpoint(endpoint));
    router_.on_found_closed(endpoint, clock_.now());
    for (const uint64_t number : requests_.numbers())
      requests_.at(number).machine.note_old_connection(endpoint);
  } else {
    router_.on_disconnected(endpoint, clock_.now());
  }
  connections_[endpoint].unanswered = 0;
  if (KV_PLANTED(trust_old_connections)) connections_[endpoint].gathered.clear();
  // Requests that the callbacks start from here on are not affected.
  const std::vector<uint64_t> numbers = requests_.numbers();
  fail_unsent(endpoint);
  for (const uint64_t number : numbers) {
    Request* const request = requests_.find(number);
    if (request == nullptr) continue;
    ClientActions actions;
    actions.wake_at = request->wake;
    request->machine.on_disconnected(endpoint, clock_.now(), &actions);
    perform(number, std::move(actions));
  }
}

/// The requests that are gathered or held for a connection were certainly not received.
void Client::fail_unsent(size_t endpoint) {
  std::vector<uint64_t> numbers = std::exchange(connections_[endpoint].gathered, {});
  for (const uint64_t number : held_at(endpoint)) numbers.push_back(number);
  for (const uint64_t number : numbers) {
    const Request* const request = requests_.find(number);
    if (request != nullptr && (!request->held || request->held->endpoint == endpoint))
      cannot_connect(number, endpoint, {ErrorKind::unavailable, "connection closed"});
  }
}

/// At a saturated coordinator, further requests would only wait, and each small frame would cause
/// small frames to the replicas. So a busy client waits for others, for a part of its usual
/// latency.
bool Client::delays_frame(size_t endpoint) {
  Connection& connection = connections_[endpoint];
  const CoordinatorLink& link = connection.link;
  // A caller that may block between turns would delay the frame for all that time.
  if (connection.gathered.empty() || options_.pauses_timeouts_between_turns) return false;
  if (requests_.size() - watches_ < thresholds.client_batch_requests) return false;
  const Instant now = clock_.now();
  if (!connection.send_by) connection.send_by = now + mean_latency_ * 2 / 5;
  if (now >= *connection.send_by || !router_.is_saturated(endpoint, now) ||
      connection.ended_in_absence || link.is_slow() || has_backlog(link) ||
      link.unsent_bytes() > thresholds.frame_bytes / 16)
    return false;
  flush_at_ = std::min(flush_at_, *connection.send_by);
  return true;
}

void Client::flush_connections(bool may_delay) {
  flush_at_ = Instant::max();
  for (size_t i = 0; i < connections_.size(); ++i) {
    const bool is_idle = connections_[i].unanswered == 0 && !connections_[i].ended_in_absence &&
                         connections_[i].link.may_write();
    if (is_idle || (may_delay && delays_frame(i))) continue;
    connections_[i].send_by.reset();
    // A write that fails would close the connection, with replies that have not been read.
    const bool may_have_ended =
        !connections_[i].gathered.empty() || connections_[i].ended_in_absence;
    if (may_have_ended && connections_[i].link.is_hung_up()) {
      hung_up(i);
      // Its requests may have gone to a connection that was flushed already.
      next_wake_ = clock_.now();
      continue;
    }
    if (!connections_[i].link.may_write()) {
      receive_from(i);
      next_wake_ = clock_.now();
    }
    if (connections_[i].link.may_write()) connections_[i].gathered.clear();
    if (!connections_[i].link.flush()) broken(i);
  }
}

/// Earlier requests may have replies that nobody has read yet. The gathered ones fail only when the
/// end of the connection has been read, so that the router knows of it when it chooses their next
/// coordinator. That may take another turn.
void Client::hung_up(size_t endpoint) {
  if (KV_PLANTED(trust_old_connections)) fail_unsent(endpoint);
  close_ended_connections(clock_.now());
  receive_from(endpoint);
}

void Client::resume(Instant now) {
  if (KV_PLANTED(trust_old_connections)) return;
  const Duration absence = now - attended_at_;
  if (absence < kAbsenceMin && !has_ended_connection_) return;
  close_ended_connections(now);
  if (absence < kAbsenceMin) return;
  attended_at_ = now;
  for (Connection& connection : connections_) {
    connection.link.excuse_absence(absence);
    // Over TCP, the end does not show before the replies that are backed up have been read.
    const bool may_hide_end = absence >= options_.routing.silence && connection.unanswered > 0;
    if (connection.link.is_open() &&
        (may_hide_end || (has_ended_connection_ && connection.link.has_ended())))
      connection.ended_in_absence = true;
    // A coordinator closes a connection whose handshake makes no progress.
    if (connection.link.is_connecting() && absence >= options_.routing.silence)
      connection.ended_in_absence = true;
  }
  // A busy caller has many short absences, and they must not keep it waiting for a dead home.
  if (absence < options_.routing.silence) return;
  router_.on_resumed(now);
  // The tries of requests that have ended elsewhere could replace newer values by now.
  for (size_t i = 0; i < connections_.size(); ++i)
    if (has_backlog(connections_[i].link) && !is_awaited(i)) withdraw_unsent(i);
}

/// Calls nobody back, because it leaves the connections alone for which a request waits.
void Client::close_ended_connections(Instant now) {
  if (KV_PLANTED(trust_old_connections)) return;
  has_ended_connection_ = false;
  for (size_t endpoint = 0; endpoint < connections_.size(); ++endpoint) {
    Connection& connection = connections_[endpoint];
    if (!connection.link.has_ended()) continue;
    if (is_awaited(endpoint)) {
      has_ended_connection_ = true;
      continue;
    }
    connection.link.reset(router_.endpoint(endpoint));
    connection.gathered.clear();
    connection.unanswered = 0;
    connection.ended_in_absence = false;
    router_.on_found_closed(endpoint, now);
  }
}

bool Client::is_awaited(size_t endpoint) const {
  return std::ranges::any_of(requests_.numbers(), [&](uint64_t number) {
    return requests_.at(number).machine.awaits(endpoint);
  });
}

/// A poll costs time for each descriptor. With routing, the end of an idle connection is noticed
/// before the next write.
void Client::add_awaited(std::vector<pollfd>* awaited) const {
  for (size_t i = 0; i < connections_.size(); ++i) {
    const Connection& connection = connections_[i];
    if (connection.unanswered == 0 && connection.link.is_open() &&
        (!router_.is_listed(i) || router_.is_routing()))
      continue;
    if (const auto descriptor = connection.link.awaited()) awaited->push_back(*descriptor);
  }
}

void Client::wait(Duration limit, std::vector<pollfd>* polled) {
  const Instant wake = std::min(clock_.now() + limit, next_wake());
  const timespec timeout = timespec_of(wake - clock_.now());
  ::ppoll(polled->data(), polled->size(), &timeout, nullptr);
}

void Client::turn(Duration limit, int also) {
  excuse_callers_time();
  ask_sources();
  const size_t before = requests_.size();
  resume(clock_.now());
  flush_connections(true);
  std::vector<pollfd> polled = std::exchange(polled_, {});
  polled.clear();
  add_awaited(&polled);
  if (also >= 0) polled.push_back({also, POLLIN, 0});
  wait(requests_.size() == before ? limit : Duration::zero(), &polled);
  turn_after_poll(polled);
  polled_ = std::move(polled);
}

void Client::turn_after_poll(std::span<const pollfd> polled) {
  note_return_to_caller();  // The poll must not be excused if a callback starts a request.
  receive(polled);
  tick();
  do {
    launch_waiting();
  } while (ask_sources());
  flush_connections(true);
  note_return_to_caller();
}

/// Before a timeout runs, all connections are read: this process may have been paused since the
/// poll.
void Client::receive(std::span<const pollfd> polled) {
  attended_at_ = clock_.now();
  const bool reads_all =
      attended_at_ >= std::min({next_wake_, router_.next_wake(), admission_.next_wake()});
  for (size_t i = 0; i < connections_.size(); ++i) {
    const CoordinatorLink& link = connections_[i].link;
    const std::optional<pollfd> awaited = link.awaited();
    if (!awaited) continue;
    const auto entry = std::ranges::find(polled, awaited->fd, &pollfd::fd);
    const bool is_ready = reads_all || (entry != polled.end() && entry->revents != 0);
    if (is_ready || link.is_open() || router_.is_listed(i)) connect(i);
    if (is_ready) receive_from(i);
  }
}

void Client::receive_from(size_t endpoint) {
  // The caller must get the chance to pass large replies on before more of them are read.
  constexpr size_t kFullFramesMax = 16;
  for (size_t bytes = 0; connections_[endpoint].link.is_open();) {
    if (bytes >= kFullFramesMax * thresholds.frame_bytes) {
      next_wake_ = clock_.now();
      return;
    }
    Result<std::optional<Frame>> frame = connections_[endpoint].link.try_receive();
    if (!frame) return broken(endpoint);
    if (!*frame) {
      if (connections_[endpoint].unanswered == 0) connections_[endpoint].ended_in_absence = false;
      return;
    }
    bytes += (*frame)->size();
    take(**frame, endpoint);
    // The member may have been removed, while its name has the addresses of others.
    CoordinatorLink& link = connections_[endpoint].link;
    if (std::exchange(connections_[endpoint].lacks_map, false) && link.is_open() &&
        !link.chosen_address().empty()) {
      link.avoid(link.chosen_address());
      close_if_idle(endpoint);
    }
  }
}

template <typename Tell>
void Client::tell(msg::RequestId id, Tell&& tell) {
  const uint64_t number = id >> kTryBits;
  Request* const request = requests_.find(number);
  if (request == nullptr) return;
  ClientActions actions;
  actions.wake_at = request->wake;
  tell(request->machine, clock_.now(), &actions);
  perform(number, std::move(actions));
}

/// Takes the replies of one frame.
struct Client::Receiver {
  Client& client;
  size_t endpoint;
  void on(msg::PutDone&& done) { take(done); }
  void on(msg::GetDone&& done) { take(done); }
  void on(msg::ScanDone&& done) { take(done); }
  template <typename Done>
  void take(Done& done) {
    count_answer();
    Connection& connection = client.connections_[endpoint];
    const msg::RequestId id = done.id;
    connection.lacks_map = done.answer == Answer::no_map;
    connection.highest_answered = std::max(connection.highest_answered, id >> kTryBits);
    client.on_reply(id, std::move(done));
  }
  void on(msg::Routes&& routes) {
    count_answer();
    client.router_.on_routes(endpoint, std::move(routes), client.clock_.now());
  }
  void count_answer() {
    size_t& unanswered = client.connections_[endpoint].unanswered;
    if (unanswered > 0) --unanswered;
  }
  void on(msg::Traced&& traced) {
    const Request* const request = client.requests_.find(traced.id >> kTryBits);
    if (request == nullptr || !client.options_.on_trace) return;
    client.options_.on_trace({request->traced_key, client.router_.endpoint(endpoint),
                              client.clock_.now() - request->begun, std::move(traced)});
    client.excuse_callers_time();
    client.resume(client.clock_.now());
  }
  void on(msg::Underway&& underway) {
    client.tell(underway.id, [&](ClientRequest& machine, Instant now, ClientActions* actions) {
      machine.on_underway(underway, now, actions);
    });
  }
};

void Client::take(const Frame& frame, size_t endpoint) {
  FrameParser parser(frame);
  // A frame that does not parse is as good as lost: the requests' own waits go on.
  if (!parser.status()) return;
  router_.on_heard(endpoint, parser.head().epoch);
  if (!parser.head().cluster.is_none()) cluster_ = parser.head().cluster;
  static_cast<void>(parser.for_each(Receiver{*this, endpoint}));
}

void Client::on_reply(msg::RequestId id, ClientReply&& reply) {
  // The retries for an unavailable key must not keep the other keys out of the window.
  if (std::visit([](const auto& done) { return done.answer; }, reply) == Answer::unavailable) {
    Request* const request = requests_.find(id >> kTryBits);
    if (request != nullptr && request->ticket) {
      release(*request->ticket, reply);
      request->ticket.reset();
    }
  }
  tell(id, [&reply](ClientRequest& machine, Instant now, ClientActions* actions) {
    machine.on_reply(std::move(reply), now, actions);
  });
}

/// Requests do not time out while their connection moves a long frame.
void Client::measure_links(Instant now) {
  measure_at_ = requests_.size() > 0 ? now + LinkMeter::kInterval : Instant::max();
  bool has_postponed = false;
  for (size_t endpoint = 0; endpoint < connections_.size(); ++endpoint) {
    const Instant end = connections_[endpoint].link.measure(now);
    if (end <= now) continue;
    router_.on_heard(endpoint, 0);
    if (connections_[endpoint].link.is_slow() && !std::exchange(has_postponed, true)) {
      excused_time_ += LinkMeter::kInterval;
      admission_.postpone(LinkMeter::kInterval);
    }
    for (const uint64_t number : requests_.numbers()) {
      Request& request = requests_.at(number);
      if (request.held || request.reply) continue;
      ClientActions actions;
      request.machine.on_transfer(endpoint, end, &actions);
      perform(number, std::move(actions));
    }
  }
}

void Client::tick_router(Instant now) {
  RouterActions actions;
  router_.on_tick(now, &actions);
  for (const auto& [endpoint, probe] : actions.probes) {
    if (connections_[endpoint].link.is_stalled()) continue;
    connections_[endpoint].link.gather(probe);
    connections_[endpoint].send_by = Instant();
    ++connections_[endpoint].unanswered;
  }
  for (const size_t endpoint : actions.connect) reach(endpoint);
  for (const size_t endpoint : actions.close) close_if_idle(endpoint);
  contacts_->set_learned(router_.healthy_endpoints());
}

void Client::reach(size_t endpoint) {
  while (connections_.size() <= endpoint)
    connections_.push_back({{"", clock_, options_.keys, options_.network}});
  if (!router_.is_listed(endpoint)) connections_[endpoint].link.pad_handshakes();
  CoordinatorLink& link = connections_[endpoint].link;
  if (!router_.is_listed(endpoint)) link.reset(router_.endpoint(endpoint));
  if (!link.reach()) router_.on_disconnected(endpoint, clock_.now());
}

void Client::close_if_idle(size_t endpoint) {
  if (is_awaited(endpoint)) return;
  connections_[endpoint].link.reset(router_.endpoint(endpoint));
  broken(endpoint);
}

void Client::tick() {
  const Instant now = clock_.now();
  if (now >= measure_at_) measure_links(now);
  if (now >= router_.next_wake()) tick_router(now);
  if (now < next_wake_) return;
  next_wake_ = Instant::max();
  std::vector<uint64_t> due;
  for (const uint64_t number : requests_.numbers()) {
    const Request& request = requests_.at(number);
    const Instant wake = request.held ? std::min(request.wake, request.held->until) : request.wake;
    if (wake <= now) {
      due.push_back(number);
    } else {
      next_wake_ = std::min(next_wake_, wake);
    }
  }
  for (const uint64_t number : due)
    if (requests_.find(number) != nullptr) tick(number, now);
}

void Client::tick(uint64_t number, Instant now) {
  Request& request = requests_.at(number);
  // Held until now, it was certainly not received.
  if (request.held) {
    const size_t endpoint = request.held->endpoint;
    return cannot_connect(number, endpoint, connections_[endpoint].link.silence());
  }
  ClientActions actions;
  if (request.reply) {
    actions.reply = std::move(*std::exchange(request.reply, nullptr));
  } else {
    request.machine.on_tick(now, &actions);
  }
  perform(number, std::move(actions));
}

template <typename Reply, typename Asked>
Reply Client::run(Asked request) {
  std::optional<Reply> reply;
  start(std::move(request), [&](ClientReply got) { reply = std::get<Reply>(std::move(got)); });
  while (!reply) turn(1s);
  return std::move(*reply);
}

msg::PutDone Client::put(msg::ClientPut request) {
  return run<msg::PutDone>(std::move(request));
}
msg::PutDone Client::transact(msg::ClientTxn request) {
  request.put = next_put_id();
  return run<msg::PutDone>(std::move(request));
}

msg::GetDone Client::get(msg::ClientGet request) {
  return run<msg::GetDone>(std::move(request));
}

/// The answer to one question.
class Client::Told {
 public:
  explicit Told(msg::RequestId id) : id_(id) {}
  void on(msg::Told&& told) {
    if (told.id == id_) told_ = std::move(told);
  }
  std::optional<msg::Told>& told() { return told_; }

 private:
  msg::RequestId id_;
  std::optional<msg::Told> told_;
};

Result<msg::Told> Client::ask(const Endpoint& endpoint, const std::string& verb, Report arguments,
                              Duration timeout) {
  if (AdminNetwork* network = admin_network())
    return std::move(network->ask({{endpoint, verb, std::move(arguments)}}, timeout).front());
  const Instant deadline = clock_.now() + timeout;
  KV_ASSIGN(const auto link,
            ZmtpConnection::connect(endpoint, clock_, deadline, {.curve = options_.keys}));
  msg::Ask ask{random_.next(), timeout, verb, std::move(arguments)};
  FrameBuilder builder;
  builder.add(ask);
  KV_TRY(link->send(builder.take({}).view(), deadline));
  Told receiver(ask.id);
  while (!receiver.told()) {
    KV_ASSIGN(const Frame frame, link->receive(deadline));
    FrameParser parser(frame);
    KV_TRY(parser.for_each(receiver));
  }
  return std::move(*receiver.told());
}

void Client::sleep(Duration time) const {
  if (AdminNetwork* network = admin_network()) return network->sleep(time);
  ::poll(nullptr, 0, static_cast<int>(time / 1ms));
}

}  // namespace kv
