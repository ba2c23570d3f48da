#include "libkv/node/partitions/dead_tally.h"

#include <algorithm>
#include <bit>

namespace kv {

namespace {

/// When it will have died, at the latest: the end of its step.
WallTime death_of(const Sibling& sibling) {
  const WallTime at = sibling.tombstone ? sibling.timestamp : *sibling.expiry;
  const auto life = std::chrono::duration_cast<std::chrono::seconds>(at - sibling.timestamp);
  const uint64_t sixteenth = static_cast<uint64_t>(std::max<int64_t>(life.count(), 0)) / 16;
  const std::chrono::seconds step(static_cast<int64_t>(std::bit_ceil(sixteenth + 1)));
  const auto since = at.time_since_epoch();
  return at - since % step + step;
}

}  // namespace

/// None: it lives, or it is not counted.
std::optional<WallTime> DeadTally::death_of(const Record& record) const {
  if (record.siblings.empty()) {
    // A round on a missing key, such as a transaction's lock, leaves a record with only a ballot.
    const WallTime made = wall_time_of(static_cast<int64_t>(record.ballot.time));
    if (record.ballot.is_none() || made < began_) return std::nullopt;
    return std::chrono::ceil<std::chrono::seconds>(made);
  }
  WallTime last{};
  for (const Sibling& sibling : record.siblings) {
    if (!sibling.tombstone && !sibling.expiry) return std::nullopt;
    if (sibling.timestamp < began_) return std::nullopt;
    last = std::max(last, kv::death_of(sibling));
  }
  return last;
}

void DeadTally::changed(const PartitionKey& partition, const Record& before, const Record& after) {
  const auto was = death_of(before);
  const auto is = death_of(after);
  if (was == is) return;
  if (was) add(partition, *was, -1);
  if (is) add(partition, *is, 1);
}

void DeadTally::add(const PartitionKey& partition, WallTime death, int64_t count) {
  Partition& tally = partitions_[partition];
  if (death <= tally.settled) {
    tally.dead += count;
  } else if ((tally.dying[death] += count) == 0) {
    tally.dying.erase(death);
  }
}

uint64_t DeadTally::dead(const PartitionKey& partition, WallTime now) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return 0;
  Partition& tally = found->second;
  while (!tally.dying.empty() && tally.dying.begin()->first <= now) {
    tally.dead += tally.dying.begin()->second;
    tally.dying.erase(tally.dying.begin());
  }
  tally.settled = std::max(tally.settled, now);
  return static_cast<uint64_t>(std::max<int64_t>(tally.dead, 0));
}

uint64_t DeadTally::dead_by(const PartitionKey& partition, WallTime then) const {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return 0;
  int64_t dead = found->second.dead;
  for (const auto& [at, count] : found->second.dying) {
    if (at > then) break;
    dead += count;
  }
  return static_cast<uint64_t>(std::max<int64_t>(dead, 0));
}

std::map<PlacementId, uint64_t> DeadTally::dead(WallTime now) {
  std::map<PlacementId, uint64_t> all;
  for (const auto& [partition, tally] : partitions_)
    if (const uint64_t records = dead(partition, now); records > 0)
      all[partition.placement] += records;
  return all;
}

}  // namespace kv
