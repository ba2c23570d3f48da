// A simulated client process with many requests in flight. Each goes through the client library's
// own machine, to the coordinators in a random order.
//
// Single-threaded. The cluster must outlive it.
#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "libkv/client/client_request.h"
#include "tests/sim/sim_cluster.h"

namespace kv {

class SimRequester : public LoopHandler {
 public:
  void on_frame(PeerId from, Frame frame, Instant now) final;
  Instant next_wake() const final;
  void on_tick(Instant now) final;
  void end_of_turn(Instant /*now*/) final {}

  void on(msg::GetDone&& done) { on_reply(done.id, done); }
  void on(msg::PutDone&& done) { on_reply(done.id, done); }
  void on(msg::ScanDone&& done) { on_reply(done.id, done); }

 protected:
  using Replies = std::vector<std::pair<uint64_t, ClientReply>>;

  SimRequester(SimCluster& cluster, SimHost host, uint64_t seed);

  /// Schedules a turn. The subclass calls it once it is constructed, and when it has new input.
  void run() { process_.drive(this); }
  /// Is called when own_wake() has come, or requests have ended.
  virtual void advance(Replies replies, Instant now) = 0;
  virtual Instant own_wake() const = 0;
  /// `number` must not be that of an earlier request that may still be answered.
  void start(uint64_t number, ClientMessage message) {
    start(number, std::move(message), endpoints_);
  }
  void start(uint64_t number, ClientMessage message, const std::vector<Endpoint>& coordinators);
  /// The process does nothing for a random time below this.
  void stall(Duration limit);

  SimCluster& cluster() const { return cluster_; }
  Random& random() { return random_; }

 private:
  struct Request {
    std::unique_ptr<Router> router;
    ClientRequest machine;
    Instant wake = Instant::max();
  };

  void on_reply(msg::RequestId id, const ClientReply& reply);
  void perform(uint64_t number, ClientActions actions);

  SimCluster& cluster_;
  Random random_;
  const std::vector<Endpoint> endpoints_;
  SimProcess process_;
  Instant now_{};
  std::map<uint64_t, Request> requests_;
  Replies replies_;
};

}  // namespace kv
