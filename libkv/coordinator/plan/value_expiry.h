// Decides when the value of a client's write expires. Pure.
#pragma once

#include "libkv/model/keyspace.h"

namespace kv {

/// Leaves the result in `expires_at`, or else in `ttl`. If neither is set, the value never expires.
/// The keyspace's time to live renews an edited value, but never shortens its life.
/// `Write` is a msg::ClientPut or a msg::TxnKey.
template <typename Write>
void resolve_expiry(const Keyspace& keyspace, WallTime now, Write* write) {
  if (write->never_expires) {
    write->ttl = {};
    write->expires_at = {};
  } else if (write->ttl == Duration::zero() && write->expires_at == WallTime()) {
    if (keyspace.ttl == Duration::zero() ||
        write->earlier_expiry > now + std::chrono::ceil<WallTime::duration>(keyspace.ttl)) {
      write->expires_at = write->earlier_expiry;
    } else {
      write->ttl = keyspace.ttl;
    }
  }
}

/// REQUIRES: resolve_expiry() was called.
template <typename Write>
bool will_expire(const Write& write) {
  return write.ttl != Duration::zero() || write.expires_at != WallTime();
}

}  // namespace kv
