// The cluster map as bytes. What is decoded has been checked: its limits while it is read, its
// rules by check() (ring/cluster_map.h). Pure.
//
// On disk and on the wire: never change; fields are only added at the end, and a decoder passes
// over those it does not know. A greater format number is refused. Formats 1 to 5 have
// the same layout. Each was introduced so that older releases refuse what they would misread.
//
//   map        [1 to 5, cluster id (16 bytes), epoch, partition bits, members, voters, placements,
//               keyspaces, reason]
//                then the clients, the dropped keyspaces, whether moves are paused, the revoked
//                keys, and the members' release (6 if absent), as far as one is set
//   member     [number, dc, rack, host, endpoints by daemon, weight, state, store id]
//   placement  [id, n, counts, table]       counts: flat array, dc, copies, …; table: Q rows
//                then `grows` and the target N, as far as one of them is set
//   row        [changed, owners, fallbacks, leaving, moves, purge round, floor]
//                the last two are missing where there was no purge
//                moves: flat array, index of the slot, successor, stage, … (stable slots are not
//                listed)
//   keyspace   [id, name, kind, placement, r, w, flags, ttl in nanoseconds, created]
//                flags  1: strict, 2: last write wins, 4: read-only, 8: protected,
//                       16: may have intents, 32: transactions are ending, 64: large transactions
//                then the quorums of R and W, the target R and W, and the separator and the fields
//                of key groups, as far as one is set
//   client     [name, public key (32 bytes), role, names of keyspaces]
#pragma once

#include <string>

#include "libkv/base/result.h"
#include "libkv/codec/msgpack_reader.h"
#include "libkv/codec/msgpack_writer.h"
#include "libkv/ring/cluster_map.h"

namespace kv {

std::string encode_map(const ClusterMap& map);
/// Errors: corrupt (it does not parse, or breaks a rule of check()), format.
Result<ClusterMap> decode_map(BytesView bytes);

}  // namespace kv
