// Judges in which partitions the clients of each data centre cannot read or write, with each
// keyspace's own R and W. Pure.
#pragma once

#include <map>
#include <set>
#include <string>

#include "libkv/command/status/cluster_survey.h"

namespace kv {

struct Outage {
  std::set<uint64_t> reads, writes;  ///< The partitions in which they fail.
  std::set<std::string> keyspaces;   ///< Those in which any fail.
  /// The only majority of a cp partition includes a full disk, which cannot catch up on a key.
  bool some_cp_reads = false;

  size_t count() const { return reads.size() + writes.size(); }
  friend bool operator==(const Outage&, const Outage&) = default;
};

using OutagesByDc = std::map<std::string, Outage>;

/// Returns an entry for each data centre in which a coordinator runs. The clients of the others
/// must turn elsewhere, so those have an entry only for the keyspaces that no other centre serves.
/// A centre is judged by its best coordinator, among those that the settings name if there are any.
/// If `stopped` is not 0, the result is for the cluster without that member.
OutagesByDc outages(const ClusterSurvey& survey, MemberNumber stopped = 0);

/// Returns the partitions in which the member may have the only copy of an acknowledged put.
std::set<uint64_t> sole_copies(const ClusterSurvey& survey, MemberNumber member);

}  // namespace kv
