// A replica may be the only one in its data centre, or anywhere, that has some write. Before it
// stops being read there, every other replica of its row is therefore compared with all of them.
// That applies when a slot is dropped (lower_copies.h), and when it moves to another data centre.
// The same comparison ends a change of quorums (quorum_change.h).
//
// The row is compared again once a centre counts another number of replicas, after such a move or
// in a raise. Every write has then reached the centre's new majority, by which a later loss of
// data is judged (intact_replicas.h). That matters only for quorums by data centre, and a member
// with a full disk is excused.
//
// Pure.
#pragma once

#include "libkv/ring/cluster_map.h"
#include "libkv/ring/ring_moves.h"

namespace kv {

/// Returns the slot whose next step waits for that comparison, or null.
const Slot* slot_awaiting_sync(const ClusterMap& map, const PartitionRow& row);

/// Returns true if the member owns a replica that must make the comparison.
bool must_sync(const ClusterMap& map, const PartitionKey& key, MemberNumber member);

/// Returns true if each successor in the row is filled, and each owner is dead, or holds the map
/// and has an intact replica that has made any comparison that is due. A replica that is given up
/// need not be intact if it is no longer read, or if its disk is full.
bool is_in_sync(const ClusterMap& map, const PartitionKey& key, const MoveWords& words);

}  // namespace kv
