#include "libkv/protocol/messages/transaction_request.h"

#include <set>

#include "libkv/base/json_text.h"
#include "libkv/base/limits.h"

namespace kv {

size_t transaction_bytes(const msg::ClientTxn& txn) {
  size_t bytes = 0;
  for (const msg::TxnKey& each : txn.keys)
    bytes += each.key.size() + each.value.size() + each.expected.size();
  return bytes;
}

Status check_transaction(const msg::ClientTxn& txn, size_t value_bytes_max) {
  const auto over = [](const char* what, size_t count, const char* unit, size_t limit) {
    return fail(ErrorKind::invalid, std::string("a ") + what + " of " + std::to_string(count) +
                                        " " + unit + " is over the limit of " +
                                        std::to_string(limit));
  };
  if (txn.keys.empty()) return fail(ErrorKind::invalid, "a transaction needs at least one key");
  if (txn.keys.size() > limits::transaction_keys_max)
    return over("transaction", txn.keys.size(), "keys", limits::transaction_keys_max);
  const size_t bytes_max = limits::transaction_bytes_for(value_bytes_max);
  if (const size_t bytes = transaction_bytes(txn); bytes > bytes_max)
    return over("transaction", bytes, "bytes", bytes_max);
  if (txn.holds && (changes_keys(txn) || txn.continues != PutId()))
    return fail(ErrorKind::invalid, "a hold cannot change keys, or continue another hold");
  std::set<BytesView> named;
  for (const msg::TxnKey& each : txn.keys) {
    if (each.key.empty()) return fail(ErrorKind::invalid, "a key must not be empty");
    if (each.key.size() > limits::key_bytes_max)
      return over("key", each.key.size(), "bytes", limits::key_bytes_max);
    if (each.value.size() > value_bytes_max)
      return over("value", each.value.size(), "bytes", value_bytes_max);
    if (each.ttl < Duration::zero()) return fail(ErrorKind::invalid, "a ttl must not be negative");
    if (!each.expected.empty() && each.condition != ConditionKind::value)
      return fail(ErrorKind::invalid, "an expected value needs the condition that compares it");
    if (named.insert(each.key.view()).second) continue;
    std::string text = "the key ";
    append_json_string(text, each.key.view());
    return fail(ErrorKind::invalid,
                text + " is named twice: name it once, with both its condition and its change");
  }
  return {};
}

}  // namespace kv
