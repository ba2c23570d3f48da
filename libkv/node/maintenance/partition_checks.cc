#include "libkv/node/maintenance/partition_checks.h"

#include <algorithm>
#include <utility>

#include "libkv/base/planted.h"
#include "libkv/node/formats/node_limits.h"

namespace kv {

void PartitionChecks::on_time(Instant now) {
  check_asked();
  if (next_due_ == Instant{}) next_due_ = now + core_.settings.check_interval;
  if (core_.checks_after_damage == 0 && std::exchange(core_.damage_met, false)) {
    core_.checks_after_damage = core_.partitions.held().size();
    next_due_ = now;
  }
  if (now < next_due_ || KV_PLANTED(never_check_leaves) || !check_next()) return;
  if (core_.checks_after_damage > 0) --core_.checks_after_damage;
  const Duration pause = limits::partition_check_pause / core_.settings.timer_speedup;
  next_due_ = now + (core_.checks_after_damage > 0 ? pause : core_.settings.check_interval);
}

bool PartitionChecks::check_next() {
  const std::vector<PartitionKey> held = core_.partitions.held();
  if (held.empty() || core_.store.leaves.walks() > 0) return false;
  // A start begins anywhere, so that no partition's turn depends on how seldom there is one.
  if (next_ == PartitionKey{}) next_ = held[core_.random.below(held.size())];
  auto at = std::lower_bound(held.begin(), held.end(), next_);
  if (at == held.end()) at = held.begin();
  const bool begun = core_.store.leaves.check(
      *at, [this, partition = *at](const auto& differing) { note(partition, differing); });
  if (begun) next_ = {at->placement, at->partition + 1};
  return begun;
}

void PartitionChecks::note(const PartitionKey& partition,
                           const Result<std::vector<uint32_t>>& differing) {
  if (!differing || differing->empty()) return;
  core_.counters.leaves_differing += differing->size();
  core_.environment.log.error("leaves_differ", {{"placement", partition.placement},
                                                {"partition", partition.partition},
                                                {"leaves", differing->size()},
                                                {"first", differing->front()}});
}

bool PartitionChecks::is_held(const PartitionKey& partition) const {
  return core_.store.leaves.state(partition) != Leaves::State::unknown;
}

void PartitionChecks::ask(const std::vector<PartitionKey>& partitions) {
  for (const PartitionKey& partition : partitions) {
    damaged_.erase(partition);
    if (is_held(partition)) asked_.insert(partition);
  }
  ++emptying_;
  core_.store.tasks.run(
      Lane::read, [&engine = core_.store.engine] { engine.empty_cache(); },
      [this] {
        --emptying_;
        check_asked();
      });
}

/// A partition stays asked for until its check ends. One that cannot begin is tried at each tick.
void PartitionChecks::check_asked() {
  while (!asked_.empty() && !is_held(*asked_.begin())) asked_.erase(asked_.begin());
  if (asked_.empty() || emptying_ > 0) return;
  const PartitionKey partition = *asked_.begin();
  (void)core_.store.leaves.check(partition, [this, partition](const auto& differing) {
    note(partition, differing);
    asked_.erase(partition);
    if (!differing) damaged_.insert(partition);
    check_asked();
  });
}

PartitionChecks::Progress PartitionChecks::progress(
    const std::vector<PartitionKey>& partitions) const {
  Progress progress;
  for (const PartitionKey& partition : partitions) {
    if (!is_held(partition)) continue;
    ++progress.copies;
    progress.left += asked_.count(partition);
    if (!damaged_.contains(partition)) continue;
    ++progress.damaged;
    const std::vector<Slot>& slots = core_.partitions.map->row(partition)->slots;
    if (slots.size() == 1 && slots.front().successor != core_.partitions.member) ++progress.alone;
  }
  return progress;
}

}  // namespace kv
