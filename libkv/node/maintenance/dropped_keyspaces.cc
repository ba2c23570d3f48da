#include "libkv/node/maintenance/dropped_keyspaces.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"

namespace kv {

namespace {

constexpr uint64_t kRangeDropOneIn = 8;
constexpr int64_t kFullDiskBudgetBytes = int64_t{2} << 20U;

/// Returns the partition's ranges between the keyspaces that exist, up to the highest dropped id.
/// They also cover keyspaces that the map's bounded list has forgotten.
std::vector<KeyRange> dropped_ranges(const ClusterMap& map, const PartitionKey& partition) {
  const KeyspaceId end = *std::ranges::max_element(map.dropped) + 1;
  std::set<KeyspaceId> bounds = {end};
  for (const Keyspace& keyspace : map.keyspaces)
    if (keyspace.placement == partition.placement && keyspace.id < end) bounds.insert(keyspace.id);
  std::vector<KeyRange> ranges;
  KeyspaceId first = 1;
  for (const KeyspaceId bound : bounds) {
    if (first < bound)
      ranges.push_back({keyspace_range(Space::own, partition, first).from,
                        keyspace_range(Space::own, partition, bound).from});
    first = bound + 1;
  }
  return ranges;
}

/// A damaged block counts: the range can be dropped without being read.
Result<bool> may_hold_records(const EngineSnapshot& snapshot, const KeyRange& range) {
  const auto iterator = snapshot.iterate(range, false);
  if (iterator->valid()) return true;
  const Status status = iterator->status();
  if (!status && status.error().kind != ErrorKind::corrupt) return fail(status.error());
  return !status;
}

}  // namespace

void DroppedKeyspaces::look() {
  if (!core_.store.stopping) news_.notify();
}

void DroppedKeyspaces::on_time(Instant now) {
  if (now < again_at_) return;
  again_at_ = Instant::max();
  look();
}

/// Removes the hints of the dropped keyspaces, and then their records from each partition that the
/// member holds or gets. It begins again whenever another keyspace is dropped.
Task<> DroppedKeyspaces::run() {
  const MapPointer& map = core_.partitions.map;
  while (true) {
    while (!map || map->dropped.empty()) co_await news_.next();
    const std::vector<KeyspaceId> dropped = map->dropped;
    while (map->dropped == dropped && !KV_PLANTED(keep_hints_of_dropped_keyspaces)) {
      const Status removed = co_await remove_hints();
      if (removed) break;
      co_await wait_to_retry(removed.error());
    }
    for (std::set<PartitionKey> cleared; map->dropped == dropped;) {
      std::vector<PartitionKey> partitions = core_.partitions.held();
      // A partition may leave and return before its old replica was removed.
      std::erase_if(cleared, [held = std::set(std::from_range, partitions)](const auto& each) {
        return !held.contains(each);
      });
      std::erase_if(partitions, [&](const PartitionKey& each) { return cleared.contains(each); });
      if (partitions.empty()) {
        co_await news_.next();
      } else if (const Status removed = co_await remove_records(partitions); removed) {
        cleared.insert_range(partitions);
      } else {
        co_await wait_to_retry(removed.error());
      }
    }
  }
}

/// A new map ends the wait early.
Task<> DroppedKeyspaces::wait_to_retry(const Error& why) {
  again_at_ = core_.now() + limits::promotion_retry_interval;
  core_.environment.log.warning("dropped_keyspace_not_removed", {{"why", why.what}});
  co_await news_.next();
}

/// Never ends if the node is stopping. The removal stays pending, and the next start repeats it.
Task<> DroppedKeyspaces::halt_if_stopping() {
  if (core_.store.stopping) co_await std::suspend_always();
}

struct DroppedKeyspaces::HintCounter {
  MapPointer map;
  std::map<std::pair<PartitionKey, KeyspaceId>, HintTally::Amount> found = {};

  Result<bool> visit(BytesView key, BytesView value) {
    const auto parsed = parse_record_key(key);
    if (!parsed || map->keyspace(parsed->keyspace) != nullptr) return true;
    HintTally::Amount& amount = found[{parsed->partition, parsed->keyspace}];
    ++amount.count;
    amount.bytes += static_cast<int64_t>(value.size());
    return true;
  }
};

/// Counts the hints of dropped keyspaces, and then drops their ranges. These hints no longer
/// change, so the walk counts exactly what is removed. The listing of hints reports any damage.
Task<Status> DroppedKeyspaces::remove_hints() {
  HintCounter hints{core_.partitions.map};
  Status walked;
  {
    RangeWalk walk(core_.store.engine, core_.store.tasks,
                   {.range = space_range(Space::hint), .skips_damage = true});
    while (walk.has_more() && !core_.store.stopping) co_await walk.read_slice(&hints);
    walked = walk.result().status;
  }
  co_await halt_if_stopping();
  int64_t count = 0;
  for (const auto& [place, amount] : hints.found) {
    const KeyRange range = keyspace_range(Space::hint, place.first, place.second);
    if (const Status dropped = core_.drop({range}); !dropped) co_return dropped;
    core_.partitions.hint_tally.dropped(place.first, range, amount);
    count += amount.count;
  }
  if (count > 0)
    core_.environment.log.info("dropped_hints_removed", {{"hints", static_cast<uint64_t>(count)}});
  co_return walked || walked.error().kind == ErrorKind::corrupt ? Status() : walked;
}

/// Finds the ranges of dropped keyspaces that hold records, removes single keys as long as that
/// pays, and drops the ranges that are left.
Task<Status> DroppedKeyspaces::remove_records(std::vector<PartitionKey> partitions) {
  auto search = [snapshot = core_.store.engine.snapshot(), map = core_.partitions.map,
                 partitions = std::move(partitions)] {
    Records found;
    Status searched;
    for (const PartitionKey& partition : partitions) {
      for (KeyRange& range : dropped_ranges(*map, partition)) {
        const Result<bool> holds = may_hold_records(*snapshot, range);
        if (!holds) searched = fail(holds.error());
        if (holds.value_or(false)) found[partition].push_back(std::move(range));
      }
    }
    return std::pair(std::move(found), std::move(searched));
  };
  auto [found, searched] = co_await run_on_lane(core_.store.tasks, Lane::read, std::move(search));
  co_await halt_if_stopping();
  if (found.empty()) co_return searched;
  const size_t count = found.size();
  co_await remove_keys(&found);
  if (const Status dropped = drop_ranges(std::move(found)); !dropped) co_return dropped;
  core_.environment.log.info("dropped_keyspaces_removed", {{"partitions", count}});
  co_return searched;
}

/// Returns how many bytes may be removed key by key.
int64_t DroppedKeyspaces::budget_for_keys(const Records& found) const {
  auto budget = static_cast<int64_t>(core_.store.engine.stats().raw_bytes / kRangeDropOneIn);
  if (core_.store.disk_is_full) budget = std::min(budget, kFullDiskBudgetBytes);
  int64_t known = 0;
  for (const auto& [partition, ranges] : found)
    for (const auto& [keyspace, tally] : core_.partitions.tally.of(partition))
      if (core_.partitions.map->keyspace(keyspace) == nullptr) known += tally.all().bytes;
  return known < budget ? budget : 0;
}

struct DroppedKeyspaces::KeyPage {
  std::vector<std::string> keys;

  bool is_full() const { return keys.size() == thresholds.removal_page_keys; }
  Result<bool> visit(BytesView key, BytesView) {
    keys.emplace_back(key);
    return !is_full();
  }
};

/// Lists and removes one page of keys after another, and takes each emptied range out of `left`.
/// It ends early after a failure, when its budget is used up, or when the log runs out of space.
Task<> DroppedKeyspaces::remove_keys(Records* left) {
  int64_t budget_bytes = budget_for_keys(*left);
  std::string resumes_at;  // Within the first range.
  while (!left->empty() && budget_bytes > 0 && !core_.store.engine.uses_reserved_segments()) {
    std::vector<KeyRange>& ranges = left->begin()->second;
    KeyRange rest = ranges.front();
    if (!resumes_at.empty()) rest.from = resumes_at;
    KeyPage page;
    const WalkResult walked = co_await core_.store.walk(
        {.range = rest, .slice_keys = thresholds.removal_page_keys}, &page);
    std::vector<Task<bool>> removals;
    for (const std::string& key : page.keys) removals.push_back(remove_key(key, &budget_bytes));
    bool has_failed = !walked.status;
    for (Task<bool>& removal : removals) has_failed |= !co_await removal;
    co_await wait_for_log_and_room();
    co_await halt_if_stopping();
    if (has_failed) co_return;
    resumes_at = page.is_full() ? key_after(page.keys.back()) : "";
    if (!page.is_full()) ranges.erase(ranges.begin());
    if (ranges.empty()) left->erase(left->begin());
  }
}

/// Waits for the key's turn, and removes its record. Returns false after a failure.
Task<bool> DroppedKeyspaces::remove_key(const std::string& key, int64_t* budget_bytes) {
  const Result<Lookup> found = co_await core_.turns.take(key);
  if (!found || !found->value) co_return found.has_value();
  const Result<StoredRecord> stored = decode_stored_record(*found->value);
  if (!stored) co_return false;
  *budget_bytes -= static_cast<int64_t>(key.size() + found->value->size());
  co_return core_.replace_record(key, *stored, found->value->size(), nullptr).has_value();
}

/// Waits as a client's write would. If the log has failed, the next write reports that.
Task<> DroppedKeyspaces::wait_for_log_and_room() {
  (void)co_await core_.store.durable.all_durable();
  WriteGate& gate = core_.store.write_gate;
  Completion<> room;
  if (!gate.is_open() && gate.wait(core_.now() + limits::repair_request_time, room.callback()))
    co_await room;
}

Status DroppedKeyspaces::drop_ranges(Records found) {
  const std::vector<PartitionKey> held = core_.partitions.held();
  std::erase_if(found, [&held](const auto& each) { return !contains(held, each.first); });
  if (found.empty()) return {};
  std::vector<PartitionKey> rest;
  std::copy_if(held.begin(), held.end(), std::back_inserter(rest),
               [&found](const PartitionKey& partition) { return found.count(partition) == 0; });
  core_.store.leaves.set_partitions(core_.partitions.map->partition_bits, rest);
  Status removed;
  for (const auto& [partition, ranges] : found)
    if (removed) removed = remove_from(partition, ranges);
  core_.store.leaves.set_partitions(core_.partitions.map->partition_bits, held);
  return removed;
}

/// The leaves first: without their data they would be believed.
Status DroppedKeyspaces::remove_from(const PartitionKey& partition, std::vector<KeyRange> ranges) {
  ranges.insert(ranges.begin(), partition_range(Space::leaf, partition));
  KV_TRY(core_.drop(ranges));
  core_.partitions.tally.dropped(partition, [&](KeyspaceId keyspace) {
    const std::string first = keyspace_range(Space::own, partition, keyspace).from;
    return std::ranges::any_of(ranges, [&first](const KeyRange& range) {
      return range.from <= first && first < range.to;
    });
  });
  return {};
}

}  // namespace kv
