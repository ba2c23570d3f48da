// Guards the ROUTER's incoming TCP connections. It follows them by the socket's monitor, and closes
// those that OpenConnections dismisses. It also answers libzmq's question whether a connection may
// come in (ZAP, rfc.zeromq.org/spec/27): with the cluster's keys, that depends on its key. libzmq
// attaches the answer to each of the connection's messages, which is how their sender is known.
//
// Threading: one thread, the loop's.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "libkv/base/result.h"
#include "libkv/base/time.h"
#include "libkv/net/net_options.h"
#include "libkv/net/open_connections.h"
#include "libkv/net/zmq_socket.h"

namespace kv {

enum class KeyVerdict : uint8_t { accepted, rejected, not_known_yet };

/// Decides whether a client with this public key may connect.
using Admission = std::function<KeyVerdict(BytesView key)>;

class ZmqDoor {
 public:
  /// Its sockets are polled by `token`. `sockets` and `options` must outlive it.
  ZmqDoor(ZmqSockets& sockets, const NetOptions& options, uint64_t token)
      : sockets_(sockets), options_(options), token_(token), connections_(options) {}

  /// Guards the router from now on. Call it before the router is bound.
  Status guard(PolledSocket& router);
  void admit(Admission admission) { admission_ = std::move(admission); }
  /// Calls `told` for each connection that ends.
  void on_end(std::function<void(int descriptor)> told) { on_end_ = std::move(told); }
  /// REQUIRES: the router is closed.
  void close();

  /// While this is set, no handshake ends. So one who floods and connects again cannot pile up
  /// messages in libzmq faster than they are taken.
  void hold_handshakes(bool holds);
  /// Leaves all further handshakes unanswered.
  void stop_accepting() { accepts_ = false; }
  bool awaits_first_frame(Instant since) const { return connections_.awaits_first_message(since); }
  /// Takes what has come on its sockets.
  void serve();
  /// Takes what libzmq has told of connections up to now.
  void take_arrivals();
  /// As far as libzmq has told.
  OpenConnections::State state(const ConnectionName& name) const {
    return connections_.state(name);
  }
  /// A whole message has come, which took at most so many bytes on the wire.
  void on_message(const ConnectionName& name, uint64_t bytes) {
    connections_.on_message(name, bytes);
  }
  void dismiss(const ConnectionName& name);
  static ConnectionName connection_of(zmq::message_t& message);
  /// The key by which the message's connection was let in; empty for a member.
  static std::string key_of(zmq::message_t& message);
  /// Returns the time of the steady clock at which that happened.
  static Duration handshake_time_of(zmq::message_t& message);

  /// When to look at what the connections have received.
  Instant next_wake() const { return next_look_; }
  void on_tick(Instant now);

  uint64_t refused() const { return refused_; }
  const ConnectionLimit& limit() const { return connections_.limit(); }

 private:
  void answer_questions();
  void close_dismissed();
  KeyVerdict verdict_on(const std::vector<std::string>& request, std::string* user) const;

  ZmqSockets& sockets_;
  const NetOptions& options_;
  const uint64_t token_;
  SocketPointer arrivals_, questions_;  // Null until guard().
  OpenConnections connections_;
  std::function<void(int descriptor)> on_end_ = [](int) {};
  Admission admission_;
  Instant next_look_ = Instant::max();
  uint64_t refused_ = 0;
  bool holds_handshakes_ = false, accepts_ = true;
};

}  // namespace kv
