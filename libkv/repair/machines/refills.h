// The replicas of this member that fill, refill, or must be in sync before another one is given up
// (ring/row_sync.h). A refill ends once exchanges with all other slots have ended equal since it
// was listed.
//
// One of those slots must have a whole copy. If none has, the refill goes on, and the loss stays
// visible, until an admin accepts it. A copy that has missed a purge is dropped only once a whole
// one was seen. Being equal to a node whose start has no verdict counts for nothing. A peer whose
// disk is full need not become equal: a copy has caught up once it has all that the peer has.
//
// A successor needs only its owner, if that is intact. Otherwise it fills as a replica refills, so
// it need not wait for a source whose own refill cannot end.
//
// A known loss in a sloppy keyspace (ring/intact_replicas.h) delays the end only until the cluster
// map has recorded it.
//
// An admin's consent covers only the loss that was shown. It is stored at each replica that had
// lost data, and a kv-node forgets it when it loses more. So a refill ends on consent only if every
// other replica is whole, or still has its own consent after its data was copied.
//
// Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "libkv/repair/machines/calls.h"
#include "libkv/repair/machines/sync_proofs.h"

namespace kv {

class Refills {
 public:
  /// All three must outlive it.
  Refills(const PartitionPeers& peers, const SyncProofs& proofs, Calls& calls)
      : peers_(peers), proofs_(proofs), calls_(calls) {}

  /// Takes the own kv-node's list, and returns the comparisons that are still needed.
  std::vector<RepairTask> on_listed(const msg::OwedTold& listed);
  /// Returns, for each peer, the refills that lack only that peer's consent.
  std::map<MemberNumber, std::vector<PartitionKey>> wanted_consents() const;
  /// Asks the peer's kv-node for its consents, and ends the refills that they cover. Returns the
  /// comparisons that its answer makes necessary.
  Task<std::vector<RepairTask>> ask_for_consents(MemberNumber peer,
                                                 std::vector<PartitionKey> partitions);
  /// Tells the kv-node if the proofs end the partition's refill.
  void tell_if_level(const PartitionKey& partition);
  /// Proposes a map with the losses that tell_if_level() has found since the last call.
  void record_losses();
  /// These partitions begin again with the next list.
  template <typename Predicate>
  void forget_if(const Predicate& matches) {
    std::erase_if(refilling_, [&](const auto& entry) { return matches(entry.first); });
  }

  bool contains(const PartitionKey& partition) const { return refilling_.contains(partition); }
  bool began_after(const PartitionKey& partition, Instant then) const;
  bool has_consent(const PartitionKey& partition) const { return accepted_.contains(partition); }
  uint64_t life() const { return life_; }  ///< As in msg::OwedTold.

 private:
  std::set<MemberNumber> sources_of(const PartitionKey& partition, Instant since) const;
  bool needs_whole_source(const PartitionKey& partition, Instant since) const;
  bool has_whole_sources(const PartitionKey& partition, Instant since) const;
  bool is_loss_recorded(const PartitionKey& partition, Instant since);
  bool is_covered_by_consent(const ReplicaName& copy, Instant since) const;
  bool is_loss_accepted(const PartitionKey& partition, Instant since) const;
  bool is_level_with_all(const PartitionKey& partition, Instant since) const;
  bool has_caught_up(const PartitionKey& partition, Instant since) const;

  const PartitionPeers& peers_;
  const SyncProofs& proofs_;
  Calls& calls_;
  uint64_t life_ = 0;
  std::map<PartitionKey, Instant> refilling_;  // Since when each has been listed.
  std::map<PartitionKey, Epoch> incomplete_;   // The epoch at which each was first listed.
  std::set<PartitionKey> accepted_;
  std::map<PartitionKey, std::set<KeyspaceId>> unrecorded_losses_;
  std::optional<Task<Answer>> proposal_;
  std::map<ReplicaName, Instant> consent_at_;  // When a peer was asked that then had a consent.
};

}  // namespace kv
