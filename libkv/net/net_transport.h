// A daemon's Transport: what stays on this host (ipc) goes by LocalTransport, everything else by
// libzmq, with names and encryption. Which it is, the endpoint says; both speak
// the same protocol.
//
// Frames for another daemon of the same member take its shortcut (local_transport.h), although its
// endpoint is TCP. They go by TCP while the shortcut is not open.
// The caller sees one peer either way.
//
// Threading: one thread, the loop's.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "libkv/net/local_transport.h"
#include "libkv/net/zmq_transport.h"

namespace kv {

class NetTransport final : public Transport {
 public:
  /// Poller tokens from here on are the caller's own.
  static constexpr uint64_t kFirstForeignToken = uint64_t{1} << 62;

  /// `poller` and `clock` must outlive it.
  NetTransport(Poller& poller, Clock& clock, const NetOptions& options = {})
      : member_endpoints_(options.member_endpoints),
        zmq_(poller, options),
        local_(poller, clock, options) {}

  /// Listens on `endpoint` too; `plan` and errors are as those of the two.
  Status bind(const Endpoint& endpoint, std::optional<ListenPlan> plan = {});
  /// Listens at the shortcut of a TCP endpoint, too.
  Status bind_shortcut(const Endpoint& endpoint) { return local_.bind_shortcut(endpoint); }

  /// Stops accepting connections permanently.
  void stop_accepting() {
    local_.stop_accepting();
    zmq_.stop_accepting();
  }
  /// Returns true if a peer has connected after `since`, and has sent nothing yet.
  bool awaits_first_frame(Instant since) const {
    return local_.awaits_first_frame(since) || zmq_.awaits_first_frame(since);
  }
  /// Hangs up once what was sent is written. Peers hear of it now, and not when the process has
  /// ended: as little as can be is under way to it then. The loop turns no more.
  void close() {
    local_.close();
    zmq_.close_door();
  }

  PeerId connect(const Endpoint& endpoint) override;
  void disconnect(PeerId peer) override;
  bool send(PeerId peer, Frame frame) override;
  size_t unsent_bytes(PeerId peer) const override;
  // A peer on this host is none of libzmq's, and so has nothing to measure.
  size_t bytes_on_the_way(PeerId peer) const override {
    return zmq_.bytes_on_the_way(way_to(peer));
  }
  LinkState measure(PeerId peer, Instant now) override { return zmq_.measure(way_to(peer), now); }
  bool is_away(PeerId peer) const override;
  bool refuses_key(PeerId peer) const override;
  bool is_dead(PeerId peer) const override;
  std::string key_of(PeerId peer) const override;
  std::optional<Duration> connection_age(PeerId peer) const override;
  void dismiss(PeerId peer) override { of(peer).dismiss(peer); }
  uint64_t frames_dropped() const override {
    return counters().dropped_full + counters().dropped_oversize;
  }
  uint64_t connections_dismissed() const override { return counters().connections_refused; }
  ConnectionLimit connection_limit() const override;
  bool is_named_elsewhere() const override { return zmq_.is_named_elsewhere(); }
  /// Lets clients without the cluster's key connect over tcp, if `admission` takes their public
  /// key.
  void admit(Admission admission) { zmq_.admit(std::move(admission)); }

  void mark_ready(uint64_t token);
  /// Each of the two has the whole budget.
  size_t receive(FrameHandler& handler, Instant now, const ReceiveBudget& budget = {});
  bool settle();
  Instant next_wake() const { return std::min(local_.next_wake(), zmq_.next_wake()); }
  void on_tick(Instant now) {
    local_.on_tick(now);
    zmq_.on_tick(now);
  }

  NetCounters counters() const { return local_.counters() + zmq_.counters(); }
  size_t inbound_peers() const { return local_.inbound_peers() + zmq_.inbound_peers(); }
  size_t outgoing_peers() const { return local_.outgoing_peers() + zmq_.outgoing_peers(); }

 private:
  struct Shortcut {
    PeerId tcp = PeerId::none;  ///< The peer that the caller knows.
    PeerId local = PeerId::none;
  };
  class ShortcutReplies;

  Transport& of(PeerId peer);
  /// Returns the peer's shortcut if that is open, and otherwise the peer itself.
  PeerId way_to(PeerId peer) const;

  const std::vector<Endpoint> member_endpoints_;
  std::vector<Shortcut> shortcuts_;
  ZmqTransport zmq_;
  LocalTransport local_;  // Behind it: its last frames do not wait for libzmq's.
};

}  // namespace kv
