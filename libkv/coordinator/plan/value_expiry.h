// Decides when the value of a client's write expires. Pure.
#pragma once

#include "libkv/model/keyspace.h"

namespace kv {

/// Leaves the result in `expires_at`, or else in `ttl`. If neither is set, the value never expires.
/// `Write` is a msg::ClientPut or a msg::TxnKey.
template <typename Write>
void resolve_expiry(const Keyspace& keyspace, Write* write) {
  if (write->never_expires) {
    write->ttl = {};
    write->expires_at = {};
  } else if (write->ttl == Duration::zero() && write->expires_at == WallTime()) {
    write->ttl = keyspace.ttl;
    if (keyspace.ttl == Duration::zero()) write->expires_at = write->earlier_expiry;
  }
}

/// REQUIRES: resolve_expiry() was called.
template <typename Write>
bool will_expire(const Write& write) {
  return write.ttl != Duration::zero() || write.expires_at != WallTime();
}

}  // namespace kv
