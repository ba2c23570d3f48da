#include "libkv/net/zmq_dealer.h"

#include <algorithm>
#include <cerrno>
#include <utility>

namespace kv {

namespace {

constexpr int kFailedHandshake = ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL |
                                 ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL |
                                 ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;
constexpr int kDealerEvents = ZMQ_EVENT_CONNECTED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED |
                              ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CONNECT_RETRIED | kFailedHandshake;
constexpr Duration kRedialPause = 100ms;
constexpr Duration kResetRemembered = 5s;

/// libzmq reads a key of 32 bytes as binary, and one of 40 as text.
void use_key(zmq::socket_t& socket, const KeyPair& key) {
  socket.set(zmq::sockopt::curve_serverkey, key.public_key);
  socket.set(zmq::sockopt::curve_publickey, key.public_key);
  socket.set(zmq::sockopt::curve_secretkey, key.secret_key);
}

}  // namespace

ZmqDealer::ZmqDealer(ZmqSockets& sockets, const NetOptions& options, Endpoint endpoint,
                     ParsedEndpoint parsed, uint64_t token, uint64_t monitor_token)
    : sockets_(sockets),
      options_(options),
      endpoint_(std::move(endpoint)),
      parsed_(std::move(parsed)),
      token_(token),
      monitor_token_(monitor_token),
      unsent_(std::make_shared<std::atomic<size_t>>(0)) {
  if (has_host_name(parsed_)) return;
  set_addresses({parsed_.host == "localhost" ? "127.0.0.1" : parsed_.host});
}

void ZmqDealer::close(std::chrono::milliseconds linger) {
  sockets_.close(std::exchange(socket_, nullptr), linger);
  sockets_.close(std::exchange(monitor_, nullptr));
  connection_ = -1;
}

size_t ZmqDealer::keys() const {
  const bool encrypts = parsed_.scheme == ParsedEndpoint::Scheme::tcp && !options_.keys.is_none();
  return encrypts ? 1 + options_.other_keys.size() : 0;
}

/// Returns false if there is no socket to be had.
bool ZmqDealer::dial() {
  close();
  was_established_ = failed_handshake_ = false;
  redial_at_ = Instant::max();
  socket_ = sockets_.open(zmq::socket_type::dealer, token_).value_or(nullptr);
  if (socket_)
    monitor_ = sockets_.open_monitor(*socket_, kDealerEvents, monitor_token_).value_or(nullptr);
  if (monitor_) {
    zmq::socket_t& socket = socket_->socket;
    if (keys() > 0) use_key(socket, key_ == 0 ? options_.keys : options_.other_keys[key_ - 1]);
    const std::string& address = addresses_[address_];
    const bool is_tcp = parsed_.scheme == ParsedEndpoint::Scheme::tcp;
    socket.set(zmq::sockopt::ipv6, address.find(':') != std::string::npos);
    try {
      socket.connect(is_tcp ? tcp_endpoint(address, parsed_.port) : endpoint_);
      return true;
    } catch (const zmq::error_t&) {
      // The caller tries again.
    }
  }
  close();
  is_away_ = true;
  return false;
}

void ZmqDealer::set_addresses(std::vector<std::string> addresses) {
  const auto kept =
      addresses_.empty() ? addresses.end() : std::ranges::find(addresses, addresses_[address_]);
  const bool is_kept = kept != addresses.end();
  address_ = is_kept ? static_cast<size_t>(kept - addresses.begin()) : 0;
  addresses_ = std::move(addresses);
  if (!is_kept && !dial()) redial_at_ = Instant();
}

void ZmqDealer::take_events(Instant now) {
  while (monitor_) {
    const auto event = kv::take_event(monitor_->socket);
    if (!event) return;
    take_event(*event, now);
  }
}

void ZmqDealer::count_refusals(const zmq_event_t& event, Instant now) {
  if (event.event == ZMQ_EVENT_CONNECTED) {
    is_shaking_hands_ = has_connected_ = true;
    connected_at_ = now;
  } else if (event.event == ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
    is_shaking_hands_ = false;
    refused_handshakes_ = 0;
  } else if (event.event == ZMQ_EVENT_CONNECT_RETRIED) {
    if (!std::exchange(has_connected_, false)) refused_handshakes_ = 0;  // Nobody listens.
  } else if (std::exchange(is_shaking_hands_, false)) {
    // A peer at its limit resets the connection. libzmq hides that if its write meets the reset, so
    // the failures soon after one do not count either. Nor does a handshake that times out.
    if (event.event == ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL && event.value == ECONNRESET)
      at_limit_until_ = now + kResetRemembered;
    const bool is_refusal =
        now >= at_limit_until_ && now - connected_at_ < options_.handshake_limit * 3 / 4;
    refused_handshakes_ = is_refusal ? refused_handshakes_ + 1 : 0;
  }
}

void ZmqDealer::take_event(const zmq_event_t& event, Instant now) {
  count_refusals(event, now);
  if (event.event == ZMQ_EVENT_CONNECTED) {
    connection_ = event.value;
    meter_ = {};
    return;
  }
  is_away_ = event.event != ZMQ_EVENT_HANDSHAKE_SUCCEEDED;
  if (!is_away_) {
    was_established_ = true;
    failed_handshake_ = false;
    redial_at_ = Instant::max();
    return;
  }
  connection_ = -1;
  failed_handshake_ = failed_handshake_ || (event.event & kFailedHandshake) != 0;
  redial_at_ = std::min(redial_at_, now + kRedialPause);
  if (event.event != ZMQ_EVENT_CONNECT_RETRIED) return;
  // libzmq tries again by itself. That will do, unless it has failed and there is another way.
  const bool has_other_way = addresses_.size() > 1 || (failed_handshake_ && keys() > 1);
  if (std::exchange(was_established_, false) || !has_other_way) redial_at_ = Instant::max();
}

/// An address that answers is tried with every key before the next address has its turn.
void ZmqDealer::choose_next() {
  if (const size_t count = keys(); failed_handshake_ && count > 1) {
    key_ = (key_ + 1) % count;
    if (key_ != 0) return;
  }
  address_ = (address_ + 1) % addresses_.size();
}

void ZmqDealer::on_tick(Instant now) {
  take_events(now);
  if (now < redial_at_) return;
  choose_next();
  if (!dial()) redial_at_ = now + kRedialPause;
}

}  // namespace kv
