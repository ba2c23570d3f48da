#include "libkv/net/local_transport.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "libkv/base/assert.h"
#include "libkv/base/hash.h"
#include "libkv/net/inbound_peers.h"
#include "libkv/net/ipc_bind.h"

namespace kv {

namespace {

/// More would only lie in the kernel's or in our buffer, and a break loses it.
constexpr size_t kLinkBytesMax = size_t{1} << 20;
/// To one peer in one turn, however fast it reads.
constexpr size_t kWriteBytesMax = size_t{4} << 20;
/// Of one listener in one turn.
constexpr int kAcceptsMax = 64;
/// While the process has no descriptor left.
constexpr Duration kAcceptPause = 100ms;

/// The bound on inbound peers of a shortcut that have not proven their key yet.
constexpr size_t kUnprovenMax = 16;

/// The name is never parsed as an endpoint, so no setting or map can name a shortcut.
Endpoint shortcut_of(const Endpoint& endpoint) {
  return "@kv/" + std::to_string(hash64(endpoint));
}

bool is_shortcut(const Endpoint& endpoint) {
  return endpoint.starts_with('@');
}

std::string abstract_path(const Endpoint& shortcut) {
  return '\0' + shortcut.substr(1);
}

/// 0, or the errno.
int bind_and_listen(int fd, const std::string& path, int backlog) {
  const sockaddr_un address = unix_address(path);
  std::optional<OwnerOnlyFiles> owner_only;
  if (path.front() != '\0') owner_only.emplace();
  if (::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return errno;
  return listen(fd, backlog) == 0 ? 0 : errno;
}

}  // namespace

bool LocalTransport::Peer::is_inbound() const {
  return kv::is_inbound(id);
}

LocalTransport::LocalTransport(Poller& poller, Clock& clock, NetOptions options)
    : poller_(poller), clock_(clock), options_(options) {}

LocalTransport::~LocalTransport() {
  close();
}

void LocalTransport::stop_accepting() {
  for (auto& [token, listener] : listeners_) {
    if (listener.watched) poller_.remove(listener.socket.fd());
    if (!is_shortcut(listener.endpoint)) unlink(listener.path.c_str());
  }
  listeners_.clear();
}

bool LocalTransport::awaits_first_frame(Instant since) const {
  return std::ranges::any_of(
      peers_, [since](const auto& each) { return each.second->silent_since > since; });
}

// The endpoints first: who takes over need not wait for our peers.
void LocalTransport::close() {
  stop_accepting();
  settle();
  linger();
  for (auto& [token, peer] : peers_) hang_up(*peer);
}

/// Waits until what is queued is written, for as long as may be.
void LocalTransport::linger() {
  const Instant deadline = clock_.now() + options_.linger;
  for (;;) {
    std::vector<pollfd> waiting;
    std::vector<Peer*> peers;
    for (auto& [token, peer] : peers_) {
      if (!peer->is_open || peer->unsent() == 0 || !peer->link->is_writable()) continue;
      waiting.push_back({peer->link->fd(), POLLOUT, 0});
      peers.push_back(peer.get());
    }
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - clock_.now());
    if (peers.empty() || left.count() <= 0) return;
    if (poll(waiting.data(), waiting.size(), static_cast<int>(left.count())) <= 0) continue;
    for (size_t i = 0; i < peers.size(); ++i)
      if (waiting[i].revents != 0) write_out(*peers[i]);
  }
}

ZmtpOptions LocalTransport::link_options() const {
  return {.frame_bytes_max = options_.frame_bytes_max, .unsent_bytes_max = kLinkBytesMax};
}

LocalTransport::PeerRef LocalTransport::find(uint64_t token) const {
  const auto known = peers_.find(token);
  return known == peers_.end() ? nullptr : known->second;
}

// --- Listening ----------------------------------------------------------------------------------

Status LocalTransport::bind(const Endpoint& endpoint) {
  KV_ASSIGN(const ParsedEndpoint parsed, parse_endpoint(endpoint));
  if (parsed.scheme != ParsedEndpoint::Scheme::ipc)
    return fail(ErrorKind::invalid, endpoint + ": an ipc endpoint is needed");
  KV_TRY(clear_ipc_path(parsed.path));
  return listen_at(endpoint, parsed.path);
}

Status LocalTransport::bind_shortcut(const Endpoint& endpoint) {
  const Endpoint shortcut = shortcut_of(endpoint);
  return listen_at(shortcut, abstract_path(shortcut));
}

Status LocalTransport::listen_at(const Endpoint& endpoint, const std::string& path) {
  StreamSocket socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (socket.fd() < 0) return cannot_bind(endpoint, errno);
  if (const int code = bind_and_listen(socket.fd(), path, options_.backlog))
    return cannot_bind(endpoint, code);
  const uint64_t token = kLocalBit | next_number_++;
  if (!poller_.add(socket.fd(), token)) return fail(ErrorKind::io, "too many descriptors");
  listeners_.emplace(token, Listener{std::move(socket), path, endpoint, true});
  return {};
}

/// Those that come while nothing is accepted wait in the kernel's queue.
void LocalTransport::watch_listeners(bool wanted) {
  for (auto& [token, listener] : listeners_) {
    if (listener.watched == wanted) continue;
    if (!wanted) poller_.remove(listener.socket.fd());
    listener.watched = wanted && poller_.add(listener.socket.fd(), token);
    if (wanted && !listener.watched) accept_later();
  }
}

void LocalTransport::accept_later() {
  accept_again_ = clock_.now() + kAcceptPause;
  next_wake_ = std::min(next_wake_, accept_again_);
}

void LocalTransport::accept_from(Listener& listener) {
  for (int i = 0; i < kAcceptsMax; ++i) {
    StreamSocket socket(
        accept4(listener.socket.fd(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (socket.fd() >= 0) {
      admit(listener, std::move(socket));
      continue;
    }
    if (errno == EAGAIN) return;
    if (errno == EINTR || errno == ECONNABORTED) continue;
    // No descriptor or memory is left: the listener would stay readable, and the loop would spin.
    limit_ = {limit_.closed + 1, "open files"};
    watch_listeners(false);
    return accept_later();
  }
}

/// Processes without the key must not displace the member's daemons, or use up the descriptors.
void LocalTransport::make_room_for_unproven() {
  std::vector<uint64_t> unproven;
  for (const auto& [token, peer] : not_open_)
    if (peer->proof && peer->is_inbound()) unproven.push_back(token);
  if (unproven.size() >= kUnprovenMax) remove(find(std::ranges::min(unproven)));
}

std::unique_ptr<KeyProof> LocalTransport::proof_for(const Peer& peer) const {
  if (!is_shortcut(peer.endpoint)) return nullptr;
  std::vector<KeyPair> keys = options_.other_keys;
  keys.insert(keys.begin(), options_.keys);
  const auto side = peer.is_inbound() ? KeyProof::Side::listener : KeyProof::Side::caller;
  return std::make_unique<KeyProof>(peer.link->fd(), side, peer.endpoint, std::move(keys));
}

void LocalTransport::admit(const Listener& listener, StreamSocket socket) {
  if (is_shortcut(listener.endpoint)) make_room_for_unproven();
  if (recency_.size() >= options_.ipc_connections_max) {
    limit_ = {limit_.closed + 1, std::to_string(recency_.size()) + " connections on Unix sockets"};
    remove(find(recency_.back()));
  }
  const auto peer = std::make_shared<Peer>();
  peer->token = kLocalBit | next_number_++;
  if (!poller_.add(socket.fd(), peer->token)) return;
  peer->id = PeerId(kInboundPeerBit | peer->token);
  peer->endpoint = listener.endpoint;
  peer->silent_since = clock_.now();
  peer->link = ZmtpConnection::accept(listener.endpoint, std::move(socket), clock_, link_options());
  peer->proof = proof_for(*peer);
  recency_.push_front(peer->token);
  peer->recency = recency_.begin();
  peers_.emplace(peer->token, peer);
  expect(*peer, clock_.now() + options_.handshake_limit);
  not_open_.emplace(peer->token, peer);
  advance(peer);
}

// --- Connecting ---------------------------------------------------------------------------------

PeerId LocalTransport::connect(const Endpoint& endpoint) {
  const auto parsed = parse_endpoint(endpoint);
  if (!parsed || parsed->scheme != ParsedEndpoint::Scheme::ipc) return PeerId::none;
  return outgoing_peer(endpoint);
}

PeerId LocalTransport::connect_shortcut(const Endpoint& endpoint) {
  return outgoing_peer(shortcut_of(endpoint));
}

bool LocalTransport::is_open(PeerId id) const {
  const auto known = peers_.find(static_cast<uint64_t>(id));
  return known != peers_.end() && known->second->is_open;
}

PeerId LocalTransport::outgoing_peer(const Endpoint& endpoint) {
  if (const auto known = by_endpoint_.find(endpoint); known != by_endpoint_.end())
    return PeerId(known->second);
  const auto peer = std::make_shared<Peer>();
  peer->token = kLocalBit | next_number_++;
  peer->id = PeerId(peer->token);
  peer->endpoint = endpoint;
  peers_.emplace(peer->token, peer);
  by_endpoint_.emplace(endpoint, peer->token);
  begin(peer);
  return peer->id;
}

void LocalTransport::disconnect(PeerId id) {
  if (kv::is_inbound(id)) return;
  if (const PeerRef peer = find(static_cast<uint64_t>(id))) remove(peer);
}

void LocalTransport::dismiss(PeerId id) {
  const PeerRef peer = find(static_cast<uint64_t>(id) & ~kInboundPeerBit);
  if (!peer || !peer->is_inbound()) return;
  ++counters_.connections_refused;
  remove(peer);
}

/// Wakes the loop at `deadline` if `peer` is not open by then.
void LocalTransport::expect(Peer& peer, Instant deadline) {
  peer.deadline = deadline;
  next_wake_ = std::min(next_wake_, deadline);
}

/// Returns null if nobody accepts the connection.
std::unique_ptr<ZmtpConnection> LocalTransport::dial(const Endpoint& endpoint) const {
  if (!is_shortcut(endpoint))
    return ZmtpConnection::begin(endpoint, clock_, link_options()).value_or(nullptr);
  StreamSocket socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const sockaddr_un address = unix_address(abstract_path(endpoint));
  if (::connect(socket.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return nullptr;
  return ZmtpConnection::over(endpoint, std::move(socket), clock_, link_options());
}

void LocalTransport::begin(const PeerRef& peer) {
  not_open_.emplace(peer->token, peer);
  std::unique_ptr<ZmtpConnection> link = dial(peer->endpoint);
  if (!link || !poller_.add(link->fd(), peer->token)) return retry_later(*peer);
  peer->link = std::move(link);
  peer->proof = proof_for(*peer);
  expect(*peer, clock_.now() + options_.handshake_limit);
  advance(peer);
}

void LocalTransport::advance(const PeerRef& peer) {
  if (peer->proof) {
    const Result<bool> is_proven = peer->proof->advance();
    if (!is_proven) return broken(peer);
    if (!*is_proven) return;
    peer->proof.reset();
  }
  peer->link->borrow_room(spare_room_);
  const Result<bool> done = peer->link->advance();
  if (!done) return broken(peer);
  peer->link->return_room(spare_room_);
  peer->is_open = *done;
  if (!peer->is_open) return;
  not_open_.erase(peer->token);
  peer->pause = Duration::zero();
  touch(peer);
  list(peer);  // What came with the READY lies in the link already.
}

void LocalTransport::broken(const PeerRef& peer) {
  if (peer->is_inbound()) return remove(peer);
  hang_up(*peer);
  not_open_.emplace(peer->token, peer);
  retry_later(*peer);
}

void LocalTransport::retry_later(Peer& peer) {
  peer.pause = doubled(peer.pause, options_.reconnect_max, options_.reconnect_first);
  expect(peer, clock_.now() + peer.pause);
}

void LocalTransport::hang_up(Peer& peer) {
  if (!peer.link) return;
  poller_.remove(peer.link->fd());
  peer.link.reset();
  peer.proof.reset();
  peer.is_open = false;
  peer.writes_watched = false;
  peer.counted_drops = 0;
  recount(peer);
}

void LocalTransport::remove(const PeerRef& peer) {
  peer->waiting.clear();
  peer->waiting_bytes = 0;
  hang_up(*peer);
  recount(*peer);
  if (peer->is_inbound())
    recency_.erase(peer->recency);
  else
    by_endpoint_.erase(peer->endpoint);
  not_open_.erase(peer->token);
  peers_.erase(peer->token);
}

void LocalTransport::on_tick(Instant now) {
  if (now >= accept_again_) {
    accept_again_ = Instant::max();
    watch_listeners(true);
  }
  next_wake_ = accept_again_;
  std::vector<PeerRef> due;
  for (const auto& [token, peer] : not_open_) {
    if (peer->deadline <= now)
      due.push_back(peer);
    else
      next_wake_ = std::min(next_wake_, peer->deadline);
  }
  for (const PeerRef& peer : due) {
    if (peer->link)
      broken(peer);
    else
      begin(peer);
  }
}

// --- Sending ------------------------------------------------------------------------------------

bool LocalTransport::send(PeerId id, Frame frame) {
  const size_t size = frame.size();
  if (size > options_.frame_bytes_max) {
    ++counters_.dropped_oversize;
    return false;
  }
  const PeerRef peer = find(static_cast<uint64_t>(id) & ~kInboundPeerBit);
  if (!peer || peer->id != id) {
    ++counters_.dropped_gone;
    return false;
  }
  if (!has_room(*peer, size)) {
    ++counters_.dropped_full;
    return false;
  }
  ++counters_.frames_sent;
  counters_.bytes_sent += size;
  if (!peer->is_open || !peer->waiting.empty() || !peer->link->queue(frame)) {
    peer->waiting_bytes += size;
    peer->waiting.push_back(std::move(frame));
  }
  recount(*peer);
  touch(peer);
  return true;
}

size_t LocalTransport::unsent_bytes(PeerId id) const {
  const PeerRef peer = find(static_cast<uint64_t>(id) & ~kInboundPeerBit);
  return peer && peer->id == id ? peer->counted_bytes : 0;
}

bool LocalTransport::is_away(PeerId id) const {
  const auto known = peers_.find(static_cast<uint64_t>(id));  // Outgoing: no other bit is set.
  return known != peers_.end() && known->second->pause > Duration::zero();
}

bool LocalTransport::is_dead(PeerId id) const {
  if (!is_away(id)) return false;
  const auto endpoint = parse_endpoint(peers_.at(static_cast<uint64_t>(id))->endpoint);
  return endpoint && nobody_listens(endpoint->path);
}

bool LocalTransport::has_room(const Peer& peer, size_t size) const {
  if (peer.waiting.size() >= static_cast<size_t>(options_.queued_frames_max)) return false;
  if (size < options_.shared_bytes_min) return true;
  if (peer.counted_bytes == 0)
    return unsent_ + size <= options_.queued_bytes_max + options_.frame_bytes_max;
  return peer.counted_bytes + size <= options_.queued_bytes_per_peer_max &&
         unsent_ + size <= options_.queued_bytes_max;
}

void LocalTransport::recount(Peer& peer) {
  const size_t now = peer.unsent();
  unsent_ += now - peer.counted_bytes;
  peer.counted_bytes = now;
}

void LocalTransport::touch(const PeerRef& peer) {
  if (!std::exchange(peer->touched, true)) touched_.push_back(peer);
}

/// Gives the link what waits, as far as it takes it.
Status LocalTransport::fill_link(Peer& peer) {
  while (!peer.waiting.empty()) {
    const Status queued = peer.link->queue(peer.waiting.front());
    if (!queued) return queued.error().kind == ErrorKind::busy ? Status{} : queued;
    peer.waiting_bytes -= peer.waiting.front().size();
    peer.waiting.pop_front();
  }
  return {};
}

/// Writes what the kernel takes. False: the peer takes nothing any more.
bool LocalTransport::write_out(Peer& peer) {
  const size_t before = peer.unsent();
  bool is_writable = true;
  do {
    is_writable = fill_link(peer).has_value() && peer.link->flush().has_value();
  } while (is_writable && !peer.link->wants_write() && !peer.waiting.empty() &&
           before - peer.unsent() < kWriteBytesMax);
  recount(peer);
  const bool goes_on = is_writable && peer.unsent() > 0;
  if (goes_on != peer.writes_watched) {
    peer.writes_watched = goes_on;
    poller_.watch_writes(peer.link->fd(), peer.token, goes_on);
  }
  return is_writable;
}

bool LocalTransport::settle() {
  // Here nobody is called who could touch more.
  for (const PeerRef& peer : touched_) {
    peer->touched = false;
    // What it had sent is heard first; then it is broken.
    if (peer->is_open && !write_out(*peer)) list(peer);
  }
  touched_.clear();
  return !readable_.empty();
}

// --- Receiving ----------------------------------------------------------------------------------

void LocalTransport::list(const PeerRef& peer) {
  if (!std::exchange(peer->listed, true)) readable_.push_back(peer);
}

void LocalTransport::mark_ready(uint64_t token) {
  if (const auto listener = listeners_.find(token); listener != listeners_.end())
    return accept_from(listener->second);
  const PeerRef peer = find(token);
  if (!peer || !peer->link) return;
  if (!peer->is_open) return advance(peer);
  if (peer->writes_watched) touch(peer);
  list(peer);
}

size_t LocalTransport::receive(FrameHandler& handler, Instant now, const ReceiveBudget& budget) {
  size_t frames = 0;
  size_t bytes = 0;
  while (!readable_.empty() && frames < budget.frames && bytes < budget.bytes) {
    const PeerRef peer = std::move(readable_.front());
    readable_.pop_front();
    peer->listed = false;
    if (peer->is_open) deliver(peer, handler, now, budget, frames, bytes);
  }
  return frames;
}

/// One peer's turn.
void LocalTransport::deliver(const PeerRef& peer, FrameHandler& handler, Instant now,
                             const ReceiveBudget& budget, size_t& frames, size_t& bytes) {
  if (peer->is_inbound()) recency_.splice(recency_.begin(), recency_, peer->recency);
  peer->link->borrow_room(spare_room_);
  for (size_t slice = 0;; ++slice) {
    if (slice == budget.frames_per_slice || frames >= budget.frames || bytes >= budget.bytes) {
      list(peer);
      break;
    }
    auto frame = peer->link->try_receive();
    const uint64_t dropped = peer->link->dropped() - peer->counted_drops;
    peer->counted_drops += dropped;
    counters_.dropped_malformed += dropped;
    frames += dropped;  // They took their time too.
    if (!frame) return broken(peer);
    if (!*frame && !peer->link->is_writable()) return broken(peer);
    if (!*frame) break;
    peer->silent_since.reset();
    ++frames;
    bytes += (*frame)->size();
    ++counters_.frames_received;
    counters_.bytes_received += (*frame)->size();
    handler.on_frame(peer->id, *std::move(*frame), now);
    if (!peer->is_open) return;  // Disconnected by the handler.
  }
  peer->link->return_room(spare_room_);
  if (peer->link->wants_write()) touch(peer);
}

}  // namespace kv
