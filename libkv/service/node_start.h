// Carries out the voters' verdict on a kv-node's start (protocol/membership/start_check.h): keeps
// the replica in doubt until there is one, and has it refill if the directory is behind.
//
// Lives on the loop's thread; the metadata is written beside it.
#pragma once

#include "libkv/base/lane_tasks.h"
#include "libkv/protocol/membership/start_check.h"
#include "libkv/replica/replica.h"

namespace kv {

class NodeStart {
 public:
  /// Adds this start to the directory's lineage. Call it before the replica is opened.
  /// Errors: corrupt, and those of the metadata.
  static Result<Lineage> begin(MetaStore& meta, uint64_t name);

  /// Puts the replica in doubt. Everything handed in by reference must outlive it.
  NodeStart(Environment& environment, MetaStore& meta, Replica& replica, MemberNumber self,
            Lineage lineage);

  void on_map(const ClusterMap& map) { check_.on_map(map); }
  void on_incarnation_drawn() { check_.show_again(); }
  /// Returns the message for kv-gossip, if one is due.
  std::optional<msg::StartShown> show(Instant now);
  void on_judged(const msg::StartJudged& judged, Instant now);
  /// An admin's word replaces the verdict. A directory that has never counted refills first.
  /// Errors: busy (a verdict "behind" is being stored).
  Status vouch();

  const StartCheck& check() const { return check_; }

 private:
  void reset(std::function<void()> then);
  void end_doubt();
  void store(const Lineage& lineage, std::function<void(const Status&)> done);

  Log& log_;
  MetaStore& meta_;
  Replica& replica_;
  StartCheck check_;
  LaneTasks tasks_;  // Last: its completions use what is above.
};

}  // namespace kv
