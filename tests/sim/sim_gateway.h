// A simulated kv-redis process. It runs the real code from a connection's bytes to the requests for
// the cluster: parser, dispatcher, queues, transactions, scripts and flushes. It leaves out the
// sockets, the refresh of the keyspace's settings, and the client's windows and routing. Destroying
// it kills the process.
//
// Single-threaded. The cluster must outlive it.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "libkv/gateway/redis/connection/conversation.h"
#include "tests/sim/sim_requester.h"

namespace kv {

struct SimGatewayOptions {
  redis::RedisSettings settings;
  redis::DatabaseFacts facts;
  size_t window = SIZE_MAX;  ///< With this many requests in flight, further batches wait.
  /// For each kind of request, the share that is held back for up to `delay_max`, and the share of
  /// its replies. A race often needs one kind to be slow while another is fast.
  std::array<double, std::variant_size_v<ClientMessage>> delayed_requests = {},
                                                         delayed_replies = {};
  Duration delay_max = 20ms;
  Instant lacks_time_until{};  ///< The cluster's time is disputed until then.
  /// It is called when the commit of a flush in parts leaves. It must not call the gateway.
  std::function<void()> on_flush_commit = [] {};
};

class SimGateway final : public SimRequester, ClusterLink {
 public:
  using OnOutput = std::function<void(BytesView)>;

  SimGateway(SimCluster& cluster, SimHost host, uint64_t seed, SimGatewayOptions options);

  /// Returns the connection's number. `on_output` must not call the gateway.
  uint64_t open(OnOutput on_output);
  void write(uint64_t connection, BytesView bytes);
  /// The client sends no more. It still gets the replies, so that a checker can see them.
  void end_input(uint64_t connection);
  /// The gateway drops the connection. Commands that have begun are still carried out.
  void close(uint64_t connection);
  /// The process does nothing for a random time below this.
  void pause(Duration limit) { stall(limit); }
  /// Returns true if it has no command under way, and holds no memory for one.
  bool is_idle() const;
  /// Counts the MULTIs and MSETs that were too large to be atomic.
  uint64_t splits() const { return shared_.counters.not_atomic_too_large; }

 private:
  struct Connection {
    std::shared_ptr<redis::Conversation> conversation;
    OnOutput on_output;
  };

  void advance(Replies replies, Instant now) override;
  Instant own_wake() const override;
  void serve(uint64_t connection);
  void after_delay(double share, std::function<void()> task);

  void send(ClientMessage request, std::function<void(ClientReply)> done) override;
  bool has_waiting(std::string_view /*keyspace*/) override {
    return in_flight_.size() >= options_.window;
  }
  Instant now() override;
  Duration processor_time() override { return {}; }
  WallTime wall() override;

  const SimGatewayOptions options_;
  const uint64_t client_id_;
  uint64_t requests_ = 0, opened_ = 0;
  /// Simulated work takes no time. So the clock runs ahead now and then, which ends batches early.
  Duration clock_lead_{};
  Instant wake_{}, next_sweep_{};
  std::map<uint64_t, std::function<void(ClientReply)>> in_flight_;
  std::multimap<Instant, std::function<void()>> delayed_;
  redis::SharedState shared_;
  std::map<uint64_t, Connection> connections_;
  std::set<uint64_t> woken_;
};

}  // namespace kv
