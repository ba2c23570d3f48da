#include "libkv/net/zmq_transport.h"

#include <utility>

#include "libkv/base/assert.h"
#include "libkv/net/ipc_bind.h"
#include "libkv/net/local_transport.h"
#include "libkv/net/zmq_message.h"
#include "libkv/zmtp/tcp_state.h"

namespace kv {

namespace {

constexpr uint64_t kRouterToken = 0;
constexpr uint64_t kNamesToken = LocalTransport::kLocalBit - 1;  // No peer comes so far.
constexpr uint64_t kDoorToken = kNamesToken - 1;
/// This bit beside a peer's number marks the socket that tells of its connection.
constexpr uint64_t kMonitorBit = LocalTransport::kLocalBit >> 1;

/// The header of ZMTP and the box of CURVE add no more than this to a part.
constexpr uint64_t kPartOverheadBytes = 48;
/// The ROUTER is emptied again after so many bytes were handled, as handling takes its time.
constexpr size_t kSliceBytesMax = size_t{64} << 10;
/// After so many messages the loop goes on, even if the ROUTER has more.
constexpr size_t kMessagesPerFill = 65'536;

}  // namespace

ZmqTransport::ZmqTransport(Poller& poller, NetOptions options)
    : poller_(poller),
      options_(std::move(options)),
      sockets_(poller, options_),
      door_(sockets_, options_, kDoorToken),
      inbox_(options_.inbox_bytes_max),
      inbound_(options_.inbound_peers_max),
      unsent_(std::make_shared<std::atomic<size_t>>(0)) {
  door_.on_end([this](int descriptor) { inbound_.forget_chosen(descriptor); });
}

ZmqTransport::~ZmqTransport() {
  if (names_) poller_.remove(names_->fd());
  close_door();

  for (const auto& [number, dealer] : outgoing_) dealer->close(options_.linger);
}

NetCounters ZmqTransport::counters() const {
  NetCounters counters = counters_;
  counters.connections_refused = door_.refused();
  return counters;
}

// --- Listening ----------------------------------------------------------------------------------

Status ZmqTransport::open_router() {
  KV_ASSIGN(router_, sockets_.open(zmq::socket_type::router, kRouterToken));
  router_->socket.set(zmq::sockopt::router_mandatory, true);
  return door_.guard(*router_);
}

/// libzmq copies the socket's options into each address as it is bound.
Status ZmqTransport::listen_at(const std::string& address, uint16_t port,
                               const Endpoint& endpoint) {
  router_->socket.set(zmq::sockopt::ipv6, address == "*" || address.find(':') != std::string::npos);
  try {
    router_->socket.bind(tcp_endpoint(address, port));
  } catch (const zmq::error_t& error) {
    return cannot_bind(endpoint, error.num());
  }
  sockets_.touch(router_);
  return {};
}

Status ZmqTransport::bind(const Endpoint& endpoint, std::optional<ListenPlan> plan) {
  KV_ASSIGN(const ParsedEndpoint parsed, parse_endpoint(endpoint));
  if (parsed.scheme != ParsedEndpoint::Scheme::tcp)
    return fail(ErrorKind::invalid, endpoint + ": a daemon listens at ipc:// or tcp://");
  if (!plan) {
    KV_ASSIGN(plan, plan_listening(parsed, options_.names.lookup));
  }
  if (!router_) KV_TRY(open_router());

  if (plan->addresses.empty()) plan->addresses = {"*"};
  for (const std::string& address : plan->addresses)
    KV_TRY(listen_at(address, parsed.port, endpoint));
  is_named_elsewhere_ = is_named_elsewhere_ || plan->is_named_elsewhere;
  return {};
}

std::string ZmqTransport::key_of(PeerId peer) const {
  const InboundPeers::Peer* known = is_inbound(peer) ? inbound_.known(peer) : nullptr;
  return known != nullptr ? known->key : "";
}

std::optional<Duration> ZmqTransport::connection_age(PeerId peer) const {
  const InboundPeers::Peer* known = is_inbound(peer) ? inbound_.known(peer) : nullptr;
  if (known == nullptr) return std::nullopt;
  return std::chrono::steady_clock::now().time_since_epoch() - known->handshake_time;
}

// --- Connecting ---------------------------------------------------------------------------------

ZmqDealer* ZmqTransport::dealer_of(PeerId peer) const {
  const auto known = outgoing_.find(static_cast<uint64_t>(peer));
  return known == outgoing_.end() ? nullptr : known->second.get();
}

PeerId ZmqTransport::connect(const Endpoint& endpoint) {
  if (const auto known = by_endpoint_.find(endpoint); known != by_endpoint_.end())
    return known->second;
  const auto parsed = parse_endpoint(endpoint);
  if (!parsed) return PeerId::none;
  if (has_host_name(*parsed)) {
    if (!names_) {
      auto names = std::make_unique<NameResolver>(options_.names);
      if (!poller_.add(names->fd(), kNamesToken)) return PeerId::none;
      names_ = std::move(names);
    }
    names_->watch(parsed->host);
  }
  const uint64_t number = next_peer_++;
  auto dealer = std::make_unique<ZmqDealer>(sockets_, options_, endpoint, *parsed, number,
                                            number | kMonitorBit);
  note_wake(*dealer);
  outgoing_.emplace(number, std::move(dealer));
  return by_endpoint_[endpoint] = PeerId(number);
}

void ZmqTransport::take_names() {
  for (const auto& [host, addresses] : names_->take()) {
    for (const auto& [number, dealer] : outgoing_) {
      if (dealer->host() != host) continue;
      dealer->set_addresses(addresses);
      note_wake(*dealer);
    }
  }
}

void ZmqTransport::disconnect(PeerId peer) {
  const ZmqDealer* const dealer = dealer_of(peer);
  if (dealer == nullptr) return;
  by_endpoint_.erase(dealer->endpoint());
  outgoing_.erase(static_cast<uint64_t>(peer));
}

void ZmqTransport::dismiss(PeerId peer) {
  if (const InboundPeers::Peer* known = inbound_.known(peer))
    door_.dismiss({known->connection, known->ticket});
}

void ZmqTransport::on_tick(Instant now) {
  door_.on_tick(now);
  if (now < redial_at_) return;
  redial_at_ = Instant::max();
  for (const auto& [number, dealer] : outgoing_) {
    if (dealer->next_wake() <= now) dealer->on_tick(now);
    note_wake(*dealer);
  }
}

bool ZmqTransport::is_away(PeerId peer) const {
  const ZmqDealer* const dealer = dealer_of(peer);
  return dealer != nullptr && dealer->is_away();
}

bool ZmqTransport::refuses_key(PeerId peer) const {
  const ZmqDealer* const dealer = dealer_of(peer);
  return dealer != nullptr && dealer->refuses_key();
}

LinkState ZmqTransport::measure(PeerId peer, Instant now) {
  ZmqDealer* const dealer = dealer_of(peer);
  if (dealer == nullptr || dealer->connection() < 0) return {};
  if (dealer->meter().is_due(now)) {
    if (const auto sample = sample_tcp(dealer->connection())) dealer->meter().add(*sample, now);
  }
  return dealer->meter().state();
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
  if (const InboundPeers::Peer* const inbound = inbound_.known(peer)) {
    // This is read first, because a frame leaves it only after its copy is counted.
    const size_t queued = inbound->unsent ? inbound->unsent->load() : 0;
    const bool has_copy = inbound->copy && door_.state({inbound->connection, inbound->ticket}) ==
                                               OpenConnections::State::open;
    return queued + (has_copy ? inbound->copy->bytes() : 0);
  }
  const ZmqDealer* const dealer = dealer_of(peer);
  return dealer != nullptr ? dealer->unsent()->load() : 0;
}

size_t ZmqTransport::bytes_on_the_way(PeerId peer) const {
  int connection = -1;
  if (const InboundPeers::Peer* inbound = inbound_.known(peer)) connection = inbound->connection;
  if (const ZmqDealer* dealer = dealer_of(peer)) connection = dealer->connection();
  return unsent_bytes(peer) + sample_tcp(connection).value_or(TcpSample()).unacknowledged;
}

bool ZmqTransport::has_room(const ByteCount& peer_unsent, size_t size) const {
  if (size < options_.shared_bytes_min) return true;  // Bounded by the count of frames.
  const size_t peer = peer_unsent->load(std::memory_order_relaxed);
  const size_t all = unsent_->load(std::memory_order_relaxed);
  if (peer == 0) return all + size <= options_.queued_bytes_max + options_.frame_bytes_max;
  return peer + size <= options_.queued_bytes_per_peer_max &&
         all + size <= options_.queued_bytes_max;
}

zmq::message_t ZmqTransport::message_of(Frame frame, const ByteCount& peer_unsent,
                                        std::shared_ptr<EncryptedCopy> copy) {
  if (frame.size() < options_.shared_bytes_min) return zmq::message_t(frame.view());
  return shared_message(std::move(frame), peer_unsent, unsent_, std::move(copy));
}

bool ZmqTransport::count_sent(Sent outcome, size_t size) {
  if (outcome == Sent::would_block) ++counters_.dropped_full;
  if (outcome == Sent::unreachable) ++counters_.dropped_gone;
  if (outcome != Sent::done) return false;
  ++counters_.frames_sent;
  counters_.bytes_sent += size;
  return true;
}

bool ZmqTransport::send_out(PeerId peer, Frame frame) {
  const size_t size = frame.size();
  const ZmqDealer* const to = dealer_of(peer);
  if (to == nullptr) return count_sent(Sent::unreachable, size);
  if (!to->socket() || !has_room(to->unsent(), size)) return count_sent(Sent::would_block, size);
  sockets_.touch(to->socket());
  return count_sent(
      send_part(to->socket()->socket, message_of(std::move(frame), to->unsent()), false), size);
}

bool ZmqTransport::send_back(PeerId peer, Frame frame) {
  const size_t size = frame.size();
  InboundPeers::Peer* to = inbound_.find(peer);
  if (to != nullptr && InboundPeers::is_chosen(to->routing_id)) {
    door_.take_arrivals();  // The peer may have gone, and another may have its routing id.
    to = inbound_.find(peer);
  }
  if (to == nullptr || !router_->is_open()) return count_sent(Sent::unreachable, size);
  if (!to->unsent) to->unsent = std::make_shared<std::atomic<size_t>>(0);
  if (!has_room(to->unsent, size)) return count_sent(Sent::would_block, size);
  zmq::socket_t& router = router_->socket;
  sockets_.touch(router_);
  const Sent reached = send_part(router, zmq::message_t(to->routing_id), true);
  if (reached == Sent::unreachable) inbound_.forget(peer);
  if (reached != Sent::done) return count_sent(reached, size);
  // A ROUTER decides at the routing id whether the whole message goes; the rest cannot fail.
  if (!to->envelope.correlation.empty())
    KV_ASSERT(send_part(router, zmq::message_t(to->envelope.correlation), true) == Sent::done);
  if (to->envelope.delimited) KV_ASSERT(send_part(router, zmq::message_t(), true) == Sent::done);
  const bool counts_copy = size >= EncryptedCopy::kFrameBytesMin && !options_.keys.is_none();
  if (counts_copy && !to->copy) to->copy = std::make_shared<EncryptedCopy>(to->connection);
  zmq::message_t body = message_of(std::move(frame), to->unsent, counts_copy ? to->copy : nullptr);
  KV_ASSERT(send_part(router, std::move(body), false) == Sent::done);
  return count_sent(Sent::done, size);
}

// --- Receiving ----------------------------------------------------------------------------------

void ZmqTransport::mark_readable(uint64_t token) {
  if (token == kRouterToken) return sockets_.list(router_);
  if (token == kNamesToken) return take_names();
  if (token == kDoorToken) return door_.serve();
  const ZmqDealer* const dealer = dealer_of(PeerId(token & ~kMonitorBit));
  if (dealer != nullptr)
    sockets_.list((token & kMonitorBit) != 0 ? dealer->monitor() : dealer->socket());
}

size_t ZmqTransport::receive(FrameHandler& handler, Instant now, const ReceiveBudget& budget) {
  Delivery delivery{handler, now, budget};
  while (!delivery.is_spent()) {
    const SocketPointer socket = sockets_.take_listed();
    if (!socket) break;
    if (socket == router_) {
      serve_router(delivery);
    } else if (socket->token == kDoorToken) {
      door_.serve();
    } else if ((socket->token & kMonitorBit) == 0) {
      serve_dealer(socket, delivery);
    } else if (ZmqDealer* const dealer = dealer_of(PeerId(socket->token & ~kMonitorBit))) {
      dealer->take_events(now);
      if (names_ && dealer->is_away()) names_->note_away(dealer->host());
      note_wake(*dealer);
    }
  }
  return delivery.frames;
}

void ZmqTransport::deliver(PeerId from, zmq::message_t message, Delivery& delivery) {
  ++counters_.frames_received;
  counters_.bytes_received += message.size();
  ++delivery.frames;
  delivery.bytes += message.size();
  delivery.handler.on_frame(from, frame_of(std::move(message)), delivery.now);
}

void ZmqTransport::serve_dealer(const SocketPointer& socket, Delivery& delivery) {
  const PeerId peer{socket->token};
  // The handler may disconnect the peer, which closes the socket.
  for (size_t slice = 0; socket->is_open(); ++slice) {
    if (slice == delivery.budget.frames_per_slice || delivery.is_spent())
      return sockets_.list(socket);
    zmq::message_t part;
    if (!receive_part(socket->socket, &part)) return;
    dealer_of(peer)->meter().on_frame();
    if (!part.more()) {
      deliver(peer, std::move(part), delivery);
      continue;
    }
    while (part.more()) KV_ASSERT(receive_part(socket->socket, &part));
    ++counters_.dropped_malformed;
    ++delivery.frames;  // It took its time, too.
  }
}

void ZmqTransport::serve_router(Delivery& delivery) {
  const bool is_emptied = fill_inbox(delivery);
  door_.hold_handshakes(!is_emptied);
  const size_t bytes_max = delivery.bytes + kSliceBytesMax;
  for (size_t slice = 1; !inbox_.empty(); ++slice) {
    Arrival arrival = inbox_.pop();
    const PeerId from = sender_of(arrival);
    deliver(from, std::move(arrival.body), delivery);
    if (slice == delivery.budget.frames_per_slice || delivery.bytes >= bytes_max ||
        delivery.is_spent())
      break;
  }
  if (!is_emptied) delivery.frames = delivery.budget.frames;  // The loop has other work, too.
  if (!is_emptied || !inbox_.empty()) sockets_.list(router_);
}

/// Returns true if the ROUTER has no more.
bool ZmqTransport::fill_inbox(Delivery& delivery) {
  for (size_t count = 0; count < kMessagesPerFill; ++count) {
    zmq::message_t routing_id;
    if (!receive_part(router_->socket, &routing_id)) return true;
    Arrival arrival;
    arrival.routing_id = routing_id.to_string();
    uint64_t wire_bytes = 0;
    const bool is_sound = read_parts(&arrival, &wire_bytes);
    const ConnectionName connection = arrival.connection = ZmqDoor::connection_of(arrival.body);
    if (connection == last_flooder_ || door_.state(connection) == OpenConnections::State::dismissed)
      continue;
    door_.on_message(connection, wire_bytes);
    const size_t bytes = arrival.body.size();
    if (!is_sound) {
      ++counters_.dropped_malformed;
      ++delivery.frames;
    } else if (const auto flooder = inbox_.push(connection, bytes, std::move(arrival))) {
      last_flooder_ = *flooder;
      door_.dismiss(*flooder);
    }
  }
  return false;
}

/// Reads all parts behind the routing id; messages arrive whole. Returns false if they are neither
/// one frame, nor one in the envelope of a REQ socket.
bool ZmqTransport::read_parts(Arrival* arrival, uint64_t* wire_bytes) {
  zmq::message_t& part = arrival->body;
  const auto next = [&] {
    KV_ASSERT(receive_part(router_->socket, &part));
    *wire_bytes += part.size() + kPartOverheadBytes;
  };
  next();
  if (part.more() && !part.empty() && part.size() <= ZmtpEnvelope::kCorrelationBytesMax) {
    arrival->envelope.correlation = part.to_string();
    next();
  }
  arrival->envelope.delimited = part.empty() && part.more();
  if (arrival->envelope.delimited) next();
  const bool is_sound =
      !part.more() && (arrival->envelope.delimited || arrival->envelope.correlation.empty());
  while (part.more()) next();
  return is_sound;
}

PeerId ZmqTransport::sender_of(Arrival& arrival) {
  if (InboundPeers::is_chosen(arrival.routing_id)) {
    door_.take_arrivals();
    // The sender may have gone already. Its request is carried out, and the answer goes to a
    // routing id that nobody has.
    if (door_.state(arrival.connection) != OpenConnections::State::open)
      arrival.routing_id = std::string("\0gone", 5) + std::to_string(++gone_);
  }
  const PeerId from = inbound_.heard(arrival.routing_id, arrival.connection.descriptor,
                                     std::move(arrival.envelope));
  InboundPeers::Peer& peer = *inbound_.find(from);
  // libzmq never gives one of its own routing ids to another connection.
  if (peer.ticket != 0 && peer.ticket == arrival.connection.ticket &&
      !InboundPeers::is_chosen(arrival.routing_id))
    return from;
  peer.key = ZmqDoor::key_of(arrival.body);
  peer.handshake_time = ZmqDoor::handshake_time_of(arrival.body);
  peer.ticket = arrival.connection.ticket;
  return from;
}

}  // namespace kv
