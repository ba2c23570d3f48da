#include "libkv/net/zmq_door.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <string_view>
#include <utility>

#include <sys/socket.h>

#include "libkv/zmtp/tcp_state.h"

namespace kv {

namespace {

constexpr std::string_view kMember = "member";
/// Not in every zmq.h: without it libzmq lets everybody in if nobody answers at the door.
constexpr zmq::sockopt::integral_option<93, int, true> kZapEnforceDomain;
constexpr const char* kQuestionsEndpoint = "inproc://zeromq.zap.01";
/// Each further thousand connections add as much, since a look costs a system call for each.
constexpr Duration kLookInterval = 100ms;

std::string peer_address(int descriptor) {
  sockaddr_storage peer{};
  socklen_t size = sizeof peer;
  auto& address = reinterpret_cast<sockaddr&>(peer);
  return ::getpeername(descriptor, &address, &size) == 0 ? address_text(address) : "";
}

}  // namespace

// --- Connections --------------------------------------------------------------------------------

Status ZmqDoor::guard(PolledSocket& router) {
  constexpr int kEvents = ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_DISCONNECTED;
  KV_ASSIGN(arrivals_, sockets_.open_monitor(router, kEvents, token_));
  KV_ASSIGN(questions_, sockets_.open(zmq::socket_type::rep, token_));
  try {
    questions_->socket.bind(kQuestionsEndpoint);
    router.socket.set(zmq::sockopt::zap_domain, "kv");
    router.socket.set(kZapEnforceDomain, true);
    if (options_.keys.is_none()) return {};
    router.socket.set(zmq::sockopt::curve_server, true);
    router.socket.set(zmq::sockopt::curve_secretkey, options_.keys.secret_key);
  } catch (const zmq::error_t& error) {
    return fail(ErrorKind::io, std::string("libzmq cannot check who connects: ") + error.what());
  }
  return {};
}

void ZmqDoor::close() {
  sockets_.close(std::exchange(arrivals_, nullptr));
  sockets_.close(questions_);
}

void ZmqDoor::serve() {
  take_arrivals();
  if (!questions_ || !questions_->is_open()) return;
  if (accepts_ && !holds_handshakes_) return answer_questions();
  // Its descriptor stays readable until libzmq has been asked for something.
  has_message(questions_->socket);
}

void ZmqDoor::hold_handshakes(bool holds) {
  if (std::exchange(holds_handshakes_, holds) && !holds) sockets_.list(questions_);
}

void ZmqDoor::take_arrivals() {
  if (arrivals_ == nullptr) return;
  // In a flood the events never end, and descriptors must be freed meanwhile.
  constexpr size_t kEventsPerBatch = 32;
  for (size_t count = 1;; ++count) {
    const auto event = take_event(arrivals_->socket);
    if (!event) break;
    if (event->event == ZMQ_EVENT_DISCONNECTED) {
      connections_.close(event->value);
      on_end_(event->value);
    } else if (const std::string address = peer_address(event->value); !address.empty()) {
      connections_.open(event->value, address,
                        Instant(std::chrono::steady_clock::now().time_since_epoch()));
      if (next_look_ == Instant::max()) next_look_ = Instant();
    }
    if (count % kEventsPerBatch == 0) close_dismissed();
  }
  close_dismissed();
}

void ZmqDoor::close_dismissed() {
  for (const int descriptor : connections_.take_dismissed()) {
    // The peer must get a reset. It would take an orderly end for a refusal of its key, or never
    // notice it if it only writes. Linux resets at this connect(2), and others when libzmq closes.
    const linger reset{1, 0};
    ::setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    // libzmq may close the descriptor as soon as one of these calls succeeds.
    const sockaddr nowhere{AF_UNSPEC, {}};
    if (::connect(descriptor, &nowhere, sizeof nowhere) != 0) ::shutdown(descriptor, SHUT_RDWR);
    ++refused_;
  }
}

void ZmqDoor::dismiss(const ConnectionName& name) {
  take_arrivals();  // Its descriptor may be somebody else's by now.
  connections_.dismiss(name);
  close_dismissed();
}

void ZmqDoor::on_tick(Instant now) {
  if (now < next_look_) return;
  take_arrivals();  // A descriptor may be somebody else's by now.
  const auto received = [](int descriptor) {
    return sample_tcp(descriptor).value_or(TcpSample()).received;
  };
  connections_.look(received);
  close_dismissed();
  const auto thousands = static_cast<Duration::rep>(connections_.size() / 1000);
  next_look_ = connections_.size() == 0 ? Instant::max() : now + kLookInterval * (1 + thousands);
}

// --- Keys ---------------------------------------------------------------------------------------

/// Sets `*user` to the name by which an accepted connection is known. The request is version, id,
/// domain, address, identity, mechanism, and of CURVE the client's public key.
KeyVerdict ZmqDoor::verdict_on(const std::vector<std::string>& request, std::string* user) const {
  constexpr size_t kParts = 7, kMechanism = 5, kKey = 6;
  *user = kMember;
  if (options_.keys.is_none()) return KeyVerdict::accepted;
  if (request.size() != kParts || request[kMechanism] != "CURVE") return KeyVerdict::rejected;
  const std::string& key = request[kKey];
  const auto is_it = [&key](const KeyPair& keys) { return key == keys.public_key; };
  if (is_it(options_.keys) || std::ranges::any_of(options_.other_keys, is_it))
    return KeyVerdict::accepted;
  *user = key_text(key);
  return admission_ ? admission_(key) : KeyVerdict::rejected;
}

void ZmqDoor::answer_questions() {
  constexpr size_t kAddress = 3;
  zmq::socket_t& socket = questions_->socket;
  zmq::message_t part;
  while (receive_part(socket, &part)) {
    std::vector<std::string> request{part.to_string()};
    while (part.more() && receive_part(socket, &part)) request.push_back(part.to_string());
    std::string user;
    const KeyVerdict verdict = verdict_on(request, &user);
    const char* status = "200";
    if (verdict != KeyVerdict::accepted) {
      // libzmq sends the client nothing for 300, the code of a temporary failure, so it would wait.
      status = verdict == KeyVerdict::rejected ? "400" : "500";
      user.clear();
    } else {
      take_arrivals();  // It is among them.
      const std::string& address = request[kAddress];
      // The address may end in the name of an interface.
      const uint64_t ticket = connections_.let_in(address.substr(0, address.find('%')));
      const Duration now = std::chrono::steady_clock::now().time_since_epoch();
      user.insert(0, std::to_string(ticket) + "@" + std::to_string(now.count()) + " ");
    }
    const std::string id = request.size() > 1 ? request[1] : "";
    const std::array<std::string, 6> answer = {"1.0", id, status, "", user, ""};
    for (size_t i = 0; i < answer.size(); ++i)
      if (send_part(socket, zmq::message_t(answer[i]), i + 1 < answer.size()) != Sent::done) break;
  }
}

// The user id of a message is `TICKET@TIME NAME`. These functions do not use message_t's get() and
// gets(), which throw where libzmq has no value.
ConnectionName ZmqDoor::connection_of(zmq::message_t& message) {
  const char* const user = zmq_msg_gets(message.handle(), "User-Id");
  return {zmq_msg_get(message.handle(), ZMQ_SRCFD),
          user != nullptr ? std::strtoull(user, nullptr, 10) : 0};
}

Duration ZmqDoor::handshake_time_of(zmq::message_t& message) {
  const char* const user = zmq_msg_gets(message.handle(), "User-Id");
  const char* const at = user != nullptr ? std::strchr(user, '@') : nullptr;
  return Duration(at != nullptr ? std::strtoll(at + 1, nullptr, 10) : 0);
}

std::string ZmqDoor::key_of(zmq::message_t& message) {
  constexpr const char* kNobodysKey = "?";
  const char* const user = zmq_msg_gets(message.handle(), "User-Id");
  if (user == nullptr) return kNobodysKey;
  std::string_view name(user);
  name.remove_prefix(name.find(' ') + 1);
  return name == kMember ? "" : decode_key(name).value_or(kNobodysKey);
}

}  // namespace kv
