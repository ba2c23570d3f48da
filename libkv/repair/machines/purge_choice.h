// Decides how much of a partition's dead data can go, given which members answer. Pure.
//
//   scope     needs                                          frees
//   all       every replica, fallback and leaving member,    deleted and expired records
//             and no hint
//   cp        every replica                                  those of cp keyspaces, which have no
//                                                            hints; and expired values, as below
//   values    a majority of the replicas                     the bytes of expired values, which
//                                                            become tombstones
#pragma once

#include <compare>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "libkv/protocol/messages/repair_messages.h"
#include "libkv/ring/view.h"

namespace kv {

enum class PurgeScope : uint8_t { values, cp, all };

/// Something that keeps dead records on the disks.
struct PurgeObstacle {
  enum class Kind : uint8_t {
    away,       ///< The member does not answer, or is not ready to.
    hints,      ///< It has hints to deliver first.
    refilling,  ///< Its replica is behind.
    voters,     ///< A change of the map was not agreed. There is no member.
    full,       ///< Its disk is full, so it has missed records that are dead by now.
    silent,     ///< It is up, but has recently left a question unanswered.
  };
  Kind kind = Kind::away;
  MemberNumber member = 0;
  friend auto operator<=>(const PurgeObstacle&, const PurgeObstacle&) = default;
};
/// Returns the name in kv-repair's report.
const char* to_string(PurgeObstacle::Kind kind);

struct PurgeChoice {
  PurgeScope scope = PurgeScope::all;
  std::vector<MemberNumber> listers;
  std::vector<KeyspaceId> keyspaces, expired_only;  ///< As in msg::DeadKeys.
  friend bool operator==(const PurgeChoice&, const PurgeChoice&) = default;
};

/// The kv-nodes' answers to one PurgeStatus.
using PurgeStatuses = std::map<MemberNumber, msg::PurgeStatusTold>;

struct PurgeFacts {
  const ClusterMap& map;
  const PurgeStatuses& statuses;
  const PurgeStatuses& earlier;  ///< Hints and lags are obstacles only if these have them, too.
};

/// Returns the slots, successors, fallbacks and leaving members of the row.
std::vector<MemberNumber> members_of(const PartitionRow& row);

/// Returns what to list, if anything. Adds what narrows it to `obstacles`.
/// REQUIRES: the map has the partition of `due`.
std::optional<PurgeChoice> choose_purge(const PurgeFacts& facts, const msg::DeadRecords& due,
                                        std::set<PurgeObstacle>* obstacles);

/// The partitions whose purges one member's kv-repair leads. There is a leader for every
/// `members_per_leader` members, but at most eight, since each purge changes the map.
class PurgeShare {
 public:
  PurgeShare() = default;
  /// The share of all partitions.
  static PurgeShare whole() { return {0, 1}; }
  static PurgeShare of(const View& view, MemberNumber self, size_t members_per_leader);
  bool any() const { return leaders_ > 0; }
  bool has(const PartitionKey& key) const { return any() && key.partition % leaders_ == rank_; }

 private:
  PurgeShare(size_t rank, size_t leaders) : rank_(rank), leaders_(leaders) {}
  size_t rank_ = 0, leaders_ = 0;
};

}  // namespace kv
