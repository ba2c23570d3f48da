#include "libkv/node/partitions/hint_tally.h"

#include <memory>
#include <utility>

#include "libkv/base/thresholds.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/node/store/range_walk.h"

namespace kv {

void HintTally::begin(Engine& engine, LaneTasks& tasks, Counted counted) {
  engine_ = &engine;
  tasks_ = &tasks;
  on_counted_ = std::move(counted);
  count_again();
}

void HintTally::retry_count() {
  if (needs_retry_) count_again();
}

void HintTally::count_again() {
  counted_ = failed_ = needs_retry_ = false;
  count_ = bytes_ = 0;
  by_partition_.clear();
  struct Found {
    int64_t count = 0, bytes = 0;
    std::map<PartitionKey, int64_t> by_partition;
    UnreadableHints unreadable;
  };
  auto found = std::make_shared<Found>();
  RangeWalk walk;
  walk.range = space_range(Space::hint);
  walk.snapshot = engine_->snapshot();
  walk.slice_keys = thresholds.walk_slice_keys;
  walk.visit = [found](BytesView key, BytesView value) -> Result<bool> {
    const auto partition = partition_of_key(key);
    if (!partition) return fail(ErrorKind::corrupt, "a key of a hint does not parse");
    ++found->count;
    ++found->by_partition[*partition];
    found->bytes += static_cast<int64_t>(value.size());
    return true;
  };
  walk.damaged = [found](const Error& error, const auto&) {
    found->unreadable.blocks.push_back(error);
  };
  walk.paused = [this, found, number = ++walks_](bool ended, const Status& status) {
    if (number != walks_) return false;
    if (!ended) return true;
    if (!status && status.error().kind != ErrorKind::corrupt) {
      needs_retry_ = true;
      on_counted_(status, {});
      return true;
    }
    // What could not be read stays uncounted: its partitions may hold hints, as far as is known.
    counted_ = status.has_value();
    failed_ = !counted_;
    count_ += found->count;
    bytes_ += found->bytes;
    for (const auto& [partition, count] : found->by_partition) by_partition_[partition] += count;
    on_counted_(status, found->unreadable);
    return true;
  };
  begin_walk(*engine_, *tasks_, std::move(walk));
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
  count_again();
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
