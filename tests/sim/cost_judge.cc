#include "tests/sim/cost_judge.h"

#include <algorithm>
#include <string>

#include "libkv/node/store/leaves.h"

namespace kv {

void CostJudge::saw_asked(SimHost asker, MemberNumber member, const msg::LeafKeys& ask) {
  const auto [listing, is_new] = listings_.try_emplace({asker, member, ask.id}, ask.leaves);
  if (!is_new || ask.all_leaves) listing->second.reset();
}

void CostJudge::saw_asked(SimHost asker, MemberNumber member, const msg::DeadKeys& ask) {
  listings_[{asker, member, ask.id}].reset();
}

void CostJudge::saw_listed(SimHost asker, MemberNumber member, const msg::LeafKeysTold& told) {
  const auto listing = listings_.find({asker, member, told.id});
  if (listing == listings_.end() || !listing->second || !maps_.newest()) return;
  const std::vector<uint32_t>& leaves = *listing->second;
  for (const msg::KeyDigest& key : told.keys) {
    const uint32_t leaf = leaf_of_key(maps_.newest()->partition_bits, key.keyspace, key.key.view());
    if (!std::ranges::binary_search(leaves, leaf))
      history_.stale(std::string(key.key.view()) + ": overlisted: " + member_name(member) +
                     " lists it, and was not asked for its leaf");
  }
}

}  // namespace kv
