// One interface to whatever carries frames: `net` (plain sockets within a host, libzmq beyond it)
// and the simulator's network. Frames may be lost, reordered or late: whoever sends keeps its own
// deadlines. A frame that arrives is whole and unchanged.
//
// A transport must not deliver a frame twice, because a ClientTxn that changes keys would then be
// applied twice. Senders may resend other messages, so the simulator repeats those.
//
// All calls are made on the loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "libkv/base/result.h"
#include "libkv/base/time.h"
#include "libkv/transport/frame.h"

namespace kv {

/// A peer of this process: an endpoint it connected to, or a sender that connected to it. Never
/// reused within a process. 0 is nobody.
enum class PeerId : uint64_t { none = 0 };

/// `ipc:///path`, `tcp://host:port` or, in the simulator, `sim://…`.
using Endpoint = std::string;

/// What was measured of the connection to a peer (link_meter.h). Zero means not known.
struct LinkState {
  Instant busy_until{};  ///< It moves a long frame: no answer over it is late before this.
  Duration round_trip{};
  uint64_t bytes_per_second = 0;  ///< Known only if frames have taken long of late.
  unsigned timeouts = 0;  ///< TCP's retransmission timeouts since anything was last acknowledged.
};

struct ConnectionLimit {
  uint64_t closed = 0;  ///< The incoming connections that were closed for being too many.
  std::string text;     ///< The limit that closed the latest: `1024 connections from 10.0.0.7`.
};

class Transport {
 public:
  virtual ~Transport() = default;
  /// The peer that stands for `endpoint`; connecting goes on by itself, and again after a break.
  /// The same endpoint gives the same peer until it is disconnected.
  virtual PeerId connect(const Endpoint& endpoint) = 0;
  /// Forgets an outgoing peer and what is queued for it.
  virtual void disconnect(PeerId peer) = 0;
  /// Hands a frame over without waiting. False: the peer is gone or its queue is full, and the
  /// frame is dropped.
  virtual bool send(PeerId peer, Frame frame) = 0;
  /// Of frames that were taken for the peer and are still here; small ones need not count. 0 for
  /// one that is gone.
  virtual size_t unsent_bytes(PeerId peer) const = 0;
  /// Returns the bytes that were sent to the peer over the network and have not arrived yet.
  virtual size_t bytes_on_the_way(PeerId) const { return 0; }
  /// Measures the connection to an outgoing peer. Call it about ten times a second.
  virtual LinkState measure(PeerId, Instant) { return {}; }
  /// An outgoing peer to which there is no connection, as the last one has broken or the last try
  /// has failed. What is sent waits for the next; who can do without it asks others instead.
  virtual bool is_away(PeerId) const { return false; }
  /// True if somebody listens at the peer's endpoint, and every encrypted handshake fails.
  virtual bool refuses_key(PeerId) const { return false; }
  /// One that is away because its process is dead, as far as this host can tell: nobody listens at
  /// its endpoint. A connection may also break while the process goes on.
  virtual bool is_dead(PeerId) const { return false; }
  /// The public key by which a client has come, who may do what the cluster map says. Empty: a
  /// member, or somebody whom this host's own rules let in.
  virtual std::string key_of(PeerId) const { return {}; }
  /// Returns the time since the handshake of a peer that has connected here over TCP.
  virtual std::optional<Duration> connection_age(PeerId /*peer*/) const { return std::nullopt; }
  /// Closes the connection of a peer that has connected here, and drops what is queued for it.
  virtual void dismiss(PeerId) {}
  /// Counts the frames that send() has dropped for a full queue, or for their size.
  virtual uint64_t frames_dropped() const { return 0; }
  /// Counts the connections that were closed for being too many, for sending too much, or by
  /// dismiss().
  virtual uint64_t connections_dismissed() const { return 0; }
  virtual ConnectionLimit connection_limit() const { return {}; }
  /// True if the own endpoint's host name stands for an address of another machine. That may be a
  /// router that leads here, or the machine of which this one is a clone.
  virtual bool is_named_elsewhere() const { return false; }
};

/// Who takes what a transport delivers.
class FrameHandler {
 public:
  virtual ~FrameHandler() = default;
  /// A reply goes back with `send(from, …)`.
  virtual void on_frame(PeerId from, Frame frame, Instant now) = 0;
};

}  // namespace kv
