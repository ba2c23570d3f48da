// The connection to one outgoing peer: a DEALER socket, and the choice of its address and key.
//
// After an ordinary break libzmq connects again by itself, and keeps what is queued. The socket is
// replaced, and its queue is lost, in three cases:
//
// - libzmq has given up. It does so after any protocol error, as when another program had the port.
// - An attempt has failed, and there is another address or another cluster key to try.
// - The host name no longer has the address.
//
// Threading: one thread, the loop's.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "libkv/net/inbound_peers.h"
#include "libkv/net/zmq_socket.h"
#include "libkv/transport/endpoint.h"
#include "libkv/transport/link_meter.h"

namespace kv {

class ZmqDealer {
 public:
  /// The sockets are polled by the two tokens. Unless the endpoint has a host name, it connects at
  /// once. `sockets` and `options` must outlive it.
  ZmqDealer(ZmqSockets& sockets, const NetOptions& options, Endpoint endpoint,
            ParsedEndpoint parsed, uint64_t token, uint64_t monitor_token);
  ZmqDealer(const ZmqDealer&) = delete;
  ZmqDealer& operator=(const ZmqDealer&) = delete;
  ~ZmqDealer() { close(); }
  void close(std::chrono::milliseconds linger = {});

  const Endpoint& endpoint() const { return endpoint_; }
  const std::string& host() const { return parsed_.host; }
  /// Both are null while there is no address, or no descriptor is left.
  const SocketPointer& socket() const { return socket_; }
  const SocketPointer& monitor() const { return monitor_; }
  const ByteCount& unsent() const { return unsent_; }
  bool is_away() const { return is_away_; }
  /// One failure may be a peer that has just stopped. Each key is tried several times.
  bool refuses_key() const { return keys() > 0 && refused_handshakes_ >= 4 * keys(); }
  /// The descriptor of the connection, or -1.
  int connection() const { return connection_; }
  LinkMeter& meter() { return meter_; }

  /// The host name has these addresses now. REQUIRES: there is at least one.
  void set_addresses(std::vector<std::string> addresses);
  /// Takes the events that have come on monitor().
  void take_events(Instant now);
  Instant next_wake() const { return redial_at_; }
  void on_tick(Instant now);

 private:
  size_t keys() const;
  void take_event(const zmq_event_t& event, Instant now);
  void count_refusals(const zmq_event_t& event, Instant now);
  void choose_next();
  bool dial();

  ZmqSockets& sockets_;
  const NetOptions& options_;
  const Endpoint endpoint_;
  const ParsedEndpoint parsed_;
  const uint64_t token_, monitor_token_;
  const ByteCount unsent_;
  SocketPointer socket_, monitor_;
  std::vector<std::string> addresses_;
  size_t address_ = 0, key_ = 0;  // The ones in use.
  int connection_ = -1;
  bool is_away_ = false;
  bool was_established_ = false;  // The last attempt came through its handshake.
  bool failed_handshake_ = false;
  size_t refused_handshakes_ = 0;  // In a row.
  Instant connected_at_{}, at_limit_until_{};
  bool is_shaking_hands_ = false;
  bool has_connected_ = false;  // Since libzmq last scheduled an attempt.
  Instant redial_at_ = Instant::max();
  LinkMeter meter_;
};

}  // namespace kv
