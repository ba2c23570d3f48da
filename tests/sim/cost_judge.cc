#include "tests/sim/cost_judge.h"

#include <algorithm>
#include <string>

#include "libkv/node/store/leaves.h"
#include "libkv/repair/machines/pace.h"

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

void CostJudge::saw_asked(SimHost asker, MemberNumber member, const msg::StreamPage& ask,
                          Instant now) {
  constexpr int kRestsAStep = 4;
  constexpr Duration kRestMax = 2s;
  const Page last = std::exchange(pages_[{asker, member, ask.partition}], {ask.id, now, {}});
  if (ask.after.key.empty() || !last.told || !last.is_beside_clients) return;
  const Duration step = *last.told - last.asked;
  if (now - *last.told >= std::min(kRestsAStep * step, kRestMax)) return;
  history_.stale("member " + std::to_string(asker) + ": hurried: it streams partition " +
                 std::to_string(ask.partition.partition) + " from " + member_name(member) +
                 " without a rest");
}

void CostJudge::saw_page(SimHost asker, MemberNumber member, const msg::StreamPageTold& told,
                         Instant now) {
  for (auto& [stream, page] : pages_) {
    if (std::get<0>(stream) != asker || std::get<1>(stream) != member || page.id != told.id)
      continue;
    page.told = page.told.value_or(now);
    page.is_beside_clients = page.is_beside_clients && serves_clients(told.clients);
  }
}

}  // namespace kv
