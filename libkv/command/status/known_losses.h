// Finds, in a survey, the partitions with a loss that an admin must accept
// (ring/intact_replicas.h), and the members whose start has no verdict. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "libkv/command/status/cluster_survey.h"

namespace kv {

struct KnownLosses {
  /// Every copy has lost data, or is an old one. Beside an outdated copy, damaged ones count, too.
  std::set<PartitionKey> all_copies;
  /// The copies that have lost data or are dead form a write quorum of some keyspace.
  std::set<PartitionKey> quorum;
  /// Blocks are damaged, and no other copy can read those keys.
  std::set<PartitionKey> blocks;
  /// The cluster map has recorded such a quorum of a sloppy keyspace, with this epoch.
  std::map<PartitionKey, Epoch> recorded;
  /// The names of the keyspaces that have lost a quorum, in `quorum` or `recorded`.
  std::set<std::string> quorum_keyspaces;
  bool stops_requests = false;  ///< Strict and cp requests fail until the loss is accepted.
  /// The members that hold these partitions and are not dead.
  std::set<MemberNumber> holders;
  /// The copies that need an admin's consent: in `all_copies` and `quorum` those that have lost
  /// data, and in `blocks` all.
  std::set<Copy> lacking;

  std::set<PartitionKey> partitions() const;
};
KnownLosses known_losses(const ClusterSurvey& survey);

/// For each member, the partitions that have fewer than N intact replicas on running members, and
/// lack this member's.
using MissingReplicas = std::map<MemberNumber, std::set<PartitionKey>>;
MissingReplicas missing_replicas(const ClusterSurvey& survey);

/// Returns true if, in one of these partitions, `now` has a loss that `shown` did not have: another
/// copy has lost data, or the kv-node of a copy that had lost some has restarted, perhaps with
/// less.
bool has_loss_grown(const ClusterSurvey& shown, const ClusterSurvey& now,
                    const std::set<PartitionKey>& partitions);

/// Returns the number that changes with each start of the member's kv-node. 0 if it does not
/// answer.
uint64_t life_of(const ClusterSurvey& survey, MemberNumber member);

PartitionKey partition_of(const Copy& copy);

/// One sentence for each kind of loss, with its partitions and keyspaces.
std::vector<std::string> describe(const KnownLosses& losses, const ClusterSurvey& survey);

/// Returns every copy of the members whose kv-node has no verdict on its start.
std::set<Copy> unjudged_copies(const ClusterSurvey& survey);

/// `2, 5, 7`; a long list is cut.
std::string partitions_text(const std::vector<uint64_t>& partitions);

}  // namespace kv
