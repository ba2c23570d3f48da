#include "libkv/gateway/redis/connection/redis_server.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "libkv/base/assert.h"
#include "libkv/base/process_memory.h"

namespace kv::redis {

namespace {

/// Connections count from 1, and listeners down from kSignalsId.
constexpr uint64_t kMetricsId = 0;
constexpr uint64_t kReloadId = UINT64_MAX, kSignalsId = kReloadId - 1;
constexpr uint32_t kClosedEvents = EPOLLRDHUP | EPOLLHUP | EPOLLERR;
/// A step of a TLS handshake can take milliseconds, so only this many run between other requests.
constexpr int kHandshakeStepsAtOnce = 4;
/// Of one connection. More than one reply of the largest size.
constexpr size_t kHeldBytesMax = 3 * kReplyBytesMax;
/// A client is given this long to authenticate, and to read some of the replies that block it.
constexpr Duration kPatience = 10s;
constexpr const char* kStalledHandshake = "it has not finished the TLS handshake";

bool would_block() {
  return errno == EAGAIN || errno == EINTR;
}

}  // namespace

RedisServer::RedisServer(SharedState& shared, std::vector<Listener> listeners,
                         Credentials& credentials, const GatewayProcess& process)
    : shared_(shared),
      log_(process.log),
      warnings_(shared, process.log),
      listeners_(std::move(listeners)),
      credentials_(credentials),
      process_(process),
      poller_(::epoll_create1(EPOLL_CLOEXEC)),
      buffer_(64u << 10) {
  KV_ASSERT(poller_.valid());
  poll_for(process_.stop_signals, kSignalsId, 0, EPOLLIN);
  poll_for(process_.reload_signal, kReloadId, 0, EPOLLIN);
  for (size_t i = 0; i < listeners_.size(); ++i)
    poll_for(listeners_[i].socket.get(), kSignalsId - 1 - i, 0, EPOLLIN);
}

void RedisServer::serve_too(std::unique_ptr<HttpServer> metrics) {
  metrics_ = std::move(metrics);
  poll_for(metrics_->descriptor(), kMetricsId, 0, EPOLLIN);
}

/// A socket without events leaves the poller, which would otherwise keep reporting its hang-up.
void RedisServer::poll_for(int socket, uint64_t id, uint32_t before, uint32_t events) const {
  if (events == before) return;
  epoll_event event{events, {.u64 = id}};
  const int action = before == 0 ? EPOLL_CTL_ADD : events == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD;
  ::epoll_ctl(poller_.get(), action, socket, &event);
}

void RedisServer::serve() {
  std::array<epoll_event, 256> events;  // NOLINT(*-member-init): the call fills it.
  const int count = ::epoll_wait(poller_.get(), events.data(), events.size(), 0);
  int handshake_steps = 0;
  for (const epoll_event& event :
       std::span(events).first(static_cast<size_t>(std::max(count, 0)))) {
    const uint64_t id = event.data.u64;
    if (id == kSignalsId) {
      begin_stop();
    } else if (id == kReloadId) {
      reload();
    } else if (id == kMetricsId) {
      metrics_->serve();
    } else if (kSignalsId - 1 - id < listeners_.size()) {
      accept_all(listeners_[kSignalsId - 1 - id]);
    } else if (handshakes_.contains(id)) {
      if (++handshake_steps <= kHandshakeStepsAtOnce) shake_hands(id, connections_.at(id));
    } else if (const auto found = connections_.find(id); found != connections_.end()) {
      if (event.events != EPOLLOUT) read(found->second, (event.events & kClosedEvents) != 0);
      wake(id);
    }
  }
  for (const uint64_t id : std::exchange(woken_, {})) advance(id);
  if (const auto id = shared_.work.next_in_turn()) advance(*id);
  enforce_memory_limit();
  const Instant now = shared_.link.now();
  if (metrics_ && (now >= next_sweep_ || metrics_->has_work())) metrics_->serve();
  if (now >= next_sweep_) close_idle(now);
  warnings_.log_new(now);
}

void RedisServer::accept_all(const Listener& listener) {
  constexpr int kAcceptedAtOnce = 64;
  for (int i = 0; i < kAcceptedAtOnce; ++i) {
    Descriptor socket = accept_from(listener);
    if (!socket.valid()) return;
    const Instant now = shared_.link.now();
    if (!make_room(now)) {
      constexpr BytesView kRefusal = "-ERR max number of clients reached\r\n";
      if (!credentials_.certificate())
        ::send(socket.get(), kRefusal.data(), kRefusal.size(), MSG_NOSIGNAL);
      ++shared_.counters.rejected;
      continue;
    }
    const uint64_t id = ++shared_.counters.accepted;
    auto conversation = std::make_shared<Conversation>(shared_, id, [this, id] { wake(id); });
    Connection& connection =
        connections_[id] = {std::move(socket), std::move(conversation), now, now};
    shared_.counters.connections = connections_.size();
    if (credentials_.certificate()) {
      connection.tls =
          std::make_unique<TlsStream>(connection.socket.get(), credentials_.certificate());
      handshakes_.insert(id);
    }
    wake(id);
  }
}

/// At the limit on connections, a new client replaces a handshake that has stalled.
bool RedisServer::make_room(Instant now) {
  if (connections_.size() < shared_.settings.gateway.connections_max) return true;
  if (handshakes_.empty() || now - connections_.at(*handshakes_.begin()).opened_at < 1s)
    return false;
  drop(*handshakes_.begin(), kStalledHandshake);
  return true;
}

void RedisServer::shake_hands(uint64_t id, Connection& connection) {
  using enum TlsStream::Handshake;
  const Result<TlsStream::Handshake> state = connection.tls->shake_hands();
  if (!state) return drop(id, state.error().what);
  if (*state == abandoned) return close(id);
  if (*state == done) handshakes_.erase(id);
  const uint32_t events = *state == needs_room ? EPOLLOUT : EPOLLIN;
  poll_for(connection.socket.get(), id, std::exchange(connection.events, events), events);
}

void RedisServer::reload() {
  signalfd_siginfo taken{};
  if (::read(process_.reload_signal, &taken, sizeof taken) > 0)
    credentials_.reload(process_.session.clock().wall());
}

void RedisServer::begin_stop() {
  log_.info("stopping", {{"connections", connections_.size()}});
  poll_for(process_.stop_signals, kSignalsId, EPOLLIN, 0);
  listeners_.clear();
  while (!handshakes_.empty()) close(*handshakes_.begin());
  stop_at_ = shared_.link.now() + shared_.settings.timeout + 1s;
  for (auto& [id, connection] : connections_) {
    if (!connection.has_closed) connection.conversation->stop();
    wake(id);
  }
}

bool RedisServer::has_stopped() const {
  return stop_at_ &&
         ((connections_.empty() && shared_.queues.is_idle()) || shared_.link.now() >= *stop_at_);
}

void RedisServer::wake(uint64_t id) {
  if (!std::exchange(connections_.at(id).is_woken, true)) woken_.push_back(id);
}

/// Once the client has closed, it takes all that is left, which the socket's buffer bounds. Other
/// connections can then wait for those commands. If memory is short, the input stays in the socket
/// instead, because a connection that is dropped loses its commands.
void RedisServer::read(Connection& connection, bool has_closed) {
  Conversation& conversation = *connection.conversation;
  connection.has_closed |= has_closed;
  do {
    const bool drains = has_closed && has_spare_memory();
    if (!(drains ? conversation.expects_input() : conversation.wants_input(has_spare_memory())))
      return;
    const ssize_t count = connection.tls
                              ? connection.tls->receive(buffer_)
                              : ::recv(connection.socket.get(), buffer_.data(), buffer_.size(), 0);
    if (count < 0 && would_block()) return;
    if (count <= 0) return conversation.end_input();
    connection.active_at = shared_.link.now();
    conversation.receive({buffer_.data(), static_cast<size_t>(count)});
    connection.held_bytes += static_cast<size_t>(count);
    held_bytes_ += static_cast<size_t>(count);
  } while (has_closed);
}

void RedisServer::write(Connection& connection) {
  const BytesView output = connection.conversation->output();
  if (output.empty()) return;
  const ssize_t count = connection.is_broken ? -1
                        : connection.tls     ? connection.tls->send(output)
                                             : ::send(connection.socket.get(), output.data(),
                                                      output.size(), MSG_NOSIGNAL);
  if (count < 0 && !connection.is_broken && would_block()) return;
  // A client may send commands and leave without reading. They are still carried out.
  connection.is_broken = count < 0;
  connection.active_at = shared_.link.now();
  connection.conversation->take_output(count < 0 ? output.size() : static_cast<size_t>(count));
}

void RedisServer::advance(uint64_t id) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) return;
  Connection& connection = found->second;
  Conversation& conversation = *connection.conversation;
  const bool has_more = conversation.advance();
  const bool was_blocked = conversation.is_blocked_by_output();
  write(connection);
  connection.is_woken = false;
  if (has_more || (was_blocked && !conversation.is_blocked_by_output())) wake(id);
  // A client reads the refusal of an oversized request only when it has sent all of that.
  const bool awaits_refusal = conversation.is_authenticated() && conversation.is_oversized();
  if (conversation.is_over() && (stop_at_ || awaits_refusal) &&
      lingers(id, connection, awaits_refusal))
    return;
  if (conversation.is_over())
    return conversation.protocol_error().empty() ? close(id)
                                                 : drop(id, conversation.protocol_error());
  const size_t held = conversation.held_bytes();
  held_bytes_ += held - std::exchange(connection.held_bytes, held);
  if (held > kHeldBytesMax + 2 * shared_.settings.request_bytes_max())
    return drop(id, "it does not read its replies");
  // A close that was seen is reported until the socket is read, so it counts only while there is
  // room.
  const bool wants_input = conversation.wants_input(has_spare_memory());
  const bool awaits_close = connection.has_closed ? wants_input : conversation.expects_input();
  const uint32_t events = (wants_input ? uint32_t{EPOLLIN} : 0) |
                          (awaits_close ? uint32_t{EPOLLRDHUP} : 0) |
                          (conversation.output().empty() ? 0 : uint32_t{EPOLLOUT});
  poll_for(connection.socket.get(), id, std::exchange(connection.events, events), events);
}

/// Closing a socket with unread input resets it, and that discards the replies still on their way.
/// So such input is read and dropped, until the client closes or the time is over.
bool RedisServer::lingers(uint64_t id, Connection& connection, bool expects_input) {
  const int socket = connection.socket.get();
  const ssize_t count = ::recv(socket, buffer_.data(), buffer_.size(), 0);
  if (count == 0 || (count < 0 && !((connection.lingers || expects_input) && would_block())))
    return false;
  if (connection.tls) connection.tls->end_output();
  if (!std::exchange(connection.lingers, true)) ::shutdown(socket, SHUT_WR);
  poll_for(socket, id, std::exchange(connection.events, EPOLLIN), EPOLLIN);
  return true;
}

void RedisServer::close(uint64_t id) {
  const auto closed = connections_.extract(id);
  const Connection& connection = closed.mapped();
  // A child process that looks up a name may hold the descriptor for a moment.
  poll_for(connection.socket.get(), id, connection.events, 0);
  held_bytes_ -= connection.held_bytes;
  handshakes_.erase(id);
  shared_.work.withdraw(id);
  shared_.counters.connections = connections_.size();
}

void RedisServer::drop(uint64_t id, const std::string& why) {
  ++shared_.counters.dropped;
  if (const Instant now = shared_.link.now(); now >= next_warning_) {
    next_warning_ = now + 1s;
    log_.warning("connection_dropped",
                 {{"id", id}, {"why", why}, {"so_far", shared_.counters.dropped}});
  }
  close(id);
}

void RedisServer::enforce_memory_limit() {
  while (held_bytes_ + shared_.work.used() + shared_.reserve.used() + shared_.queues.held_bytes() >
         shared_.settings.gateway.memory_bytes_max) {
    const auto largest = std::ranges::max_element(
        connections_, {}, [](const auto& each) { return each.second.held_bytes; });
    untrimmed_bytes_ += largest->second.held_bytes;
    drop(largest->first, "all connections together are over redis.memory, and it holds the most");
  }
  // Their pages would stay resident, as the unfilled and uncounted parts of new requests.
  if (untrimmed_bytes_ < shared_.settings.gateway.memory_bytes_max / 8) return;
  untrimmed_bytes_ = 0;
  trim_memory();
}

void RedisServer::close_idle(Instant now) {
  next_sweep_ = now + 500ms;
  credentials_.warn_if_invalid(process_.session.clock().wall());
  while (!handshakes_.empty() && now - connections_.at(*handshakes_.begin()).opened_at > kPatience)
    drop(*handshakes_.begin(), kStalledHandshake);
  for (auto next = connections_.begin(); next != connections_.end();) {
    const auto& [id, connection] = *next++;
    const Conversation& conversation = *connection.conversation;
    const Duration idle = now - connection.active_at;
    if (conversation.is_waiting()) wake(id);
    if (!conversation.is_authenticated() && now - connection.opened_at > kPatience) {
      drop(id, "it has not authenticated");
    } else if (connection.lingers && !stop_at_ && idle > kPatience) {
      drop(id, conversation.protocol_error());
    } else if (conversation.is_blocked_by_output() && !conversation.wants_input() &&
               idle > kPatience) {
      drop(id, "it does not read its replies");
    } else if (idle > shared_.settings.gateway.idle_timeout &&
               !conversation.has_commands_in_flight()) {
      close(id);
    }
  }
}

}  // namespace kv::redis
