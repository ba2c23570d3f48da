#include "libkv/repair/machines/refills.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/ring/intact_replicas.h"
#include "libkv/ring/map_change.h"
#include "libkv/ring/row_sync.h"

namespace kv {

std::vector<RepairTask> Refills::on_listed(const msg::OwedTold& listed) {
  if (std::exchange(life_, listed.life) != listed.life) {
    refilling_.clear();
    incomplete_.clear();
  }
  const std::map<PartitionKey, Epoch> were_incomplete = std::exchange(incomplete_, {});
  for (const PartitionKey& partition : listed.incomplete) {
    const auto known = were_incomplete.find(partition);
    incomplete_[partition] = known != were_incomplete.end() ? known->second : listed.epoch;
    // A replica that has only now lost data needs new proofs, whatever it was listed for before.
    if (known == were_incomplete.end()) refilling_.erase(partition);
  }
  accepted_ = {listed.accepted.begin(), listed.accepted.end()};
  std::erase_if(consent_at_,
                [this](const auto& each) { return !accepted_.contains(each.first.first); });
  const bool moves_are_paused = peers_.view().map && peers_.view().map->moves_paused;
  const std::map<PartitionKey, Instant> before = std::exchange(refilling_, {});
  std::vector<RepairTask> tasks;
  for (const PartitionKey& partition : listed.refilling) {
    const auto known = before.find(partition);
    const Instant since = refilling_[partition] =
        known != before.end() ? known->second : calls_.now();
    const bool fills = peers_.filled_slot(partition) != nullptr;
    if (moves_are_paused && fills) continue;
    // Nothing else compares a successor's replica, so it must look for the end of a peer's refill.
    for (const MemberNumber peer : sources_of(partition, since))
      if (const RepairTask task{partition, peers_.self(), peer};
          !proofs_.is_level_since(task, since) ||
          (fills && !proofs_.is_whole_since({partition, peer}, since)))
        tasks.push_back(task);
  }
  return tasks;
}

std::map<MemberNumber, std::vector<PartitionKey>> Refills::wanted_consents() const {
  std::map<MemberNumber, std::vector<PartitionKey>> wanted;
  for (const auto& [partition, since] : refilling_) {
    if (!accepted_.contains(partition) || !is_level_with_all(partition, since)) continue;
    for (const MemberNumber peer : peers_.sources(partition))
      if (!is_covered_by_consent({partition, peer}, since)) wanted[peer].push_back(partition);
  }
  return wanted;
}

Task<std::vector<RepairTask>> Refills::ask_for_consents(MemberNumber peer,
                                                        std::vector<PartitionKey> partitions) {
  const Instant asked = calls_.now();
  const msg::OwedTold answer = co_await calls_.ask(peer, msg::OwedList());
  if (answer.answer != Answer::ok) co_return {};
  std::vector<RepairTask> tasks;
  const std::set<PartitionKey> accepted(answer.accepted.begin(), answer.accepted.end());
  std::set<PartitionKey> not_whole(answer.incomplete.begin(), answer.incomplete.end());
  not_whole.insert(answer.damaged.begin(), answer.damaged.end());
  for (const PartitionKey& partition : partitions) {
    if (accepted.contains(partition)) {
      consent_at_[{partition, peer}] = asked;
      tell_if_level(partition);
    } else if (!not_whole.contains(partition)) {
      // The peer's refill has ended meanwhile. Another exchange shows that it is whole.
      tasks.push_back({partition, peers_.self(), peer});
    }
  }
  co_return tasks;
}

bool Refills::began_after(const PartitionKey& partition, Instant then) const {
  const auto since = refilling_.find(partition);
  return since != refilling_.end() && since->second > then;
}

std::set<MemberNumber> Refills::sources_of(const PartitionKey& partition, Instant since) const {
  return needs_whole_source(partition, since) ? peers_.other_slots(partition)
                                              : peers_.sources(partition);
}

/// Returns true if the own replica has lost data, or is being filled from one that has.
bool Refills::needs_whole_source(const PartitionKey& partition, Instant since) const {
  const Placement* placement =
      peers_.view().map ? peers_.view().map->placement(partition.placement) : nullptr;
  if (placement == nullptr || !is_used(*peers_.view().map, *placement)) return false;
  if (peers_.filled_slot(partition) == nullptr)
    return incomplete_.contains(partition) && !KV_PLANTED(hide_losses);
  return !KV_PLANTED(fill_from_a_part) &&
         std::ranges::any_of(peers_.sources(partition), [&](MemberNumber peer) {
           return proofs_.is_level_since({partition, peers_.self(), peer}, since) &&
                  !proofs_.is_whole_since({partition, peer}, since);
         });
}

/// One whole source is enough, unless the copies that are dead or have lost data form a write
/// quorum of a cp or strict keyspace: they may have acknowledged writes that no other copy has.
bool Refills::has_whole_sources(const PartitionKey& partition, Instant since) const {
  const ClusterMap& map = *peers_.view().map;
  const IntactReplicas intact(map, partition, [&](MemberNumber member) {
    return proofs_.is_whole_since({partition, member}, since);
  });
  if (intact.count() == 0) return false;
  if (KV_PLANTED(let_the_dead_excuse_losses) &&
      std::ranges::any_of(intact.slots(),
                          [&map](const Slot& slot) { return map.is_dead(slot.owner); }))
    return true;
  return std::ranges::none_of(keyspaces_with_loss(map, partition.placement, intact),
                              [](const Keyspace* keyspace) { return stops_at_loss(*keyspace); });
}

/// Returns true if no sloppy keyspace has a known loss in the partition that the map lacks. A
/// record from before the own replica lost its data does not count, as an admin may be about to
/// accept it.
bool Refills::is_loss_recorded(const PartitionKey& partition, Instant since) {
  const ClusterMap& map = *peers_.view().map;
  if (map.release < 8 || KV_PLANTED(forget_sloppy_losses)) return true;
  const IntactReplicas intact(map, partition, [&](MemberNumber member) {
    const auto found = proofs_.caught_up.find({partition, peers_.self(), member});
    return proofs_.is_whole_since({partition, member}, since) ||
           (found != proofs_.caught_up.end() && found->second.began >= since &&
            found->second.peer_is_whole);
  });
  const std::map<PartitionId, Epoch>& losses = map.placement(partition.placement)->losses;
  const auto loss = losses.find(partition.partition);
  const auto lost = incomplete_.find(partition);
  const bool is_recent =
      loss != losses.end() && (lost == incomplete_.end() || loss->second >= lost->second);
  bool is_recorded = true;
  for (const Keyspace* keyspace : keyspaces_with_loss(map, partition.placement, intact)) {
    if (stops_at_loss(*keyspace) || (is_recent && keyspace->has_loss)) continue;
    unrecorded_losses_[partition].insert(keyspace->id);
    is_recorded = false;
  }
  return is_recorded;
}

void Refills::record_losses() {
  std::set<PartitionKey> partitions;
  std::set<KeyspaceId> keyspaces;
  for (auto& [partition, harmed] : std::exchange(unrecorded_losses_, {})) {
    if (!refilling_.contains(partition) || has_consent(partition)) continue;
    partitions.insert(partition);
    keyspaces.merge(harmed);
  }
  if (partitions.empty() || (proposal_ && !proposal_->is_done())) return;
  proposal_ =
      calls_.propose(with_losses(*peers_.view().map, partitions, keyspaces), CallOptions().timeout);
}

bool Refills::is_covered_by_consent(const ReplicaName& copy, Instant since) const {
  const auto at = consent_at_.find(copy);
  return proofs_.is_whole_since(copy, since) || (at != consent_at_.end() && at->second >= since) ||
         KV_PLANTED(consent_covers_later_losses);
}

bool Refills::is_loss_accepted(const PartitionKey& partition, Instant since) const {
  return accepted_.contains(partition) &&
         std::ranges::all_of(peers_.sources(partition), [&](MemberNumber peer) {
           return is_covered_by_consent({partition, peer}, since);
         });
}

/// All other slots count, not only those that are up: an acknowledged write may be on any W-1 of
/// them. A successor's copy only has to be what the owner's is.
bool Refills::is_level_with_all(const PartitionKey& partition, Instant since) const {
  return std::ranges::all_of(sources_of(partition, since), [&](MemberNumber peer) {
    return proofs_.is_level_since({partition, peers_.self(), peer}, since);
  });
}

/// True if the refill would end but for cp and strict keyspaces.
bool Refills::has_caught_up(const PartitionKey& partition, Instant since) const {
  bool has_source = false;
  for (const MemberNumber peer : sources_of(partition, since)) {
    const auto found = proofs_.caught_up.find({partition, peers_.self(), peer});
    const bool is_recent = found != proofs_.caught_up.end() && found->second.began >= since;
    if (!is_recent && !proofs_.is_level_since({partition, peers_.self(), peer}, since))
      return false;
    has_source = has_source || proofs_.is_whole_since({partition, peer}, since) ||
                 (is_recent && found->second.peer_is_whole);
  }
  return has_source;
}

void Refills::tell_if_level(const PartitionKey& partition) {
  const auto refilling = refilling_.find(partition);
  if (refilling == refilling_.end()) return;
  const Instant since = refilling->second;
  const bool needs_source =
      needs_whole_source(partition, since) && !is_loss_accepted(partition, since);
  const bool ends =
      is_level_with_all(partition, since) && (!needs_source || has_whole_sources(partition, since));
  if (!ends && !(needs_source && has_caught_up(partition, since))) return;
  if (needs_source && !is_loss_recorded(partition, since)) return;
  msg::OwedPaid level;
  level.life = life_;
  level.epoch = peers_.view().epoch();
  const PartitionRow* row = peers_.view().map ? peers_.view().map->row(partition) : nullptr;
  const bool only_syncs = !incomplete_.contains(partition) && row != nullptr &&
                          must_sync(*peers_.view().map, partition, peers_.self());
  (!ends ? level.caught_up : only_syncs ? level.synced : level.level).push_back(partition);
  calls_.send(peers_.self(), std::move(level));
  if (ends) refilling_.erase(refilling);
}

}  // namespace kv
