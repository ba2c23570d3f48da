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
#include "tests/sim/sim_requester.h"

namespace kv {

class SimWatcher final : public SimRequester {
 public:
  SimWatcher(SimCluster& cluster, SimHost host, SimKeyspace keyspace, const WatchTarget& target,
             uint64_t seed);

  const SimKeyspace& keyspace() const { return keyspace_; }
  bool watches(const std::string& key) const;
  /// Reports a violation unless the mirror has these visible siblings.
  void check(const std::string& key, const Record& stored);

 private:
  void advance(Replies replies, Instant now) override;
  Instant own_wake() const override { return watcher_->next_wake(); }
  void perform(WatcherActions actions);
  void consume(const WatchEvent& event);

  const SimKeyspace keyspace_;
  const WatchTarget target_;
  std::optional<Watcher> watcher_;
  std::map<std::string, std::vector<Sibling>> mirror_;
  bool is_synced_ = false;
  /// The versions of each linearizable key that were printed, oldest first.
  std::map<std::string, std::vector<Version>> versions_;
};

}  // namespace kv
