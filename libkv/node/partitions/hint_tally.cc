#include "libkv/node/partitions/hint_tally.h"

#include <utility>

#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/node/store/range_walk.h"

namespace kv {

void HintTally::begin(Engine& engine, LaneTasks& tasks, Counted counted) {
  engine_ = &engine;
  tasks_ = &tasks;
  on_counted_ = std::move(counted);
  counts_.add(count_again());
}

void HintTally::retry_count() {
  if (needs_retry_) counts_.add(count_again());
}

/// Resets the tally, walks over a snapshot of the hints, and adds what it has found.
Task<> HintTally::count_again() {
  struct Found {
    Amount all;
    std::map<PartitionKey, int64_t> by_partition;

    Result<bool> visit(BytesView key, BytesView value) {
      const auto partition = partition_of_key(key);
      if (!partition) return fail(ErrorKind::corrupt, "a key of a hint does not parse");
      ++all.count;
      ++by_partition[*partition];
      all.bytes += static_cast<int64_t>(value.size());
      return true;
    }
  };
  counted_ = failed_ = needs_retry_ = false;
  count_ = bytes_ = 0;
  by_partition_.clear();
  const uint64_t number = ++walks_;
  Found found;
  RangeWalk walk(
      *engine_, *tasks_,
      {.range = space_range(Space::hint), .snapshot = engine_->snapshot(), .skips_damage = true});
  while (walk.has_more()) {
    co_await walk.read_slice(&found);
    if (number != walks_) co_return;
  }
  const Status& status = walk.result().status;
  needs_retry_ = !status && status.error().kind != ErrorKind::corrupt;
  if (needs_retry_) co_return on_counted_(status, {});
  // Unreadable ranges stay uncounted, so their partitions are assumed to hold hints.
  counted_ = status.has_value();
  failed_ = !counted_;
  count_ += found.all.count;
  bytes_ += found.all.bytes;
  for (const auto& [partition, count] : found.by_partition) by_partition_[partition] += count;
  on_counted_(status, {.rows = {}, .blocks = std::move(walk.result().damage)});
}

void HintTally::changed(const PartitionKey& partition, size_t before, size_t after) {
  bytes_ += static_cast<int64_t>(after) - static_cast<int64_t>(before);
  if (after > 0) ++version_;
  const int64_t change = (after > 0 ? 1 : 0) - (before > 0 ? 1 : 0);
  count_ += change;
  if (change != 0) by_partition_[partition] += change;
}

void HintTally::dropped(const PartitionKey& partition, const KeyRange& range,
                        const Amount& amount) {
  count_ -= amount.count;
  bytes_ -= amount.bytes;
  by_partition_[partition] -= amount.count;
  const size_t unreadable = std::erase_if(unreadable_, [&range](const std::string& key) {
    return key >= range.from && key < range.to;
  });
  if (unreadable > 0) unreadable_by_partition_[partition] -= static_cast<int64_t>(unreadable);
}

bool HintTally::may_hold(const PartitionKey& partition) const {
  if (!counted_) return true;
  const auto found = by_partition_.find(partition);
  return found != by_partition_.end() && found->second > 0;
}

bool HintTally::note_unreadable(const PartitionKey& partition, BytesView key) {
  if (unreadable_.size() >= limits::unreadable_hints_max) return false;
  if (!unreadable_.insert(std::string(key)).second) return false;
  ++unreadable_by_partition_[partition];
  return true;
}

bool HintTally::note_damage(const std::string& what) {
  if (damage_.size() >= limits::unreadable_hints_max) return false;
  if (!damage_.insert(what).second) return false;
  // The block may hold undecodable hints, too. The next listing notes those that are left.
  unreadable_.clear();
  unreadable_by_partition_.clear();
  counts_.add(count_again());
  return true;
}

bool HintTally::may_deliver(const PartitionKey& partition) const {
  if (!counted_) return !failed_;
  const auto held = by_partition_.find(partition);
  if (held == by_partition_.end()) return false;
  const auto unreadable = unreadable_by_partition_.find(partition);
  return held->second > (unreadable == unreadable_by_partition_.end() ? 0 : unreadable->second);
}

std::vector<PartitionKey> HintTally::partitions() const {
  std::vector<PartitionKey> holding;
  for (const auto& [partition, count] : by_partition_) {
    if (count > 0) holding.push_back(partition);
  }
  return holding;
}

}  // namespace kv
