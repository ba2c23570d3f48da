// A simulated kv-watch with a consumer that keeps a mirror of the keys. Now and then the process
// pauses, so that the members' small rings of changes overflow.
//
// Single-threaded. The cluster must outlive it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "libkv/client/watcher.h"
#include "tests/sim/sim_cluster.h"

namespace kv {

class SimWatcher final : public LoopHandler {
 public:
  SimWatcher(SimCluster& cluster, SimHost host, SimKeyspace keyspace, const WatchTarget& target,
             uint64_t seed);

  const SimKeyspace& keyspace() const { return keyspace_; }
  bool watches(const std::string& key) const;
  /// Reports a violation unless the mirror has these visible siblings.
  void check(const std::string& key, const Record& stored);

  void on_frame(PeerId from, Frame frame, Instant now) override;
  Instant next_wake() const override;
  void on_tick(Instant now) override;
  void end_of_turn(Instant /*now*/) override {}

  void on(msg::GetDone&& done) { on_reply(done.id, done); }
  void on(msg::ScanDone&& done) { on_reply(done.id, done); }

 private:
  struct Request {
    std::unique_ptr<Router> router;
    ClientRequest machine;
    Instant wake = Instant::max();
  };

  void on_reply(msg::RequestId id, const ClientReply& reply);
  void perform(uint64_t number, ClientActions actions);
  void perform(WatcherActions actions);
  void consume(const WatchEvent& event);

  SimCluster& cluster_;
  const SimKeyspace keyspace_;
  const WatchTarget target_;
  Random random_;
  const std::vector<Endpoint> endpoints_;
  SimProcess process_;
  std::optional<Watcher> watcher_;
  Instant now_{};
  std::map<uint64_t, Request> requests_;
  std::vector<std::pair<uint64_t, ClientReply>> replies_;
  std::map<std::string, std::vector<Sibling>> mirror_;
  bool is_synced_ = false;
  /// The versions of each linearizable key that were printed, oldest first.
  std::map<std::string, std::vector<Version>> versions_;
};

}  // namespace kv
