// Decides which replicas of a partition are intact, and whether the others may have taken
// acknowledged writes with them. Refills, copies of cp keys, moves, plans and kv-status all decide
// here, because two of them that disagree can wait for each other for ever. Pure.
//
// A *known loss* lasts until an admin accepts it. In a cp or strict keyspace, it keeps the refills
// from ending. In a sloppy keyspace they end, but first record it in Placement::losses. A loss that
// only dead members cause is recorded there when they are declared dead, in any keyspace.
#pragma once

#include <functional>
#include <set>
#include <span>
#include <vector>

#include "libkv/ring/cluster_map.h"
#include "libkv/ring/quorum_rule.h"

namespace kv {

/// A slot is intact if its owner still has its data, or if its successor does and has been filled,
/// which the stage read_new shows.
class IntactReplicas {
 public:
  using HasData = std::function<bool(MemberNumber)>;

  /// `slots` must outlive it. `has_data` must be false for dead members.
  IntactReplicas(std::span<const Slot> slots, const HasData& has_data);
  /// The same for a row of the map, whose dead members have no data. REQUIRES: there is such a row.
  IntactReplicas(const ClusterMap& map, const PartitionKey& key, const HasData& has_data);

  std::span<const Slot> slots() const { return slots_; }
  /// Returns the member that has the slot's data, or 0. That is the owner, if both have it.
  MemberNumber holder(size_t slot) const { return holders_[slot]; }
  /// Returns the slots that count as intact replicas. While N rises, a member with two slots counts
  /// once, because the writes from before that step have no additional replica yet.
  QuorumRule::Slots counted() const { return counted_; }
  size_t count() const { return static_cast<size_t>(std::popcount(counted_)); }
  size_t lost() const { return slots_.size() - count(); }

 private:
  std::span<const Slot> slots_;
  InlineVector<MemberNumber, 4> holders_;
  QuorumRule::Slots counted_ = 0;
};

/// Returns the members whose replicas may be intact: they are not dead, and not still being filled.
std::set<MemberNumber> living_holders(const ClusterMap& map, const PartitionRow& row);

/// Returns how many intact replicas the row must have. A rising N asks for no more until the new
/// replica is filled, and a falling N asks only for its target.
size_t replicas_due(const Placement& placement, const PartitionRow& row);

/// Returns true if the replicas that are not intact may have acknowledged a write on their own.
bool is_write_quorum_lost(const ClusterMap& map, const Keyspace& keyspace,
                          const IntactReplicas& intact);

/// Returns the keyspaces of the placement that have a known loss. A cp or strict keyspace has one
/// if it has lost a write quorum. In a sloppy keyspace, that quorum must also be a majority and
/// have several replicas: its admin has chosen a smaller W in order to accept that risk.
std::vector<const Keyspace*> keyspaces_with_loss(const ClusterMap& map, PlacementId placement,
                                                 const IntactReplicas& intact);

/// Returns true if a known loss in the keyspace keeps refills from ending.
inline bool stops_at_loss(const Keyspace& keyspace) {
  return keyspace.strict || keyspace.kind == KeyspaceKind::cp;
}

}  // namespace kv
