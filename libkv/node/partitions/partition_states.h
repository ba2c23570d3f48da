// The state of each partition here: the member's slots by its map, and how far its copies may be
// trusted. Lives on the loop's thread.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "libkv/model/token.h"
#include "libkv/node/formats/stored_hint.h"
#include "libkv/node/partitions/filling.h"
#include "libkv/node/partitions/hint_tally.h"
#include "libkv/node/partitions/owed.h"
#include "libkv/node/partitions/record_tally.h"
#include "libkv/node/partitions/refilling.h"
#include "libkv/node/partitions/rounds.h"
#include "libkv/node/partitions/standing.h"
#include "libkv/protocol/messages/answer.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// The partition of a key, and the member's standing in it.
struct Placed {
  PartitionKey partition;
  Token token = 0;
  RecordKind kind = RecordKind::causal;
  Standing standing;
};

struct PartitionStates {
  /// `restarted` is as in RecordTally.
  PartitionStates(MemberNumber the_member, std::optional<WallTime> restarted)
      : member(the_member), tally(restarted) {}

  Epoch epoch() const { return map ? map->epoch : 0; }

  /// no_map, invalid (the key), not_found (the keyspace), stale_epoch, refilling (the copy is
  /// outdated), or ok with `*placed`.
  /// REQUIRES: planned <= epoch().
  Answer place(Epoch planned, KeyspaceId keyspace, BytesView key, Placed* placed) const;
  /// The same for a partition.
  Answer place(Epoch planned, const PartitionKey& partition, Standing* standing) const;

  /// The partitions in which this member holds own data by the map.
  std::vector<PartitionKey> held() const;
  /// The members of a partition's slots, but for this one.
  std::vector<MemberNumber> others(const PartitionRow& row) const;

  /// Returns the part of the keyspace's size limit that falls to the partitions of this member.
  uint64_t share_of_limit(const Keyspace& keyspace) const;
  /// Returns true if the keyspace has a size limit, and this member has used up its share.
  bool is_at_limit(KeyspaceId keyspace) const;

  /// Takes the next map.
  void set_map(MapPointer next);
  /// Takes note of the partitions that this member comes to stand in by the next map. Before it is
  /// taken.
  void note_new_standings(const ClusterMap& next, Instant now);
  /// The moment since which the member stands in the partition; `start`, if that is later.
  Instant stands_since(const PartitionKey& partition, Instant start) const;

  /// The purge round that own records are sent with: the map's, or that of the copy, where it may
  /// be older than the map.
  Round round_of(const PartitionKey& partition) const;
  /// Below it a record that comes is refused: it was read before a purge that has happened here.
  Round floor_of(const PartitionKey& partition, bool as_hint,
                 RecordKind kind = RecordKind::causal) const;
  /// The hint was delivered before a purge, and is back as this disk was set back.
  bool is_stale(const PartitionKey& partition, const StoredHint& hint) const {
    return hint.stored.round < floor_of(partition, false);
  }

  /// True if this copy takes part in no round for linearizable keys (registers.h).
  bool is_silent(const PartitionKey& partition) const {
    return in_doubt || refilling.is_silent(partition);
  }
  /// True if the copy refills. One that has caught up counts for reads of sloppy keyspaces.
  bool lacks_keys(KeyspaceId id, const PartitionKey& partition) const {
    if (!refilling.has_caught_up(partition)) return refilling.contains(partition);
    const Keyspace* keyspace = map->keyspace(id);
    return keyspace == nullptr || keyspace->kind != KeyspaceKind::ap || keyspace->strict;
  }

  /// True if only the overdue verdict keeps the copy from counting, so a sloppy read may use it.
  bool is_merely_unjudged(const PartitionKey& partition) const {
    return in_doubt && doubt_is_overdue && has_counted && !refilling.contains(partition);
  }

  const MemberNumber member;
  MapPointer map;
  Rounds rounds;
  RecordTally tally;
  Refilling refilling;
  Filling filling;
  bool in_doubt = false;  ///< Whether it has lost anything is not known yet: as if it refilled.
  bool doubt_is_overdue = false;  ///< A verdict usually comes sooner: sloppy requests go on.
  bool has_counted = false;       ///< The directory has counted at an earlier start.
  uint64_t life = 0;              ///< As in msg::OwedTold.
  /// Copies that have missed a purge. They serve nothing until they are dropped or adopted.
  std::set<PartitionKey> outdated;
  /// Copies with a block that fails its checksum. They serve all other keys (mending.h).
  std::set<PartitionKey> damaged;
  Owed owed;
  HintTally hint_tally;

 private:
  std::map<PartitionKey, Instant> stands_since_;  // Where that is later than the start.
  std::map<PlacementId, uint64_t> held_counts_;
  bool has_limits_ = false;
};

}  // namespace kv
