// An expired value of an ap keyspace can be *stripped*: its replicas replace it with a tombstone of
// the same version. That frees its bytes while its purge has to wait, as for a member that is down.
//
// It needs no purge round. Of two siblings with one dot, every release merges to the tombstone
// (is_older() in record.h), so the stripped record replaces the full one wherever they meet. Pure.
#pragma once

#include "libkv/model/record.h"

namespace kv {

/// A purge names a record by this, in place of its digest, if it is to be stripped. So no version
/// of a kv-node drops it. On the wire: never change.
inline Hash128 strip_digest(Hash128 digest) {
  digest.low = ~digest.low;
  return digest;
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
