// Carries out the voters' verdict on a kv-node's start (protocol/start_check.h): keeps
// the replica in doubt until there is one, and has it refill if the directory is behind.
//
// Lives on the loop's thread; the metadata is written beside it.
#pragma once

#include "libkv/base/lane_tasks.h"
#include "libkv/node/replica.h"
#include "libkv/protocol/start_check.h"

namespace kv {

class NodeStart {
 public:
  /// Adds this start to the directory's lineage. Call it before the replica is opened.
  /// Errors: corrupt, and those of the metadata.
  static Result<Lineage> begin(MetaStore& meta, uint64_t name);

  /// Puts the replica in doubt. Everything handed in by reference must outlive it.
  NodeStart(Environment& environment, MetaStore& meta, Replica& replica, MemberNumber self,
            Lineage lineage, Sequence durable);

  void on_map(const ClusterMap& map);
  /// Renews the start every few seconds while the node writes, so that the voters can detect a copy
  /// of the directory that was made while it ran. `durable`: the engine's durable sequence.
  /// `is_last`: the node is about to stop, and does not wait for the next turn.
  void renew(Sequence durable, Instant now, bool is_last);
  void on_incarnation_drawn() { check_.show_again(); }
  /// Returns the message for kv-gossip, if one is due.
  std::optional<msg::StartShown> show(Instant now);
  /// `epoch`: of kv-gossip's map. A voter judges a start only once that map is as new as its own.
  void on_judged(const msg::StartJudged& judged, Epoch epoch, Instant now);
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
  Sequence renewed_at_;     // The durable sequence at the last renewal.
  Epoch newest_epoch_ = 0;  // Of kv-gossip's map, which the replica may not have yet.
  Duration renewal_interval_{};
  Instant next_renewal_{};
  LaneTasks tasks_;  // Last: its completions use what is above.
};

}  // namespace kv
