#include "libkv/node/partitions/partition_states.h"

#include <algorithm>

#include "libkv/base/assert.h"
#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/model/token.h"

namespace kv {

Answer PartitionStates::place(Epoch planned, KeyspaceId keyspace_id, BytesView key,
                              Placed* placed) const {
  if (!map) return Answer::no_map;
  if (key.empty() || key.size() > limits::key_bytes_max) return Answer::invalid;
  const Keyspace* keyspace = map->keyspace(keyspace_id);
  if (keyspace == nullptr) return Answer::not_found;
  placed->kind = keyspace->record_kind();
  placed->token = token_of(keyspace_id, key);
  placed->partition = {keyspace->placement, keyspace->groups.any()
                                                ? partition_of(*keyspace, key, map->partition_bits)
                                                : partition_of(placed->token, map->partition_bits)};
  return place(planned, placed->partition, &placed->standing);
}

Answer PartitionStates::place(Epoch planned, const PartitionKey& partition,
                              Standing* standing) const {
  if (!map) return Answer::no_map;
  KV_ASSERT(planned <= map->epoch || KV_PLANTED(serve_before_the_map));
  const PartitionRow* row = map->row(partition);
  if (row == nullptr) return Answer::not_found;
  if (planned < row->changed && !KV_PLANTED(serve_older_plans)) return Answer::stale_epoch;
  if (outdated.contains(partition)) return Answer::refilling;
  *standing = standing_of(*row, member);
  return Answer::ok;
}

namespace {

/// True if a member has a slot in `before` and none in `after`.
bool lost_a_slot(const PartitionRow& before, const PartitionRow& after) {
  const auto is_gone = [&after](MemberNumber member) {
    return member != 0 && !is_slot(after, member);
  };
  return std::any_of(before.slots.begin(), before.slots.end(), [&is_gone](const Slot& slot) {
    return is_gone(slot.owner) || is_gone(slot.successor);
  });
}

}  // namespace

void PartitionStates::note_new_standings(const ClusterMap& next, Instant now) {
  if (!map) return;
  for (const Placement& placement : next.placements) {
    for (PartitionId id = 0; id < placement.table.size(); ++id) {
      const PartitionKey partition{placement.id, id};
      const PartitionRow* row = map->row(partition);
      const Standing next_standing = standing_of(placement.table[id], member);
      const Standing before = row != nullptr ? standing_of(*row, member) : Standing();
      // With its copy, one that has been a slot gives away what it knows of puts.
      // So does another one: it may have made a put that nobody else has heard of.
      const bool anew = !before.any() || (before.slot && !next_standing.slot) ||
                        (lost_a_slot(*row, placement.table[id]) && !KV_PLANTED(outlive_who_left));
      if (next_standing.any() && anew) stands_since_[partition] = now;
      if (!next_standing.any()) stands_since_.erase(partition);
    }
  }
}

void PartitionStates::set_map(MapPointer next) {
  map = std::move(next);
  held_counts_.clear();
  for (const PartitionKey& partition : held()) ++held_counts_[partition.placement];
  has_limits_ =
      std::ranges::any_of(map->keyspaces, [](const Keyspace& each) { return each.bytes_max != 0; });
}

uint64_t PartitionStates::share_of_limit(const Keyspace& keyspace) const {
  const auto held = held_counts_.find(keyspace.placement);
  if (held == held_counts_.end() || keyspace.bytes_max == 0) return 0;
  // The limit may be too large to be multiplied first.
  const uint64_t each = keyspace.bytes_max / map->partitions();
  const uint64_t rest = keyspace.bytes_max % map->partitions();
  return std::max<uint64_t>(each * held->second + rest * held->second / map->partitions(), 1);
}

bool PartitionStates::is_at_limit(KeyspaceId keyspace) const {
  const Keyspace* found = has_limits_ ? map->keyspace(keyspace) : nullptr;
  const uint64_t share = found != nullptr ? share_of_limit(*found) : 0;
  return share != 0 && tally.limited_bytes_of(keyspace) >= share;
}

std::vector<PartitionKey> PartitionStates::held() const {
  std::vector<PartitionKey> held;
  if (!map) return held;
  for (const Placement& placement : map->placements) {
    for (PartitionId partition = 0; partition < placement.table.size(); ++partition) {
      if (standing_of(placement.table[partition], member).holds_own()) {
        held.push_back({placement.id, partition});
      }
    }
  }
  return held;
}

std::vector<MemberNumber> PartitionStates::others(const PartitionRow& row) const {
  std::vector<MemberNumber> members;
  for (const Slot& slot : row.slots) {
    for (const MemberNumber other : {slot.owner, slot.successor}) {
      if (other != 0 && other != member) members.push_back(other);
    }
  }
  return members;
}

Round PartitionStates::round_of(const PartitionKey& partition) const {
  const PartitionRow* row = map ? map->row(partition) : nullptr;
  if (row == nullptr || row->round == 0) return 0;
  const bool may_be_old =
      standing_of(*row, member).holds_own() && (in_doubt || refilling.contains(partition));
  return may_be_old ? std::min(rounds.of(partition), row->round) : row->round;
}

Round PartitionStates::floor_of(const PartitionKey& partition, bool as_hint,
                                RecordKind kind) const {
  const PartitionRow* row = map ? map->row(partition) : nullptr;
  if (row == nullptr || KV_PLANTED(take_earlier_rounds)) return 0;
  return as_hint && !KV_PLANTED(take_earlier_hints) ? row->round : row->floor_for(kind);
}

Instant PartitionStates::stands_since(const PartitionKey& partition, Instant start) const {
  const auto since = stands_since_.find(partition);
  return since == stands_since_.end() ? start : std::max(since->second, start);
}

}  // namespace kv
