// The other members that hold the partitions of this member, by its view of the cluster. Pure.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "libkv/ring/view.h"

namespace kv {

using ReplicaName = std::pair<PartitionKey, MemberNumber>;

/// Two replicas of a partition that are to be compared.
struct RepairTask {
  PartitionKey partition;
  MemberNumber one = 0, other = 0;
  friend auto operator<=>(const RepairTask&, const RepairTask&) = default;
};

class PartitionPeers {
 public:
  /// `view` must outlive it, and may change.
  PartitionPeers(MemberNumber self, const View& view) : self_(self), view_(view) {}
  MemberNumber self() const { return self_; }
  const View& view() const { return view_; }

  bool is_slot(const PartitionKey& partition) const;
  /// The slot that this member fills as a successor; null if it has none there.
  const Slot* filled_slot(const PartitionKey& partition) const;
  /// The other members whose replicas count: none that is being filled, and no dead one.
  std::set<MemberNumber> other_slots(const PartitionKey& partition) const;
  /// The members that the own replica must be in sync with before it is complete.
  std::set<MemberNumber> sources(const PartitionKey& partition) const;
  /// For each peer, the partitions in which both replicas count.
  std::map<MemberNumber, std::vector<PartitionKey>> shared() const;

  /// Returns 0 within a rack, 1 within a data centre, and else 2.
  int distance(MemberNumber a, MemberNumber b) const;
  bool has_nearer_source(const RepairTask& task) const;
  bool is_between_dcs(const RepairTask& task) const;

 private:
  const MemberNumber self_;
  const View& view_;
};

}  // namespace kv
