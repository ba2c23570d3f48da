// Writes to linearizable keys that take effect only if the key is still as it was read. Pure.
#pragma once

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

/// Returns the part of a transaction that gives the key `value`, or deletes it if there is none.
/// If the value stays the same, the key is only checked.
inline msg::TxnKey change_of_snapshot(const msg::KeyRecord& read, std::optional<std::string> value,
                                      const ExpiryOptions& expiry) {
  const bool exists = !read.record.siblings.empty();
  msg::TxnKey key{.key = read.key, .action = msg::TxnAction::check};
  require_unchanged(read.record, &key);
  if (exists && !value) key.action = msg::TxnAction::remove;
  if (value && (!exists || *value != read.record.siblings[0].value.view())) {
    key.action = msg::TxnAction::put;
    key.value = SharedBytes(std::move(*value));
    set_expiry_of_edit(expiry, read.record, Renewal::by_keyspace, &key);
  }
  return key;
}

}  // namespace kv
