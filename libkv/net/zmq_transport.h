// The Transport over libzmq: one ROUTER bound to this process's endpoints, and one DEALER for each
// peer it connects to (zmq_dealer.h). A reply goes back the way its request came.
//
//     connect(endpoint) → DEALER ──────► ROUTER of that process
//     on_frame(from, …)  ◄── Inbox ◄── ROUTER ◄── DEALERs of others;  send(from, …) answers
//
// On the wire a frame is one message part. A REQ socket's empty delimiter is accepted and given
// back; any other multipart message is dropped.
//
// Nothing here waits: a frame that finds a full queue, a peer that is gone, or a limit of
// NetOptions is dropped and counted, and send() says so. libzmq's own receive queue has no limit
// (zmq_socket.cc gives the reason), so the ROUTER is emptied into the Inbox before any frame is
// handled.
//
// With the cluster's keys tcp is encrypted by CURVE, and ZmqDoor decides who may come in.
//
// libzmq would resolve host names on its I/O thread, which stalls all peers when the resolver does.
// So it is given addresses alone (name_resolver.h). Until there is one, the peer is like one with a
// full queue.
//
// Threading: one thread, the loop's. Frames may be released on any thread, and those sent in
// net_options' shared size are released on libzmq's: their owners must allow it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include "libkv/base/result.h"
#include "libkv/net/inbound_peers.h"
#include "libkv/net/inbox.h"
#include "libkv/net/listen_plan.h"
#include "libkv/net/net_counters.h"
#include "libkv/net/net_options.h"
#include "libkv/net/poller.h"
#include "libkv/net/zmq_dealer.h"
#include "libkv/net/zmq_door.h"
#include "libkv/net/zmq_socket.h"
#include "libkv/transport/endpoint.h"
#include "libkv/transport/transport.h"

namespace kv {

class ZmqTransport final : public Transport {
 public:
  /// `poller` must outlive the transport.
  explicit ZmqTransport(Poller& poller, NetOptions options = {});
  /// Closes everything; waits at most the linger time for the last frames to be written.
  ~ZmqTransport() override;
  /// See NetTransport.
  void stop_accepting() { door_.stop_accepting(); }
  bool awaits_first_frame(Instant since) const {
    return door_.awaits_first_frame(since) || !inbox_.empty();
  }
  /// Ends the connections of those who have come in. The loop turns no more. May be called twice.
  void close_door() {
    sockets_.close(router_, options_.linger);
    door_.close();  // libzmq keeps a connection until the socket that let it in has let go, too.
  }

  /// Listens on a tcp endpoint, too: at the addresses of `plan`, or else of plan_listening().
  /// invalid: malformed. locked: somebody listens there. unavailable: the address is not there.
  /// denied, io: whatever the system says.
  Status bind(const Endpoint& endpoint, std::optional<ListenPlan> plan = {});

  /// none if the endpoint is malformed; sending to none fails.
  PeerId connect(const Endpoint& endpoint) override;
  void disconnect(PeerId peer) override;
  void dismiss(PeerId peer) override;
  bool send(PeerId peer, Frame frame) override;
  size_t unsent_bytes(PeerId peer) const override;
  size_t bytes_on_the_way(PeerId peer) const override;
  LinkState measure(PeerId peer, Instant now) override;
  bool is_away(PeerId peer) const override;
  bool refuses_key(PeerId peer) const override;
  std::string key_of(PeerId peer) const override;
  std::optional<Duration> connection_age(PeerId peer) const override;
  uint64_t connections_dismissed() const override { return door_.refused(); }
  ConnectionLimit connection_limit() const override { return door_.limit(); }
  bool is_named_elsewhere() const override { return is_named_elsewhere_; }
  void admit(Admission admission) { door_.admit(std::move(admission)); }

  /// The poller returned `token`. Unknown ones are ignored: a socket may just have been closed.
  void mark_readable(uint64_t token);
  /// Delivers what has come, the sockets taking turns, until nothing is left or the budget is
  /// spent. The handler may call anything here but receive() and settle(). Returns how many frames.
  size_t receive(FrameHandler& handler, Instant now, const ReceiveBudget& budget = {});
  /// Whether receive() has something to do; if not, the poller may sleep.
  /// REQUIRES: asked immediately before, since a send may have hidden an arrival from the poller.
  bool settle() { return sockets_.settle(); }

  /// When on_tick() is due.
  Instant next_wake() const { return std::min(door_.next_wake(), redial_at_); }
  void on_tick(Instant now);

  NetCounters counters() const;
  size_t inbound_peers() const { return inbound_.size(); }
  size_t outgoing_peers() const { return outgoing_.size(); }

 private:
  /// A message that has come to the ROUTER.
  struct Arrival {
    std::string routing_id;
    ConnectionName connection;
    ZmtpEnvelope envelope;
    zmq::message_t body;
  };
  /// What one call of receive() may still do.
  struct Delivery {
    FrameHandler& handler;
    Instant now;
    const ReceiveBudget& budget;
    size_t frames = 0, bytes = 0;

    bool is_spent() const { return frames >= budget.frames || bytes >= budget.bytes; }
  };

  Status open_router();
  Status listen_at(const std::string& address, uint16_t port, const Endpoint& endpoint);
  ZmqDealer* dealer_of(PeerId peer) const;
  void note_wake(const ZmqDealer& dealer) { redial_at_ = std::min(redial_at_, dealer.next_wake()); }
  void take_names();

  bool has_room(const ByteCount& peer_unsent, size_t size) const;
  zmq::message_t message_of(Frame frame, const ByteCount& peer_unsent,
                            std::shared_ptr<EncryptedCopy> copy = nullptr);
  bool send_out(PeerId peer, Frame frame);
  bool send_back(PeerId peer, Frame frame);
  bool count_sent(Sent outcome, size_t size);

  void serve_dealer(const SocketPointer& socket, Delivery& delivery);
  void serve_router(Delivery& delivery);
  bool fill_inbox(Delivery& delivery);
  bool read_parts(Arrival* arrival, uint64_t* wire_bytes);
  PeerId sender_of(Arrival& arrival);
  void deliver(PeerId from, zmq::message_t message, Delivery& delivery);

  Poller& poller_;
  const NetOptions options_;
  ZmqSockets sockets_;
  std::unique_ptr<NameResolver> names_;  // Null until an endpoint has a name.
  SocketPointer router_;                 // Null until the first bind().
  bool is_named_elsewhere_ = false;
  ZmqDoor door_;
  Inbox<ConnectionName, Arrival> inbox_;
  ConnectionName last_flooder_;  // What it has sent is dropped also after its end.
  InboundPeers inbound_;
  uint64_t gone_ = 0;  ///< Counts messages whose sender had gone.
  uint64_t next_peer_ = 1;
  std::unordered_map<uint64_t, std::unique_ptr<ZmqDealer>> outgoing_;
  std::unordered_map<Endpoint, PeerId> by_endpoint_;
  Instant redial_at_ = Instant::max();
  ByteCount unsent_;
  NetCounters counters_;
};

}  // namespace kv
