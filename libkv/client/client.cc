#include "libkv/client/client.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <poll.h>

#include "libkv/base/assert.h"
#include "libkv/base/host_clock.h"
#include "libkv/protocol/messages/transaction_request.h"

namespace kv {

namespace {
/// Of a request's id: its tries count in these.
constexpr unsigned kTryBits = 8;
/// Fewer requests are not worth a frame and a wake of their own.
constexpr size_t kEarlyRequestsMin = 32;
constexpr size_t kFramesInFlight = 4;
}  // namespace

Client::Client(ClientOptions options, Clock& clock, uint64_t seed)
    : options_(std::move(options)),
      clock_(clock),
      random_(seed),
      client_id_(random_.next()),
      host_clock_(host_clock()) {
  KV_ASSERT(!options_.endpoints.empty());
  links_.reserve(options_.endpoints.size());
  gathered_.resize(options_.endpoints.size());
  for (const Endpoint& endpoint : options_.endpoints)
    links_.emplace_back(endpoint, clock_, options_.keys);
}

Client::~Client() = default;

void Client::start(ClientMessage message, std::function<void(ClientReply)> done) {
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
  ClientRequest::Setting setting{options_.endpoints, preferred_, number << kTryBits, &random_,
                                 host_clock_};
  Request& request = requests_.add(options_.requests, setting, std::move(message));
  request.done = std::move(done);
  request.begun = clock_.now();
  request.traced_key = std::move(traced_key);
  ClientActions actions;
  request.machine.start(request.begun, &actions);
  starting_ = number;
  perform(number, std::move(actions));
  starting_ = 0;
  send_early(preferred_);
}

/// If all requests travelled in one frame, client, coordinator and kv-nodes would work one after
/// the other. Several frames keep them busy at the same time.
void Client::send_early(size_t endpoint) {
  if (gathered_[endpoint].size() < std::max(kEarlyRequestsMin, requests_.size() / kFramesInFlight))
    return;
  // Failures are left to flush(), as start() calls nobody back.
  if (links_[endpoint].is_hung_up()) return;
  gathered_[endpoint].clear();
  links_[endpoint].write_ahead();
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
    const auto done = std::move(request->done);
    requests_.remove(number);
    done(std::move(*actions.reply));
    return;
  }
  if (actions.send) send(number, std::move(*actions.send));
}

void Client::send(uint64_t number, ClientActions::ToCoordinator&& to) {
  CoordinatorLink& link = links_[to.endpoint];
  if (const Status reached = link.reach(); !reached)
    return cannot_connect(number, to.endpoint, reached.error());
  // Containers share a clock, and a coordinator would refuse a put that was long on its way.
  if (auto* put = std::get_if<msg::ClientPut>(&to.message);
      put && link.may_be_slow(put->value.size()))
    put->clock = 0;
  if (auto* txn = std::get_if<msg::ClientTxn>(&to.message);
      txn && link.may_be_slow(transaction_bytes(*txn)))
    txn->clock = 0;
  if (link.is_open() && !link.is_stalled()) return gather(number, to.endpoint, to.message);
  if (!link.is_hopeful() && is_another_hopeful(to.endpoint))
    return cannot_connect(number, to.endpoint, link.silence());
  hold(requests_.at(number), std::move(to));
}

void Client::gather(uint64_t number, size_t endpoint, const ClientMessage& message) {
  gathered_[endpoint].push_back(number);
  if (measure_at_ == Instant::max() && links_[endpoint].is_tcp())
    measure_at_ = clock_.now() + LinkMeter::kInterval;
  std::visit([&](const auto& m) { links_[endpoint].gather(m); }, message);
}

void Client::hold(Request& request, ClientActions::ToCoordinator&& to) {
  const Instant now = clock_.now();
  // Where there is nobody else to ask, as long as the request has patience.
  const Instant until = links_.size() > 1 ? now + CoordinatorLink::kSilence : Instant::max();
  request.held = std::make_unique<Held>(Held{to.endpoint, std::move(to.message), now, until});
  next_wake_ = std::min(next_wake_, until);
}

void Client::cannot_connect(uint64_t number, size_t endpoint, const Error& why) {
  Request& request = requests_.at(number);
  request.held.reset();
  prefer_another(endpoint);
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
  for (size_t i = 0; i < links_.size(); ++i)
    if (i != endpoint && links_[i].is_hopeful()) return true;
  return false;
}

void Client::prefer_another(size_t endpoint) {
  if (preferred_ != endpoint) return;
  for (size_t i = 1; i < links_.size(); ++i) {
    const size_t next = (endpoint + i) % links_.size();
    if (!links_[next].is_hopeful()) continue;
    preferred_ = next;
    return;
  }
}

void Client::connect(size_t endpoint) {
  const Result<bool> has_opened = links_[endpoint].advance();
  if (has_opened && *has_opened) opened(endpoint);
  if (has_opened) return;
  for (const uint64_t number : held_at(endpoint))
    cannot_connect(number, endpoint, has_opened.error());
}

void Client::opened(size_t endpoint) {
  if (!links_[preferred_].is_open()) preferred_ = endpoint;
  const Instant now = clock_.now();
  for (const uint64_t number : held_at(endpoint)) {
    Request& request = requests_.at(number);
    const bool is_in_time = std::visit(
        [&](auto& message) {
          message.time_left -= now - request.held->since;
          return message.time_left > Duration::zero();
        },
        request.held->message);
    if (!is_in_time) continue;
    gather(number, endpoint, request.held->message);
    request.held.reset();
  }
}

void Client::broken(size_t endpoint) {
  prefer_another(endpoint);
  for (const uint64_t number : held_at(endpoint))
    if (requests_.find(number) != nullptr)
      cannot_connect(number, endpoint, {ErrorKind::unavailable, "connection closed"});
  for (const uint64_t number : requests_.numbers()) {
    Request* const request = requests_.find(number);
    if (request == nullptr) continue;
    ClientActions actions;
    actions.wake_at = request->wake;
    request->machine.on_disconnected(endpoint, clock_.now(), &actions);
    perform(number, std::move(actions));
  }
}

void Client::flush() {
  for (size_t i = 0; i < links_.size(); ++i) {
    if (!gathered_[i].empty() && links_[i].is_hung_up()) {
      hung_up(i);
      continue;
    }
    gathered_[i].clear();
    if (!links_[i].flush()) broken(i);
  }
}

/// Requests that were to be written next were certainly not received. Earlier ones may have answers
/// that nobody has read yet.
void Client::hung_up(size_t endpoint) {
  for (const uint64_t number : std::exchange(gathered_[endpoint], {}))
    if (requests_.find(number) != nullptr)
      cannot_connect(number, endpoint, {ErrorKind::unavailable, "connection closed"});
  receive_from(endpoint);
}

void Client::add_awaited(std::vector<pollfd>* awaited) const {
  for (const CoordinatorLink& link : links_)
    if (const auto descriptor = link.awaited()) awaited->push_back(*descriptor);
}

void Client::wait(Duration limit, int also) {
  const Instant wake = std::min(clock_.now() + limit, next_wake());
  std::vector<pollfd> waited;
  add_awaited(&waited);
  if (also >= 0) waited.push_back({also, POLLIN, 0});
  const auto is_ready = [&waited] { return ::poll(waited.data(), waited.size(), 0) > 0; };
  if (requests_.size() == 1 && busy_poll_.await(clock_, wake - clock_.now(), is_ready)) return;
  const timespec timeout = timespec_of(wake - clock_.now());
  ::ppoll(waited.data(), waited.size(), &timeout, nullptr);
}

void Client::turn(Duration limit, int also) {
  flush();
  // What has come already is taken before anything is waited for.
  const size_t before = requests_.size();
  receive();
  if (requests_.size() == before && limit > Duration::zero()) {
    flush();
    wait(limit, also);
    receive();
  }
  tick();
  flush();
}

void Client::receive() {
  for (size_t i = 0; i < links_.size(); ++i) {
    connect(i);
    receive_from(i);
  }
}

void Client::receive_from(size_t endpoint) {
  // The caller must get the chance to pass large replies on before more of them are read.
  constexpr size_t kTurnBytesMax = 4u << 20;
  for (size_t bytes = 0; links_[endpoint].is_open();) {
    if (bytes >= kTurnBytesMax) {
      next_wake_ = clock_.now();
      return;
    }
    Result<std::optional<Frame>> frame = links_[endpoint].try_receive();
    if (!frame) return broken(endpoint);
    if (!*frame) return;
    preferred_ = endpoint;
    bytes += (*frame)->size();
    take(**frame, endpoint);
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
    if (done.answer == Answer::busy) client.prefer_another(endpoint);
    const msg::RequestId id = done.id;
    client.on_reply(id, std::move(done));
  }
  void on(msg::Traced&& traced) {
    const Request* const request = client.requests_.find(traced.id >> kTryBits);
    if (request != nullptr && client.options_.on_trace)
      client.options_.on_trace({request->traced_key, client.options_.endpoints[endpoint],
                                client.clock_.now() - request->begun, std::move(traced)});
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
  if (parser.status()) static_cast<void>(parser.for_each(Receiver{*this, endpoint}));
}

void Client::on_reply(msg::RequestId id, ClientReply&& reply) {
  tell(id, [&reply](ClientRequest& machine, Instant now, ClientActions* actions) {
    machine.on_reply(std::move(reply), now, actions);
  });
}

/// Requests do not time out while their connection moves a long frame.
void Client::measure_links(Instant now) {
  measure_at_ = requests_.size() > 0 ? now + LinkMeter::kInterval : Instant::max();
  for (size_t endpoint = 0; endpoint < links_.size(); ++endpoint) {
    const Instant end = links_[endpoint].measure(now);
    if (end <= now) continue;
    for (const uint64_t number : requests_.numbers()) {
      Request& request = requests_.at(number);
      if (request.held || request.reply) continue;
      ClientActions actions;
      request.machine.on_transfer(endpoint, end, &actions);
      perform(number, std::move(actions));
    }
  }
}

void Client::tick() {
  const Instant now = clock_.now();
  if (now >= measure_at_) measure_links(now);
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
    return cannot_connect(number, endpoint, links_[endpoint].silence());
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
