#include "libkv/client/client.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <poll.h>

#include "libkv/base/assert.h"
#include "libkv/base/host_clock.h"
#include "libkv/protocol/messages/transaction_request.h"
#include "libkv/wire/request_cost.h"

namespace kv {

namespace {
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
  // The get that follows *too_large* will be as large as it says, so the window must expect that.
  const auto* got = std::get_if<msg::GetDone>(&reply);
  const bool is_too_large = got != nullptr && got->answer == Answer::too_large;
  admission_.end(ticket, is_too_large ? got->needed_bytes : served_bytes(reply), clock_.now());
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
    if (has_arrived || !request.machine.awaits(endpoint) || !connection.link.has_undelivered())
      continue;
    withdraw_unsent(endpoint);
    next_wake_ = clock_.now();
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
  void on(msg::FrameNumber&& last_read) { client.on_closing(endpoint, last_read.number); }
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

}  // namespace kv
