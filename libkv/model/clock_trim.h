// A record's clock gains an actor with each crash or move of a member that mints for it, and a put
// id with each put that is made again. A purge trims long clocks to the pairs that their siblings
// need.
//
//   [s1.3f:7, s1.a0:2, s2:4, …] {s2:4 → v}   ─▶   [s2:4] {s2:4 → v}
//
// Only a purge may do that (repair/machines/purger.h). The other pairs keep overwritten values from
// returning, for as long as any copy or message has such a value. Pure.
#pragma once

#include <cstddef>

#include "libkv/model/mint.h"

namespace kv {

/// True if the clock has more than `pairs_max` pairs, and a trim would shorten it.
bool has_long_clock(const Record& record, size_t pairs_max);

/// A purge names a record by this, in place of its digest, if its clock is to be trimmed. So no
/// version of a kv-node or kv-repair takes it for a dead one. On the wire: never change.
inline Hash128 trim_digest(Hash128 digest) {
  digest.high = ~digest.high;
  return digest;
}

/// Trims the clock of a record that `member` stores. If its own actor goes, the birth mark goes
/// too: the actor's counter would start again.
void trim_clock(StoredRecord* stored, MemberNumber member);

}  // namespace kv
