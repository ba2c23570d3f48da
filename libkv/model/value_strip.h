// An expired value of an ap keyspace can be *stripped*: its replicas replace it with a tombstone of
// the same version. That frees its bytes while its purge has to wait, as for a member that is down.
//
// It needs no purge round. Of two siblings with one dot, every release merges to the tombstone
// (is_older() in record.h), so the stripped record replaces the full one wherever they meet. Pure.
#pragma once

#include <algorithm>

#include "libkv/model/record.h"

namespace kv {

/// A purge names a record by this, in place of its digest, if it is to be stripped. So no version
/// of a kv-node drops it. On the wire: never change.
inline Hash128 strip_digest(Hash128 digest) {
  digest.low = ~digest.low;
  return digest;
}

/// Returns when the record is wholly dead, or WallTime::max() if it never is, or has no values.
inline WallTime strippable_at(const Record& record) {
  if (record.value_bytes() == 0) return WallTime::max();
  WallTime last{};
  for (const Sibling& sibling : record.siblings)
    if (!sibling.tombstone) last = std::max(last, sibling.expiry.value_or(WallTime::max()));
  return last;
}

/// REQUIRES: the record is dead, and not linearizable.
inline void strip_values(Record* record) {
  for (Sibling& sibling : record->siblings) {
    sibling.tombstone = true;
    sibling.value = {};
    sibling.expiry.reset();
  }
}

}  // namespace kv
