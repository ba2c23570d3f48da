#include "libkv/repair/machines/damaged_copies.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"

namespace kv {

void DamagedCopies::set(const std::vector<PartitionKey>& damaged, Instant now) {
  std::erase_if(copies_, [&](const auto& each) { return !kv::contains(damaged, each.first); });
  for (const PartitionKey& partition : damaged) copies_.try_emplace(partition, Copy{{}, now, now});
}

std::vector<PartitionKey> DamagedCopies::list() const {
  std::vector<PartitionKey> partitions;
  partitions.reserve(copies_.size());
  for (const auto& [partition, copy] : copies_) partitions.push_back(partition);
  return partitions;
}

bool DamagedCopies::needs_salvage(const PartitionKey& partition, MemberNumber member,
                                  Instant now) const {
  // A salvage reads both copies through. It is repeated sooner only while the peer is awaited.
  constexpr Duration kLookAgainAfter = 3s;
  const auto& salvages = copies_.at(partition).salvages;
  const auto found = salvages.find(member);
  if (found == salvages.end()) return true;
  const Peer& peer = found->second.peer;
  const bool is_awaited = peer.refills || (peer.is_damaged && member < self_ && !peer.overlaps);
  return now - found->second.at >= (is_awaited ? kLookAgainAfter : settings_.salvage_holds / 2);
}

void DamagedCopies::note_salvage(const PartitionKey& partition, MemberNumber member, Peer peer,
                                 Instant now) {
  const auto copy = copies_.find(partition);
  if (copy != copies_.end()) copy->second.salvages[member] = {peer, now};
}

bool DamagedCopies::may_mend(const PartitionKey& partition, const std::set<MemberNumber>& others,
                             Instant now) const {
  const Copy& copy = copies_.at(partition);
  if (now < copy.ask_at || KV_PLANTED(never_mend)) return false;
  if (KV_PLANTED(mend_alone) && !copy.salvages.empty()) return true;
  bool has_source = false, waits = false;
  for (const MemberNumber member : others) {
    const auto found = copy.salvages.find(member);
    if (found == copy.salvages.end() || now - found->second.at >= settings_.salvage_holds)
      return false;
    const Peer& peer = found->second.peer;
    has_source = has_source || (!peer.refills && !peer.overlaps && !peer.is_behind);
    waits = waits || peer.refills || (peer.is_damaged && member < self_);
  }
  return has_source && (!waits || now - copy.since >= settings_.wait_for_others);
}

bool DamagedCopies::is_beyond_repair(const PartitionKey& partition,
                                     const std::set<MemberNumber>& others) const {
  const auto& salvages = copies_.at(partition).salvages;
  return std::ranges::all_of(others, [&salvages](MemberNumber member) {
    const auto found = salvages.find(member);
    return found != salvages.end() && found->second.peer.overlaps;
  });
}

void DamagedCopies::note_asked(const PartitionKey& partition, Instant now) {
  copies_.at(partition).ask_at = now + settings_.ask_again_after;
}

void DamagedCopies::note_busy(const PartitionKey& partition, Instant now) {
  if (contains(partition)) copies_.at(partition).ask_at = now;
}

}  // namespace kv
