// The sockets of one simulated application, below the real Client (client/client_network.h).
//
// They behave as TCP with CURVE does. A handshake takes four round trips, and advances only when
// the client takes turns. A connection ends with its coordinator's process, or after ten seconds
// without a path. Unlike TCP, they lose the frames that are sent into a cut.
//
// Single-threaded. The cluster must outlive it, and it must outlive its sockets.
#pragma once

#include <functional>
#include <map>
#include <span>

#include <poll.h>

#include "libkv/client/client_network.h"
#include "tests/sim/sim_cluster.h"

namespace kv {

class SimSockets final : public ClientNetwork {
 public:
  struct Observer {
    std::function<void()> on_arrival;  ///< A socket has become readable.
    /// The client has written a frame to a connection that has not ended.
    std::function<void(MemberNumber, const Frame&)> on_written;
    std::function<void(MemberNumber, const Frame&)> on_read;
  };
  struct Options {
    std::optional<uint64_t> clock;  ///< By default, it is no member's clock.
    /// A socket is full while so much is on its way, or its coordinator is paused. 0: never.
    size_t buffer_bytes = 0;
  };
  SimSockets(SimCluster& cluster, SimHost host, const Options& options, Observer observer)
      : cluster_(cluster), host_(host), options_(options), observer_(std::move(observer)) {}

  Result<std::unique_ptr<ClientSocket>> begin(const Endpoint& endpoint) override;
  uint64_t clock_name() const override { return options_.clock.value_or(host_); }

  /// Sets `revents` as poll(2) would.
  void poll(std::span<pollfd> awaited) const;
  /// Returns when a handshake can next advance.
  Instant next_step() const;

 private:
  class Socket;

  SimCluster& cluster_;
  const SimHost host_;
  const Options options_;
  const Observer observer_;
  std::map<int, Socket*> sockets_;  // By descriptor.
  /// No file has such a number, so the real poll in Client::turn() reports each at once.
  int next_descriptor_ = 1 << 30;
};

}  // namespace kv
