// What one page of a scan is planned with: the partitions that may have its keys, and how their
// members look from here. Whom to ask, and whether those who answered are enough.
//
// A page is complete where, for every partition, R of its slots answered; where hints count, a
// fallback stands in for each slot that is down, but for the last. With each-quorum a partition
// needs a majority of its slots in every data centre. Pure.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "libkv/coordinator/plan/quorum.h"
#include "libkv/coordinator/plan/routing.h"
#include "libkv/model/token.h"
#include "libkv/ring/view.h"

namespace kv {

struct ScanPlan {
  MapPointer map;  ///< Keeps the others alive.
  const Keyspace* keyspace = nullptr;
  const Placement* placement = nullptr;
  PartitionSpan span;  ///< That are read: all, those that the client names, or that of a key group.
  size_t readers = 0;  ///< How many members read a slot of these.
  std::map<MemberNumber, Candidate> candidates;
  std::map<MemberNumber, Candidate> unread;      ///< The members of moving slots that are not read.
  Duration patience = limits::patience_default;  ///< With a silent member (patience.h).

  std::span<const PartitionRow> rows() const {
    return std::span(placement->table).subspan(span.size() > 0 ? span.first : 0, span.size());
  }
};

/// REQUIRES: the keyspace is one of the map's, which has its placement's whole table.
ScanPlan scan_plan_for(const MapPointer& map, const Keyspace& keyspace,
                       const msg::ClientScan& request, const Routing& routing, Instant now);

/// Returns the rule of each of the plan's rows, as quorum_for() does.
Result<std::vector<QuorumRule>> rules_of_rows(const ScanPlan& plan, uint8_t r);

struct ScanQuorum {
  std::span<const QuorumRule> rules;  ///< For each of the plan's rows.
  bool hints_count = false;
  bool with_spares = false;            ///< Also members that are not needed.
  const std::set<MemberNumber>& gone;  ///< Asked, and failed to answer.
  /// A partition needs no whole copy if all its slots answer: it has none.
  bool takes_lost = false;
};

/// So many live readers as give each partition R, the nearest and quickest; for partitions with a
/// slot that is down (or gone) all live readers and fallbacks; for partitions that would lack R,
/// the readers that stop; for those that would lack it still, the readers
/// that are not up.
std::set<MemberNumber> members_to_ask(const ScanPlan& plan, const ScanQuorum& quorum);

/// The members that answer now, each with the partitions in which its copy refills.
using Answering = std::map<MemberNumber, const std::set<PartitionId>*>;
/// How many partitions lack R.
size_t partitions_lacking(const ScanPlan& plan, const ScanQuorum& quorum,
                          const Answering& answering);
/// Returns the data centres in which a partition lacks its majority. REQUIRES: each-quorum.
std::set<std::string> dcs_lacking(const ScanPlan& plan, const ScanQuorum& quorum,
                                  const Answering& answering);

/// The partitions in which members that were not read could have acknowledged a write on their own,
/// and those that have a recorded loss.
struct ScanGaps {
  size_t partitions = 0;
  std::set<MemberNumber> members;
};
/// `hints` are the members whose hints were read before `replicas` were asked.
ScanGaps gaps_of(const ScanPlan& plan, const Answering& replicas, const Answering& hints);

/// Whether what the member says of the partition is to be believed: it is a reader of it, or, where
/// hints count, a fallback.
bool speaks_for(const ScanPlan& plan, MemberNumber member, PartitionId partition, bool hints_count);

}  // namespace kv
