#include "libkv/node/maintenance/purge_schedule.h"

#include <algorithm>

#include "libkv/base/contains.h"
#include "libkv/base/thresholds.h"
#include "libkv/node/formats/node_limits.h"

namespace kv {

namespace {

/// A walk is due if one in so many records or bytes is dead.
constexpr int64_t kDeadOneIn = 8, kDeadOneInWhenShort = 128;
/// Purges do not rest once one in so many bytes is dead, and at least so many.
constexpr int64_t kUrgentOneIn = 3, kUrgentBytesMin = 4 << 20;

}  // namespace

WallTime PurgeSchedule::old_enough() const {
  return core_.environment.clock.wall() -
         std::chrono::duration_cast<std::chrono::microseconds>(purge_age());
}

/// The tally counts a delete from the next whole second on, and the member that stamped it may be a
/// little ahead. By this time it counts all deletes so far.
WallTime PurgeSchedule::soon() const {
  return core_.environment.clock.wall() + 2s;
}

bool PurgeSchedule::is_short_of_space(const Keyspace& keyspace) const {
  const uint64_t share = core_.partitions.share_of_limit(keyspace);
  return core_.store.refuses_values() ||
         (share != 0 && core_.partitions.tally.bytes_of(keyspace.id) >= share - share / 4);
}

/// The last purge has left records that were too young, or that another replica did not have yet,
/// and they are too few for a purge of their own.
bool PurgeSchedule::is_rest_due(const Place& place, const RecordAmount& dead, Instant now) const {
  const auto found = rest_at_.find(place);
  return found != rest_at_.end() && now >= found->second &&
         static_cast<uint64_t>(dead.records) < core_.settings.purge_dead_min;
}

/// A long clock was written since the last walk. One key is worth few walks over its partition.
bool PurgeSchedule::is_trim_due(const PartitionKey& partition, WallTime then) const {
  constexpr int kWalksPerSweep = 24;
  const auto found = listed_until_.find(partition);
  const WallTime listed = found == listed_until_.end() ? WallTime{} : found->second;
  const WallTime written = core_.partitions.tally.long_clock_at(partition);
  return listed < written && written <= then &&
         then - listed >= core_.settings.purge_sweep_interval / kWalksPerSweep;
}

std::optional<msg::DeadRecords> PurgeSchedule::due_at(const PartitionKey& partition,
                                                      const Moment& at) const {
  const auto are_many = [this](const RecordAmount& dead, const RecordAmount& all) {
    return static_cast<uint64_t>(dead.records) >= core_.settings.purge_dead_min &&
           dead.records * kDeadOneIn >= all.records;
  };
  msg::DeadRecords due{partition};
  RecordAmount all_dead, all;
  for (const auto& [id, tally] : core_.partitions.tally.of(partition)) {
    const Keyspace* keyspace = core_.partitions.map->keyspace(id);
    if (keyspace == nullptr) continue;
    const RecordAmount dead = tally.dead_by(at.dead_by);
    all.add(tally.all());
    if (dead.records == 0) continue;
    all_dead.add(dead);
    const auto is_much = [stored = tally.all().bytes,
                          is_short = is_short_of_space(*keyspace)](int64_t bytes) {
      if (is_short) return bytes > 0 && bytes * kDeadOneInWhenShort >= stored;
      return bytes >= static_cast<int64_t>(limits::purge_dead_bytes_min) &&
             bytes * kDeadOneIn >= stored;
    };
    const bool is_worth = are_many(dead, tally.all()) || is_much(dead.bytes);
    // A scan pays far more for a record than a walk does, since it sends it to the coordinator.
    const bool slows_scans =
        tally.dead_passed() >= thresholds.purge_passed_min &&
        static_cast<int64_t>(tally.dead_passed()) * kDeadOneIn >= tally.all().records;
    if (is_worth || slows_scans || is_rest_due({partition, id}, dead, at.now))
      due.keyspaces.push_back(id);
    if (is_worth &&
        (is_much(dead.value_bytes) || dead.value_bytes * kDeadOneIn >= tally.all().bytes))
      due.expired.push_back(id);
  }
  const RecordTally& tally = core_.partitions.tally;
  const auto sweep = sweep_at_.find(partition);
  const bool is_first_list = core_.incarnation.start_number() > 1 && all_dead.records > 0 &&
                             tally.is_counted(partition) && !listed_until_.contains(partition);
  due.is_whole_due = (sweep != sweep_at_.end() && core_.now() >= sweep->second) || is_first_list ||
                     is_trim_due(partition, at.dead_by) ||
                     (due.keyspaces.empty() && are_many(all_dead, all));
  due.records = static_cast<uint64_t>(std::max<int64_t>(all_dead.records, 1));
  return due.is_whole_due || !due.keyspaces.empty() ? std::optional(due) : std::nullopt;
}

std::optional<msg::DeadRecords> PurgeSchedule::due(const PartitionKey& partition) {
  const Instant now = core_.now();
  if (const auto [at, is_new] = sweep_at_.try_emplace(partition); is_new) {
    const auto interval = static_cast<uint64_t>(core_.settings.purge_sweep_interval.count());
    at->second = now + Duration(static_cast<int64_t>(core_.random.below(interval)));
  }
  const RecordTally::Keyspaces& keyspaces = core_.partitions.tally.of(partition);
  for (auto rest = rest_at_.lower_bound({partition, 0});
       rest != rest_at_.end() && rest->first.first == partition;) {
    const auto tally = keyspaces.find(rest->first.second);
    const bool is_gone = tally == keyspaces.end() || tally->second.dead_by(soon()).records == 0;
    rest = is_gone ? rest_at_.erase(rest) : std::next(rest);
  }
  return due_at(partition, {old_enough(), now});
}

bool PurgeSchedule::is_pending(const PartitionKey& partition) const {
  return !core_.partitions.tally.is_counted(partition) ||
         due_at(partition, {soon(), Instant::max()}).has_value();
}

bool PurgeSchedule::is_urgent() const {
  const WallTime then = old_enough();
  int64_t dead_bytes = 0;
  for (const PartitionKey& partition : core_.partitions.held()) {
    for (const auto& [id, tally] : core_.partitions.tally.of(partition)) {
      const int64_t dead = tally.dead_by(then).bytes;
      const Keyspace* keyspace = dead > 0 ? core_.partitions.map->keyspace(id) : nullptr;
      if (keyspace != nullptr && is_short_of_space(*keyspace)) return true;
      dead_bytes += dead;
    }
  }
  return dead_bytes >= kUrgentBytesMin &&
         static_cast<uint64_t>(dead_bytes * kUrgentOneIn) >= core_.partitions.tally.bytes();
}

void PurgeSchedule::on_listing(const msg::DeadKeys& request, WallTime then) {
  if (request.after.key.empty()) first_part_until_[request.partition] = then;
}

void PurgeSchedule::on_listed(const msg::DeadKeys& request) {
  const PartitionKey& partition = request.partition;
  // A walk in parts covers only what was old enough for its first part.
  const auto first_part = first_part_until_.find(partition);
  if (first_part == first_part_until_.end()) return;
  for (const auto& [id, tally] : core_.partitions.tally.of(partition)) {
    if (!request.keyspaces.empty() && !contains(request.keyspaces, id)) continue;
    core_.partitions.tally.find(partition, id)->set_dead_passed(0);
    // A walk for a few records leads to no further one, or rare deletes would keep it walking.
    // Expired cp values are followed by their tombstones, though.
    rest_at_.erase({partition, id});
    const RecordAmount dead = tally.dead_by(soon());
    if (static_cast<uint64_t>(dead.records) >= core_.settings.purge_dead_min ||
        dead.value_bytes >= static_cast<int64_t>(limits::purge_dead_bytes_min))
      rest_at_[{partition, id}] = core_.now() + purge_age();
  }
  if (!request.keyspaces.empty()) return;
  listed_until_[partition] = first_part->second;
  sweep_at_[partition] = core_.now() + core_.settings.purge_sweep_interval;
}

}  // namespace kv
