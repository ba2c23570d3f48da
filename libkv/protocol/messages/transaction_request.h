// Facts about a ClientTxn that both clients and coordinators need. Pure.
#pragma once

#include <algorithm>

#include "libkv/base/result.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

inline bool writes(const msg::TxnKey& key) {
  return key.action == msg::TxnAction::put || key.action == msg::TxnAction::remove ||
         key.action == msg::TxnAction::renew;
}

inline bool changes_keys(const msg::ClientTxn& txn) {
  return std::ranges::any_of(txn.keys, [](const msg::TxnKey& key) { return writes(key); });
}

inline bool uses_hold(const msg::ClientTxn& txn) {
  return txn.holds || txn.continues != PutId();
}

/// A hold stops other clients, so it needs the same rights as a change.
inline bool writes(const msg::ClientTxn& txn) {
  return uses_hold(txn) || changes_keys(txn);
}

/// Returns the size of its keys, values and expected values.
size_t transaction_bytes(const msg::ClientTxn& txn);

/// Errors: invalid (it has no key, names a key twice, or is over a limit).
Status check_transaction(const msg::ClientTxn& txn, size_t value_bytes_max);

}  // namespace kv
