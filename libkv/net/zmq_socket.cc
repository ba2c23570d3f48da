#include "libkv/net/zmq_socket.h"

#include <cerrno>
#include <string>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/byte_coding.h"
#include "libkv/zmtp/tcp_state.h"

namespace kv {

namespace {

/// One thread serves the incoming connections, and one the outgoing. A socket must not have
/// several, because its monitor could then report a connection's handshake or end before its start.
constexpr int kIoThreads = 2;
constexpr uint64_t kIncomingThread = 1, kOutgoingThread = 2;  // As bits.

int milliseconds_of(std::chrono::milliseconds time) {
  return static_cast<int>(time.count());
}

/// cppzmq reports a signal as an exception.
template <typename Call>
auto despite_signals(const Call& call) {
  for (;;) {
    try {
      return call();
    } catch (const zmq::error_t& error) {
      if (error.num() != EINTR) throw;
    }
  }
}

void set_limits(zmq::socket_t& socket, const NetOptions& options) {
  namespace option = zmq::sockopt;
  socket.set(option::maxmsgsize, static_cast<int64_t>(options.frame_bytes_max));
  socket.set(option::sndhwm, options.queued_frames_max);
  // libzmq 4.3 aborts if a connection breaks while its receive queue is full and a ZMTP heartbeat
  // is due or has arrived. Any peer may send one, so the queue must never be full: Inbox bounds the
  // memory instead.
  socket.set(option::rcvhwm, 0);
  socket.set(option::linger, 0);
  socket.set(option::handshake_ivl, milliseconds_of(options.handshake_limit));
  socket.set(option::backlog, options.backlog);
  socket.set(option::connect_timeout, milliseconds_of(options.connect_limit));
  socket.set(option::reconnect_ivl, milliseconds_of(options.reconnect_first));
  socket.set(option::reconnect_ivl_max, milliseconds_of(options.reconnect_max));
  // TCP detects dead peers. Heartbeats would wait behind a long frame, and then cut it off.
  socket.set(option::tcp_keepalive, 1);
  socket.set(option::tcp_keepalive_idle, static_cast<int>(kTcpProbeInterval.count()));
  socket.set(option::tcp_keepalive_intvl, static_cast<int>(kTcpProbeInterval.count()));
  socket.set(option::tcp_maxrt, milliseconds_of(kTcpSilenceMax));
}

}  // namespace

ZmqSockets::ZmqSockets(Poller& poller, const NetOptions& options)
    : poller_(poller), options_(options), context_(kIoThreads, options.sockets_max) {}

Result<SocketPointer> ZmqSockets::open(zmq::socket_type type, uint64_t token) {
  const auto opened = std::make_shared<PolledSocket>();
  try {
    opened->socket = zmq::socket_t(context_, type);
  } catch (const zmq::error_t& error) {
    return fail(ErrorKind::io, std::string("cannot open a socket: ") + error.what());
  }
  set_limits(opened->socket, options_);
  opened->socket.set(zmq::sockopt::affinity,
                     type == zmq::socket_type::router ? kIncomingThread : kOutgoingThread);
  opened->token = token;
  if (!poller_.add(opened->socket.get(zmq::sockopt::fd), token))
    return fail(ErrorKind::io, "too many descriptors are watched");
  list(opened);  // Its descriptor reports nothing until a receive has found nothing.
  return opened;
}

Result<SocketPointer> ZmqSockets::open_monitor(PolledSocket& watched, int events, uint64_t token) {
  const std::string place = "inproc://monitor-" + std::to_string(++monitors_);
  KV_ASSIGN(const SocketPointer monitor, open(zmq::socket_type::pair, token));
  if (zmq_socket_monitor(watched.socket.handle(), place.c_str(), events) != 0) {
    const std::string why = zmq_strerror(errno);
    close(monitor);
    return fail(ErrorKind::io, "cannot watch connections: " + why);
  }
  despite_signals([&] { monitor->socket.connect(place); });
  return monitor;
}

void ZmqSockets::close(const SocketPointer& socket, std::chrono::milliseconds linger) {
  if (!socket || !socket->is_open()) return;
  zmq_socket_monitor(socket->socket.handle(), nullptr, 0);
  poller_.remove(socket->socket.get(zmq::sockopt::fd));
  socket->socket.set(zmq::sockopt::linger, milliseconds_of(linger));
  socket->socket.close();
}

void ZmqSockets::list(const SocketPointer& socket) {
  if (socket && !std::exchange(socket->listed, true)) listed_.push_back(socket);
}

void ZmqSockets::touch(const SocketPointer& socket) {
  if (!std::exchange(socket->touched, true)) touched_.push_back(socket);
}

bool ZmqSockets::settle() {
  for (const SocketPointer& socket : touched_) {
    socket->touched = false;
    if (socket->is_open() && !socket->listed && has_message(socket->socket)) list(socket);
  }
  touched_.clear();
  return !listed_.empty();
}

SocketPointer ZmqSockets::take_listed() {
  while (!listed_.empty()) {
    SocketPointer socket = std::move(listed_.front());
    listed_.pop_front();
    socket->listed = false;
    if (socket->is_open()) return socket;
  }
  return nullptr;
}

Sent send_part(zmq::socket_t& socket, zmq::message_t part, bool more) {
  const auto flags =
      zmq::send_flags::dontwait | (more ? zmq::send_flags::sndmore : zmq::send_flags::none);
  try {
    const auto sent = despite_signals([&] { return socket.send(part, flags); });
    return sent ? Sent::done : Sent::would_block;
  } catch (const zmq::error_t& error) {
    KV_ASSERT(error.num() == EHOSTUNREACH);
    return Sent::unreachable;
  }
}

bool has_message(zmq::socket_t& socket) {
  return (despite_signals([&] { return socket.get(zmq::sockopt::events); }) & ZMQ_POLLIN) != 0;
}

bool receive_part(zmq::socket_t& socket, zmq::message_t* part) {
  return despite_signals([&] { return socket.recv(*part, zmq::recv_flags::dontwait); }).has_value();
}

/// An event has two parts: its kind (16 bits) with its value (32 bits), and the endpoint.
std::optional<zmq_event_t> take_event(zmq::socket_t& monitor) {
  zmq::message_t part;
  if (!receive_part(monitor, &part)) return std::nullopt;
  ByteReader reader(part.to_string_view());
  zmq_event_t event{};
  event.event = reader.take_word<uint16_t>();
  event.value = reader.take_word<int32_t>();
  while (part.more()) KV_ASSERT(receive_part(monitor, &part));
  return event;
}

}  // namespace kv
