// Finds the transaction with which kv-txn --sync makes a prefix equal to its input. Pure.
#pragma once

#include <functional>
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

/// `cluster_time` is called only for a line with an expiry. Errors: its own; invalid (there is no
/// line, a key is repeated or outside the prefix, or an expiry has passed).
Status check_wanted(BytesView prefix, const WantedKeys& wanted,
                    const std::function<Result<WallTime>()>& cluster_time);

/// `present` is a snapshot of the prefix. Errors: conflict (the input is an export, and would
/// change a key that is newer than it). REQUIRES: check_wanted() accepts the lines.
Result<SyncPlan> plan_sync(const WantedKeys& wanted, std::span<const msg::KeyRecord> present);

}  // namespace kv
