// Finds the transaction with which kv-txn --sync makes a prefix equal to its input. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "libkv/command/keys/transaction_text.h"

namespace kv {

struct SyncPlan {
  /// In key order. Each depends on its line's context, or else on the version that was read.
  std::vector<msg::TxnKey> changes;
  /// A line for each change: `+`, `~` or `-`, a space, and the key.
  std::string difference;
  /// The keys that stay although the input lacks them, because they are newer than its export.
  size_t newer_keys = 0;
};

/// Errors: invalid (there is no line, or a key is repeated or outside the prefix).
Status check_wanted(BytesView prefix, const WantedKeys& wanted);

/// `present` is a snapshot of the prefix. Errors: conflict (lines were removed from an export, and
/// the keys that would be deleted are no longer those). REQUIRES: check_wanted() accepts the lines.
Result<SyncPlan> plan_sync(const WantedKeys& wanted, std::span<const msg::KeyRecord> present);

}  // namespace kv
