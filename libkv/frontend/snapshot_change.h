// Writes to linearizable keys that take effect only if the key is still as it was read. Pure.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "libkv/frontend/put_ttl.h"
#include "libkv/model/register.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

/// Sets the condition of a msg::ClientPut or msg::TxnKey.
template <typename Write>
void require_unchanged(const Record& read, Write* write) {
  write->condition = read.siblings.empty() ? ConditionKind::absent : ConditionKind::version;
  if (!read.siblings.empty()) write->version = version_in(read.context).value_or(Version());
}

/// Returns true if the options would make the stored value expire later than it does.
inline bool extends_expiry(const ExpiryOptions& options, const Sibling& stored, WallTime now) {
  if (!stored.expiry || !options.is_set()) return false;
  // The value's timestamp is in the cluster's past.
  return options.never ||
         *stored.expiry <= std::max(now, stored.timestamp) +
                               std::chrono::ceil<std::chrono::microseconds>(*options.ttl);
}

/// Returns true if change_of_snapshot() may depend on `now`. It does not if the ttl is at least as
/// long as the one with which the value was written.
inline bool needs_cluster_time(const msg::KeyRecord& read, const ExpiryOptions& options) {
  return options.ttl && std::ranges::any_of(read.record.siblings, [&](const Sibling& stored) {
           return stored.expiry && !extends_expiry(options, stored, WallTime());
         });
}

/// Returns the part of a transaction that gives the key `value`, or deletes it if there is none.
/// If the value stays the same, the key may be one that the caller only reads. So it is written
/// only to move its expiry later, and otherwise checked. `now` must not be ahead of the
/// cluster's time, or an expiry could be shortened.
inline msg::TxnKey change_of_snapshot(const msg::KeyRecord& read, std::optional<std::string> value,
                                      const ExpiryOptions& expiry, WallTime now) {
  const bool exists = !read.record.siblings.empty();
  msg::TxnKey key{.key = read.key, .action = msg::TxnAction::check};
  require_unchanged(read.record, &key);
  if (exists && !value) key.action = msg::TxnAction::remove;
  if (value && (!exists || *value != read.record.siblings[0].value.view() ||
                extends_expiry(expiry, read.record.siblings[0], now))) {
    key.action = msg::TxnAction::put;
    key.value = SharedBytes(std::move(*value));
    set_expiry_of_edit(expiry, read.record, Renewal::by_keyspace, &key);
  }
  return key;
}

}  // namespace kv
