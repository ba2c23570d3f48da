// cppzmq's sockets in the event loop, which never waits on one of them.
//
// libzmq's descriptor (ZMQ_FD) reports edges, not levels: it is readable from a change until the
// change is processed, and any send or receive processes changes. So a socket may sleep in the
// poller only after a receive that found nothing, or after ZMQ_EVENTS said so, with no call on it
// since. ZmqSockets keeps this rule.
//
// Threading: one thread, the loop's.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include <zmq.hpp>

#include "libkv/base/result.h"
#include "libkv/net/net_options.h"
#include "libkv/net/poller.h"

namespace kv {

struct PolledSocket {
  zmq::socket_t socket;  ///< Null once it is closed.
  uint64_t token = 0;    ///< Its number in the poller.
  bool listed = false;   ///< It waits in the list of readable sockets.
  bool touched = false;  ///< It was sent on since the poller was last asked.

  bool is_open() const { return socket.handle() != nullptr; }
};
using SocketPointer = std::shared_ptr<PolledSocket>;

class ZmqSockets {
 public:
  /// Both must outlive it. All sockets must be closed before it is destroyed.
  ZmqSockets(Poller& poller, const NetOptions& options);

  /// Opens a socket with the limits of NetOptions, and adds it to the poller. Errors: io.
  Result<SocketPointer> open(zmq::socket_type type, uint64_t token);
  /// Opens the socket that receives the `events` (ZMQ_EVENT_…) of another one; see take_event().
  /// zmq::monitor_t does not fit here: it hides this socket, so no poller could wait for it.
  Result<SocketPointer> open_monitor(PolledSocket& watched, int events, uint64_t token);
  /// What was not written yet has the time `linger`. Close a socket before its monitor, or libzmq's
  /// thread would wait for somebody to take the events. May be called twice, and with null.
  void close(const SocketPointer& socket, std::chrono::milliseconds linger = {});

  /// The socket may have something to receive.
  void list(const SocketPointer& socket);
  /// Call it after anything but a receive was done with the socket.
  void touch(const SocketPointer& socket);
  /// Returns true if any socket is listed; if none is, the poller may sleep.
  bool settle();
  /// Takes the next open socket off the list; null if there is none.
  SocketPointer take_listed();

 private:
  Poller& poller_;
  const NetOptions& options_;
  zmq::context_t context_;
  uint64_t monitors_ = 0;
  std::deque<SocketPointer> listed_;
  std::vector<SocketPointer> touched_;
};

enum class Sent { done, would_block, unreachable };
/// Hands one part of a message to libzmq without waiting.
Sent send_part(zmq::socket_t& socket, zmq::message_t part, bool more);
bool has_message(zmq::socket_t& socket);
/// Returns false if no part has come.
bool receive_part(zmq::socket_t& socket, zmq::message_t* part);
/// Returns the next event of a monitor's socket, if one has come.
std::optional<zmq_event_t> take_event(zmq::socket_t& monitor);

}  // namespace kv
