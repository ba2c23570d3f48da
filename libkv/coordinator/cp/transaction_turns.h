// Lets a coordinator's transactions that share a key run one after the other, in the order of their
// arrival. They would otherwise abort each other, and waste the rounds of their locks. This is only
// an optimisation: the locks keep transactions apart, and one may begin before its turn.
//
// Transactions are named by rising numbers. Pure. Not thread-safe.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "libkv/base/hash.h"
#include "libkv/protocol/messages/client_messages.h"

namespace kv {

class TransactionTurns {
 public:
  /// Returns true if it has its turn at once.
  bool add(uint64_t number, KeyspaceId keyspace, const msg::ClientTxn& txn) {
    for (const msg::TxnKey& each : txn.keys) {
      const uint64_t key = hash64(each.key.view(), keyspace);
      keys_[number].push_back(key);
      queues_.emplace(key, number);
    }
    return has_turn(number);
  }

  /// Returns the transactions that share a key with it, and have their turn now.
  std::set<uint64_t> remove(uint64_t number) {
    std::set<uint64_t> next;
    const auto keys = keys_.extract(number);
    if (!keys) return next;
    for (const uint64_t key : keys.mapped()) queues_.erase({key, number});
    for (const uint64_t key : keys.mapped()) next.insert(first_of(key));
    std::erase_if(next, [this](uint64_t first) { return first == 0 || !has_turn(first); });
    return next;
  }

 private:
  uint64_t first_of(uint64_t key) const {
    const auto first = queues_.lower_bound({key, 0});
    return first != queues_.end() && first->first == key ? first->second : 0;
  }
  bool has_turn(uint64_t number) const {
    return std::ranges::all_of(keys_.at(number),
                               [&](uint64_t key) { return first_of(key) == number; });
  }

  std::map<uint64_t, std::vector<uint64_t>> keys_;  ///< The hashes of each transaction's keys.
  std::set<std::pair<uint64_t, uint64_t>> queues_;  ///< Pairs of a key and a transaction.
};

}  // namespace kv
