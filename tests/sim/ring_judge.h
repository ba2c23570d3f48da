// Judges each new map by what the kv-nodes could do at that moment. A step of a move lasts some
// milliseconds, so a client seldom meets a wrong one. This judge needs no client.
//
//   apart      a write quorum and a read quorum with R + W > N could both be had, by any two maps,
//              and have no member in common; also while N changes, and for quorums by data centre
//   unlisted   a member could still take hints for a partition whose row does not list it
//   undrained  a purge is closed while a listed member still reads by the round before
//   risen      a member that was declared dead is not dead any more
//   counted    a replica is asked by a map that declares it dead
//   abandoned  every copy of a partition is at a dead member
//   forked     two different maps have the same epoch
//   forgot     a kv-node is back at an older map than it has served by, and has lost no disk
#pragma once

#include <map>
#include <set>
#include <vector>

#include "libkv/ring/quorum_rule.h"
#include "tests/sim/history.h"
#include "tests/sim/map_log.h"

namespace kv {

class RingJudge {
 public:
  /// It fills `maps`. Both must outlive it.
  RingJudge(MapLog& maps, History& history) : maps_(maps), history_(history) {}

  /// A map that was agreed on; null is passed over.
  void saw_map(const MapPointer& map);
  /// The member's kv-node serves by this map now.
  void saw_serving(MemberNumber member, Epoch epoch);
  /// A coordinator has sent the member a request that it planned with this map.
  void saw_asked(MemberNumber member, Epoch epoch);
  /// An admin gives up these members by kv-recover or --last-copies, and with them the partitions
  /// that only they and the members that are dead now hold.
  void excuse_abandoned(const std::set<MemberNumber>& members);

 private:
  /// A row from one change to the next.
  struct Plan {
    std::vector<Slot> slots;
    Epoch from = 0, until = ~Epoch{0};
    MapPointer map = {};
  };
  bool could_serve(MemberNumber member, const Plan& plan) const;
  bool are_apart(const Plan& write, const Plan& read) const;
  bool are_apart(const Plan& write, const QuorumRule& writes, const Plan& read,
                 const QuorumRule& reads) const;
  bool are_rules_apart(PlacementId placement, const Plan& write, const Plan& read) const;
  void judge_quorums(const PartitionKey& partition, const PartitionRow& row);
  void judge_listed(const PartitionKey& partition, const PartitionRow& before,
                    const PartitionRow& row);
  void say(const PartitionKey& partition, const std::string& what);

  MapLog& maps_;
  History& history_;
  std::map<PartitionKey, std::vector<Plan>> plans_;
  std::map<MemberNumber, Epoch> serving_;
  std::map<MemberNumber, Epoch> dead_until_;  // The last map that calls it dead.
  std::set<MemberNumber> given_up_;
};

}  // namespace kv
