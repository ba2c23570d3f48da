// The cluster map as bytes. What is decoded has been checked: its limits while it is read, its
// rules by check() (ring/cluster_map.h). Pure.
//
// On disk and on the wire: never change; fields are only added at the end, and a decoder passes
// over those it does not know. A greater format number is refused. All formats have the
// same layout; each was introduced so that older releases refuse what they would misread. A map is
// written in format 6 if its reader must be of 0.8.0, and otherwise in format 5.
//
//   map        [1 to 6, cluster id (16 bytes), epoch, partition bits, members, voters, placements,
//               keyspaces, reason]
//                then the clients, the dropped keyspaces, whether moves are paused, the revoked
//                keys, the members' release (6 if absent), and the epoch of a downgrade, as
//                far as one is set
//   member     [number, dc, rack, host, endpoints by daemon, weight, state, store id]
//   placement  [id, n, counts, table]       counts: flat array, dc, copies, …; table: Q rows
//                then `grows`, the target N, its counts, the origin of N, and the losses (a flat
//                array: partition, epoch, …), as far as one of them is set
//   row        [changed, owners, fallbacks, leaving, moves, purge round, floor]
//                the last two are missing where there was no purge
//                moves: flat array, index of the slot, successor, stage, … (stable slots are not
//                listed)
//   keyspace   [id, name, kind, placement, r, w, flags, ttl in nanoseconds, created]
//                flags  1: strict, 2: last write wins, 4: read-only, 8: protected,
//                       16: may have intents, 32: transactions are ending, 64: large transactions,
//                       128: has a loss
//                then the quorums of R and W, the target R and W, the separator and the fields of
//                key groups, the size limit, and the pending quorums, as far as one is set
//   pending    [earlier Ws, whether it awaits hints, R (0: none), the quorum of R]
//                earlier Ws: flat array, N - W, quorum, …
//   client     [name, public key (32 bytes), role, names of keyspaces]
#pragma once

#include <string>

#include "libkv/base/result.h"
#include "libkv/codec/msgpack_reader.h"
#include "libkv/codec/msgpack_writer.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

/// Returns the form in which members store and exchange the map. A member that is older than
/// ClusterMap::release_needed() refuses it.
std::string encode_map(const ClusterMap& map);
/// Returns the form for commands and backups. They handle no intents, so they only need to
/// understand the map's fields.
std::string encode_map_for_commands(const ClusterMap& map);
/// Errors: corrupt (it does not parse, or breaks a rule of check()), format.
Result<ClusterMap> decode_map(BytesView bytes);

}  // namespace kv
