// The keys that the asker of LeafKeys holds, as hashes of name and record: a walk over the own copy
// strikes those that it meets. What is left is missing here, or differs. Pure.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "libkv/model/merkle_tree.h"

namespace kv {

class HeldKeys {
 public:
  /// `salt`: that of the hashes, where they are short ones; else 0.
  HeldKeys(const std::vector<uint64_t>& hashes, uint64_t salt)
      : salt_(salt), is_met_(hashes.size()) {
    places_.reserve(hashes.size());
    for (const uint64_t hash : hashes)
      places_.emplace_back(hash, static_cast<uint32_t>(places_.size()));
    std::sort(places_.begin(), places_.end());
  }

  /// Returns false where the asker does not hold this record.
  bool meet(KeyspaceId keyspace, BytesView name, const Hash128& digest) {
    uint64_t hash = leaf_hash(keyspace, token_of(keyspace, name), digest);
    if (salt_ != 0) hash = short_hash(hash, salt_);
    const auto found = std::lower_bound(places_.begin(), places_.end(), std::make_pair(hash, 0U));
    if (found == places_.end() || found->first != hash) return false;
    is_met_[found->second] = true;
    return true;
  }
  /// Returns the places of those that were not met, in order.
  std::vector<uint32_t> not_met() const {
    std::vector<uint32_t> places;
    for (uint32_t place = 0; place < is_met_.size(); ++place)
      if (!is_met_[place]) places.push_back(place);
    return places;
  }

 private:
  uint64_t salt_;
  std::vector<std::pair<uint64_t, uint32_t>> places_;  ///< By their hashes.
  std::vector<bool> is_met_;
};

}  // namespace kv
