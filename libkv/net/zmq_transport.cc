#include "libkv/net/zmq_transport.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/net/ipc_bind.h"
#include "libkv/net/local_transport.h"

namespace kv {

namespace {

constexpr uint64_t kRouterToken = 0;
constexpr uint64_t kNamesToken = LocalTransport::kLocalBit - 1;  // No peer comes so far.
constexpr uint64_t kDoorToken = kNamesToken - kDoorSocketsMax;
/// This bit beside a peer's number marks the socket that tells of its connection.
constexpr uint64_t kEventsBit = LocalTransport::kLocalBit >> 1;
constexpr int kFailedHandshake = ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL |
                                 ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL |
                                 ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;
/// A peer that has none of the keys is not asked more often.
constexpr Duration kKeyPause = 200ms;
constexpr BytesView kZapDomain = "kv";

void* new_context(const NetOptions& options) {
  void* context = zmq_ctx_new();
  KV_ASSERT(context != nullptr);
  KV_ASSERT(zmq_ctx_set(context, ZMQ_IO_THREADS, 1) == 0);
  KV_ASSERT(zmq_ctx_set(context, ZMQ_MAX_SOCKETS, options.sockets_max) == 0);
  return context;
}

}  // namespace

ZmqTransport::ZmqTransport(Poller& poller, NetOptions options)
    : poller_(poller),
      options_(options),
      context_(new_context(options)),
      door_(context_, options_),
      inbound_(options.inbound_peers_max),
      unsent_(std::make_shared<std::atomic<size_t>>(0)),
      spare_(std::make_shared<ZmqMessage>()) {
  door_.on_end([this](int descriptor) { inbound_.forget_chosen(descriptor); });
}

void ZmqTransport::finish(ZmqSocket& socket) {
  if (!socket.is_open()) return;
  unwatch(socket);
  socket.set(ZMQ_LINGER, options_.linger);
  socket.close();
}

void ZmqTransport::close_door() {
  if (router_) finish(*router_);
}

ZmqTransport::~ZmqTransport() {
  if (names_) poller_.remove(names_->fd());
  close_door();
  for (const auto& socket : door_sockets_) finish(*socket);
  for (auto& [id, peer] : outgoing_) {
    zmq_socket_monitor(peer.socket->raw(), nullptr, 0);
    finish(*peer.events);
    finish(*peer.socket);
  }
  while (zmq_ctx_term(context_) != 0) KV_ASSERT(errno == EINTR);
}

// --- Sockets ------------------------------------------------------------------------------------

void ZmqTransport::set_limits(ZmqSocket& socket) {
  socket.set(ZMQ_MAXMSGSIZE, static_cast<int64_t>(options_.frame_bytes_max));
  socket.set(ZMQ_SNDHWM, options_.queued_frames_max);
  socket.set(ZMQ_RCVHWM, options_.queued_frames_max);
  socket.set(ZMQ_HANDSHAKE_IVL, options_.handshake_limit);
  socket.set(ZMQ_LINGER, 0);
  socket.set(ZMQ_BACKLOG, options_.backlog);
  socket.set(ZMQ_CONNECT_TIMEOUT, options_.connect_limit);
  socket.set(ZMQ_RECONNECT_IVL, options_.reconnect_first);
  socket.set(ZMQ_RECONNECT_IVL_MAX, options_.reconnect_max);
}

/// libzmq copies a socket's options into each endpoint as it is bound or connected, so these may
/// differ between the endpoints of one ROUTER.
void ZmqTransport::set_endpoint_options(ZmqSocket& socket, const ParsedEndpoint& endpoint) {
  const bool is_tcp = endpoint.scheme == ParsedEndpoint::Scheme::tcp;
  using std::chrono::milliseconds;
  socket.set(ZMQ_IPV6, is_tcp && endpoint.is_ipv6() ? 1 : 0);
  // A local peer's end is told by the kernel; only a network swallows it.
  socket.set(ZMQ_HEARTBEAT_IVL, is_tcp ? options_.heartbeat_interval : milliseconds(0));
  socket.set(ZMQ_HEARTBEAT_TIMEOUT, is_tcp ? options_.heartbeat_limit : milliseconds(0));
  socket.set(ZMQ_HEARTBEAT_TTL, is_tcp ? options_.heartbeat_limit : milliseconds(0));
}

bool ZmqTransport::encrypts(const ParsedEndpoint& endpoint) const {
  return endpoint.scheme == ParsedEndpoint::Scheme::tcp && !options_.keys.is_none();
}

NetCounters ZmqTransport::counters() const {
  NetCounters counters = counters_;
  counters.connections_refused = door_.refused();
  return counters;
}

std::string ZmqTransport::key_of(PeerId peer) const {
  const InboundPeers::Peer* known = is_inbound(peer) ? inbound_.known(peer) : nullptr;
  return known != nullptr ? known->key : "";
}

bool ZmqTransport::watch(const std::shared_ptr<ZmqSocket>& socket, uint64_t token) {
  socket->token = token;
  if (!poller_.add(socket->fd(), token)) return false;
  list(socket);  // What came before the poller knew it would not be told again.
  return true;
}

void ZmqTransport::unwatch(ZmqSocket& socket) {
  poller_.remove(socket.fd());
}

Status ZmqTransport::open_router() {
  auto router = std::make_shared<ZmqSocket>(context_, ZMQ_ROUTER);
  if (!router->is_open()) return fail(ErrorKind::io, zmq_strerror(errno));
  set_limits(*router);
  router->set(ZMQ_ROUTER_MANDATORY, 1);
  if (!watch(router, kRouterToken)) return fail(ErrorKind::io, "too many descriptors are watched");
  router_ = std::move(router);
  return watch_door(door_.watch(*router_));
}

Status ZmqTransport::watch_door(Result<std::shared_ptr<ZmqSocket>> socket) {
  if (!socket) return fail(socket.error());
  if (!watch(*socket, kDoorToken + door_sockets_.size())) {
    (*socket)->close();
    return fail(ErrorKind::io, "too many descriptors are watched");
  }
  door_sockets_.push_back(std::move(*socket));
  return {};
}

Status ZmqTransport::bind(const Endpoint& endpoint) {
  KV_ASSIGN(const ParsedEndpoint parsed, parse_endpoint(endpoint));
  if (!router_) KV_TRY(open_router());
  if (encrypts(parsed)) {
    if (!door_.asks_for_keys()) KV_TRY(watch_door(door_.ask_for_keys(*router_)));
    router_->set(ZMQ_CURVE_SERVER, 1);
    router_->set(ZMQ_CURVE_SECRETKEY, options_.keys.secret_key);
    router_->set(ZMQ_ZAP_DOMAIN, kZapDomain);
  }
  set_endpoint_options(*router_, parsed);
  if (parsed.scheme != ParsedEndpoint::Scheme::ipc) {
    // libzmq binds to an address or an interface, and takes a name for the second.
    Endpoint address = endpoint;
    const std::string port = ":" + std::to_string(parsed.port);
    if (parsed.host == "localhost") address = "tcp://127.0.0.1" + port;
    if (has_host_name(parsed)) {
      const std::optional<std::string> host = options_.names.lookup(parsed.host);
      if (!host)
        return fail(ErrorKind::unavailable, endpoint + ": no address is known for the name");
      address = "tcp://" + *host + port;
    }
    if (zmq_bind(router_->raw(), address.c_str()) != 0) {
      // A name may stand for an address outside, from which a router or a cloud leads here.
      const bool is_elsewhere =
          has_host_name(parsed) && (errno == EADDRNOTAVAIL || errno == ENODEV);
      if (!is_elsewhere || zmq_bind(router_->raw(), ("tcp://*" + port).c_str()) != 0)
        return cannot_bind(endpoint, errno);
      is_named_elsewhere_ = true;
    }
  } else {
    KV_TRY(clear_ipc_path(parsed.path));
    const OwnerOnlyFiles owner_only;
    if (zmq_bind(router_->raw(), endpoint.c_str()) != 0) return cannot_bind(endpoint, errno);
  }
  touch(router_);
  return {};
}

PeerId ZmqTransport::connect(const Endpoint& endpoint) {
  if (const auto known = by_endpoint_.find(endpoint); known != by_endpoint_.end())
    return known->second;
  const auto parsed = parse_endpoint(endpoint);
  if (!parsed) return PeerId::none;
  auto socket = std::make_shared<ZmqSocket>(context_, ZMQ_DEALER);
  if (!socket->is_open()) return PeerId::none;
  set_limits(*socket);
  set_endpoint_options(*socket, *parsed);
  const uint64_t number = next_peer_++;
  Outgoing peer{socket, endpoint, std::make_shared<std::atomic<size_t>>(0), *parsed};
  if (encrypts(*parsed)) {
    use_key(*socket, options_.keys);
  }
  if (!watch_connection(peer, number)) return PeerId::none;
  if (has_host_name(*parsed)) {
    if (!names_) {
      names_ = std::make_unique<NameResolver>(options_.names);
      if (!poller_.add(names_->fd(), kNamesToken)) return PeerId::none;
    }
    names_->watch(parsed->host);
  } else {
    if (zmq_connect(socket->raw(), endpoint.c_str()) != 0) return PeerId::none;
    peer.address = endpoint;
  }
  if (!watch(socket, number)) return PeerId::none;
  outgoing_.emplace(number, std::move(peer));
  by_endpoint_.emplace(endpoint, PeerId(number));
  return PeerId(number);
}

const KeyPair& ZmqTransport::key(size_t number) const {
  return number == 0 ? options_.keys : options_.other_keys[number - 1];
}

/// For the connections that it makes from now on, as one who has the same.
void ZmqTransport::use_key(ZmqSocket& socket, const KeyPair& key) {
  socket.set(ZMQ_CURVE_SERVERKEY, key.public_key);
  socket.set(ZMQ_CURVE_PUBLICKEY, key.public_key);
  socket.set(ZMQ_CURVE_SECRETKEY, key.secret_key);
}

bool ZmqTransport::watch_connection(Outgoing& peer, uint64_t number) {
  const std::string place = "inproc://connection-" + std::to_string(number);
  constexpr int kEvents =
      ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CLOSED | kFailedHandshake;
  peer.events = std::make_shared<ZmqSocket>(context_, ZMQ_PAIR);
  if (!peer.events->is_open()) return false;
  peer.events->set(ZMQ_RCVHWM, 0);  // libzmq's own thread would wait for room.
  return zmq_socket_monitor(peer.socket->raw(), place.c_str(), kEvents) == 0 &&
         zmq_connect(peer.events->raw(), place.c_str()) == 0 &&
         watch(peer.events, number | kEventsBit);
}

void ZmqTransport::on_connection(ZmqSocket& events, Instant now) {
  const auto known = outgoing_.find(events.token & ~kEventsBit);
  bool has_failed = false;
  while (const auto event = take_event(events)) {
    has_failed = has_failed || (event->kind & kFailedHandshake) != 0;
    if (known == outgoing_.end()) continue;
    Outgoing& peer = known->second;
    // The end of a connection to an earlier address may be told after the next one's beginning.
    if (event->kind == ZMQ_EVENT_HANDSHAKE_SUCCEEDED)
      peer.is_away = false;
    else if (event->endpoint == peer.address)
      peer.is_away = true;
  }
  if (has_failed && known != outgoing_.end()) try_next_key(known->second, now);
}

void ZmqTransport::try_next_key(Outgoing& peer, Instant now) {
  const bool has_others = !options_.other_keys.empty();
  if (!has_others || peer.address.empty() || now - peer.key_since < kKeyPause) return;
  peer.key = (peer.key + 1) % (options_.other_keys.size() + 1);
  peer.key_since = now;
  use_key(*peer.socket, key(peer.key));
  connect_anew(peer, peer.address);
}

/// Its host has this address now.
void ZmqTransport::connect_to(Outgoing& peer, const std::string& host) {
  ParsedEndpoint at = peer.parsed;
  at.host = host;
  set_endpoint_options(*peer.socket, at);
  const Endpoint address =
      "tcp://" + (at.is_ipv6() ? "[" + host + "]" : host) + ":" + std::to_string(at.port);
  if (peer.address != address) connect_anew(peer, address);
}

/// Frames that wait for the old connection are lost.
void ZmqTransport::connect_anew(Outgoing& peer, Endpoint address) {
  if (!peer.address.empty()) zmq_disconnect(peer.socket->raw(), peer.address.c_str());
  peer.address = std::move(address);
  touch(peer.socket);
  zmq_connect(peer.socket->raw(), peer.address.c_str());
}

void ZmqTransport::take_names() {
  for (const auto& [host, address] : names_->take())
    for (auto& [number, peer] : outgoing_)
      if (peer.parsed.host == host && has_host_name(peer.parsed)) connect_to(peer, address);
}

void ZmqTransport::disconnect(PeerId peer) {
  const auto known = outgoing_.find(static_cast<uint64_t>(peer));
  if (known == outgoing_.end()) return;
  // First it is to stop: libzmq's own thread would wait for somebody to take its events.
  zmq_socket_monitor(known->second.socket->raw(), nullptr, 0);
  unwatch(*known->second.events);
  known->second.events->close();
  unwatch(*known->second.socket);
  known->second.socket->close();
  by_endpoint_.erase(known->second.endpoint);
  outgoing_.erase(known);
}

// --- Sending ------------------------------------------------------------------------------------

bool ZmqTransport::send(PeerId peer, Frame frame) {
  if (frame.size() > options_.frame_bytes_max) {
    // The peer would close the connection, and with it all that is under way there.
    ++counters_.dropped_oversize;
    return false;
  }
  return is_inbound(peer) ? send_back(peer, std::move(frame)) : send_out(peer, std::move(frame));
}

size_t ZmqTransport::unsent_bytes(PeerId peer) const {
  ByteCount unsent;
  if (is_inbound(peer)) {
    if (const InboundPeers::Peer* known = inbound_.known(peer)) unsent = known->unsent;
  } else if (const auto known = outgoing_.find(static_cast<uint64_t>(peer));
             known != outgoing_.end()) {
    unsent = known->second.unsent;
  }
  return unsent ? unsent->load(std::memory_order_relaxed) : 0;
}

bool ZmqTransport::is_away(PeerId peer) const {
  const auto known = outgoing_.find(static_cast<uint64_t>(peer));
  return known != outgoing_.end() && known->second.is_away;
}

bool ZmqTransport::has_room(const ByteCount& peer_unsent, size_t size) const {
  if (size < options_.shared_bytes_min) return true;  // Bounded by the count of frames.
  const size_t peer = peer_unsent->load(std::memory_order_relaxed);
  const size_t all = unsent_->load(std::memory_order_relaxed);
  if (peer == 0) return all + size <= options_.queued_bytes_max + options_.frame_bytes_max;
  return peer + size <= options_.queued_bytes_per_peer_max &&
         all + size <= options_.queued_bytes_max;
}

void ZmqTransport::fill(ZmqMessage& message, Frame frame, const ByteCount& peer_unsent) {
  if (frame.size() < options_.shared_bytes_min)
    copy_into(message, frame.view());
  else
    share_into(message, std::move(frame), peer_unsent, unsent_);
}

bool ZmqTransport::count_sent(ZmqSocket::Outcome outcome, size_t size) {
  switch (outcome) {
    case ZmqSocket::Outcome::done:
      ++counters_.frames_sent;
      counters_.bytes_sent += size;
      return true;
    case ZmqSocket::Outcome::would_block:
      ++counters_.dropped_full;
      return false;
    case ZmqSocket::Outcome::unreachable:
      ++counters_.dropped_gone;
      return false;
  }
  return false;
}

bool ZmqTransport::send_out(PeerId peer, Frame frame) {
  const size_t size = frame.size();
  const auto known = outgoing_.find(static_cast<uint64_t>(peer));
  if (known == outgoing_.end()) return count_sent(ZmqSocket::Outcome::unreachable, size);
  const Outgoing& to = known->second;
  if (!has_room(to.unsent, size)) return count_sent(ZmqSocket::Outcome::would_block, size);
  ZmqMessage message;
  fill(message, std::move(frame), to.unsent);
  touch(to.socket);
  return count_sent(to.socket->send(message, false), size);
}

bool ZmqTransport::send_back(PeerId peer, Frame frame) {
  using Outcome = ZmqSocket::Outcome;
  const size_t size = frame.size();
  InboundPeers::Peer* to = inbound_.find(peer);
  if (to != nullptr && InboundPeers::is_chosen(to->routing_id)) {
    door_.take_arrivals();  // The peer may have gone, and another may have its routing id.
    to = inbound_.find(peer);
  }
  if (to == nullptr || !router_->is_open()) return count_sent(Outcome::unreachable, size);
  if (!to->unsent) to->unsent = std::make_shared<std::atomic<size_t>>(0);
  if (!has_room(to->unsent, size)) return count_sent(Outcome::would_block, size);
  ZmqMessage part;
  copy_into(part, to->routing_id);
  touch(router_);
  const Outcome reached = router_->send(part, true);
  if (reached != Outcome::done) {
    if (reached == Outcome::unreachable) inbound_.forget(peer);
    return count_sent(reached, size);
  }
  // A ROUTER decides at the routing id whether the whole message goes; the rest cannot fail.
  if (!to->envelope.correlation.empty()) {
    copy_into(part, to->envelope.correlation);
    KV_ASSERT(router_->send(part, true) == Outcome::done);
  }
  ZmqMessage delimiter;
  if (to->envelope.delimited) KV_ASSERT(router_->send(delimiter, true) == Outcome::done);
  fill(part, std::move(frame), to->unsent);
  KV_ASSERT(router_->send(part, false) == Outcome::done);
  return count_sent(Outcome::done, size);
}

void ZmqTransport::touch(const std::shared_ptr<ZmqSocket>& socket) {
  if (std::exchange(socket->touched, true)) return;
  touched_.push_back(socket);
}

// --- Receiving ----------------------------------------------------------------------------------

void ZmqTransport::list(const std::shared_ptr<ZmqSocket>& socket) {
  if (!std::exchange(socket->listed, true)) readable_.push_back(socket);
}

void ZmqTransport::mark_readable(uint64_t token) {
  if (token == kRouterToken) {
    if (router_) list(router_);
    return;
  }
  if (token == kNamesToken) return take_names();
  if (token >= kDoorToken) return list(door_sockets_[token - kDoorToken]);
  const auto known = outgoing_.find(token & ~kEventsBit);
  if (known == outgoing_.end()) return;
  list((token & kEventsBit) != 0 ? known->second.events : known->second.socket);
}

bool ZmqTransport::settle() {
  for (const auto& socket : touched_) {
    socket->touched = false;
    if (socket->is_open() && !socket->listed && socket->readable()) list(socket);
  }
  touched_.clear();
  return !readable_.empty();
}

size_t ZmqTransport::receive(FrameHandler& handler, Instant now, const ReceiveBudget& budget) {
  size_t frames = 0;
  size_t bytes = 0;
  while (!readable_.empty() && frames < budget.frames && bytes < budget.bytes) {
    const std::shared_ptr<ZmqSocket> socket = std::move(readable_.front());
    readable_.pop_front();
    socket->listed = false;
    if (door_.serve(*socket)) continue;
    if ((socket->token & kEventsBit) != 0) {
      if (socket->is_open()) on_connection(*socket, now);
      continue;
    }
    for (size_t slice = 0;; ++slice) {
      if (!socket->is_open()) break;  // Disconnected by the handler.
      if (slice == budget.frames_per_slice || frames == budget.frames || bytes >= budget.bytes) {
        list(socket);
        break;
      }
      Arrival arrival;
      const Received received = receive_one(*socket, arrival);
      if (received == Received::nothing) break;
      ++frames;  // A dropped one took its time too.
      if (received == Received::dropped) continue;
      bytes += arrival.frame.size();
      handler.on_frame(arrival.from, std::move(arrival.frame), now);
    }
  }
  return frames;
}

ZmqTransport::Received ZmqTransport::receive_one(ZmqSocket& socket, Arrival& arrival) {
  const Received received = &socket == router_.get() ? receive_from_router(arrival)
                                                     : receive_from_dealer(socket, arrival);
  if (received == Received::dropped) ++counters_.dropped_malformed;
  if (received != Received::frame) return received;
  ++counters_.frames_received;
  counters_.bytes_received += arrival.frame.size();
  return received;
}

ZmqTransport::Received ZmqTransport::receive_from_dealer(ZmqSocket& socket, Arrival& arrival) {
  if (socket.receive(*spare_) != ZmqSocket::Outcome::done) return Received::nothing;
  if (spare_->more()) return drop_rest(socket);
  arrival.from = PeerId(socket.token);
  arrival.frame = take_spare();
  return Received::frame;
}

ZmqTransport::Received ZmqTransport::receive_from_router(Arrival& arrival) {
  using Outcome = ZmqSocket::Outcome;
  if (router_->receive(routing_id_) != Outcome::done) return Received::nothing;
  // Messages arrive whole: after the routing id the other parts are there.
  KV_ASSERT(routing_id_.more() && router_->receive(*spare_) == Outcome::done);
  ZmtpEnvelope envelope;
  const size_t first = spare_->view().size();
  if (spare_->more() && first > 0 && first <= ZmtpEnvelope::kCorrelationBytesMax) {
    envelope.correlation = std::string(spare_->view());
    KV_ASSERT(router_->receive(*spare_) == Outcome::done);
    if (!spare_->view().empty() || !spare_->more()) return drop_rest(*router_);
  }
  envelope.delimited = spare_->view().empty() && spare_->more();
  if (envelope.delimited) KV_ASSERT(router_->receive(*spare_) == Outcome::done);
  if (spare_->more()) return drop_rest(*router_);
  const int connection = spare_->connection();
  const bool is_chosen = InboundPeers::is_chosen(routing_id_.view());
  if (is_chosen) door_.take_arrivals();
  // The sender may have gone already. Its request is carried out, and the answer goes to a routing
  // id that nobody has.
  const std::string name = is_chosen && !door_.is_open(connection)
                               ? std::string("\0gone", 5) + std::to_string(++gone_)
                               : std::string(routing_id_.view());
  arrival.from = inbound_.heard(name, connection, std::move(envelope));
  // A connection keeps the key by which it was let in.
  if (door_.asks_for_keys()) inbound_.find(arrival.from)->key = ZmqDoor::key_of(spare_->user());
  arrival.frame = take_spare();
  return Received::frame;
}

ZmqTransport::Received ZmqTransport::drop_rest(ZmqSocket& socket) {
  while (spare_->more()) KV_ASSERT(socket.receive(*spare_) == ZmqSocket::Outcome::done);
  return Received::dropped;
}

Frame ZmqTransport::take_spare() {
  return frame_of(std::exchange(spare_, std::make_shared<ZmqMessage>()));
}

}  // namespace kv
