#include "libkv/node/maintenance/dropped_keyspaces.h"

#include <algorithm>
#include <iterator>

#include "libkv/base/contains.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/node_limits.h"
#include "libkv/node/store/range_walk.h"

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
  const ClusterMap& map = *core_.partitions.map;
  if (running_ || core_.store.stopping || map.dropped.empty()) return;
  if (map.dropped != dropped_) {
    dropped_ = map.dropped;
    hints_are_removed_ = KV_PLANTED(keep_hints_of_dropped_keyspaces);
    cleared_.clear();
  }
  if (!hints_are_removed_) return find_hints();
  // A partition may leave and return before its old replica was removed.
  std::vector<PartitionKey> held = core_.partitions.held();
  std::set<PartitionKey> still_cleared;
  for (const PartitionKey& partition : held)
    if (cleared_.contains(partition)) still_cleared.insert(partition);
  cleared_ = std::move(still_cleared);
  std::erase_if(held, [this](const PartitionKey& each) { return cleared_.contains(each); });
  if (!held.empty()) find_records(std::move(held));
}

void DroppedKeyspaces::on_time(Instant now) {
  if (now < again_at_) return;
  again_at_ = Instant::max();
  look();
}

void DroppedKeyspaces::finish(const Status& status) {
  running_ = false;
  if (status) return look();  // The map may have changed meanwhile.
  again_at_ = core_.now() + limits::promotion_retry_interval;
  core_.environment.log.warning("dropped_keyspace_not_removed", {{"why", status.error().what}});
}

/// The hints of a dropped keyspace no longer change, so the walk counts exactly what is removed.
void DroppedKeyspaces::find_hints() {
  running_ = true;
  auto found = std::make_shared<Hints>();
  RangeWalk walk;
  walk.range = space_range(Space::hint);
  walk.slice_keys = thresholds.walk_slice_keys;
  walk.visit = [found, map = core_.partitions.map](BytesView key, BytesView value) -> Result<bool> {
    const auto parsed = parse_record_key(key);
    if (!parsed || map->keyspace(parsed->keyspace) != nullptr) return true;
    HintTally::Amount& amount = (*found)[{parsed->partition, parsed->keyspace}];
    ++amount.count;
    amount.bytes += static_cast<int64_t>(value.size());
    return true;
  };
  walk.damaged = [](const Error&, const auto&) {};  // The listing of hints reports the block.
  walk.paused = [this, found](bool ended, const Status& walked) {
    if (core_.store.stopping) return false;
    if (!ended) return true;
    const Status removed = remove_hints(*found);
    hints_are_removed_ = removed && (walked || walked.error().kind == ErrorKind::corrupt);
    finish(hints_are_removed_ || !removed ? removed : walked);
    return false;
  };
  begin_walk(core_.store.engine, core_.store.tasks, std::move(walk));
}

Status DroppedKeyspaces::remove_hints(const Hints& found) {
  int64_t count = 0;
  for (const auto& [place, amount] : found) {
    const KeyRange range = keyspace_range(Space::hint, place.first, place.second);
    KV_TRY(core_.drop({range}));
    core_.partitions.hint_tally.dropped(place.first, range, amount);
    count += amount.count;
  }
  if (count > 0)
    core_.environment.log.info("dropped_hints_removed", {{"hints", static_cast<uint64_t>(count)}});
  return {};
}

void DroppedKeyspaces::find_records(std::vector<PartitionKey> partitions) {
  running_ = true;
  const std::shared_ptr<const EngineSnapshot> snapshot = core_.store.engine.snapshot();
  auto found = std::make_shared<Records>();
  auto searched = std::make_shared<Status>();
  core_.store.tasks.run(
      Lane::read,
      [snapshot, map = core_.partitions.map, partitions, found, searched] {
        for (const PartitionKey& partition : partitions) {
          for (KeyRange& range : dropped_ranges(*map, partition)) {
            const Result<bool> holds = may_hold_records(*snapshot, range);
            if (!holds) *searched = fail(holds.error());
            if (holds.value_or(false)) (*found)[partition].push_back(std::move(range));
          }
        }
      },
      // The snapshot is held here too, so that what it keeps ends on the loop.
      [this, snapshot, partitions, found, searched] {
        if (core_.store.stopping) return;
        begin_removal(std::move(*found), [this, partitions, searched](const Status& removed) {
          if (removed && *searched) cleared_.insert(partitions.begin(), partitions.end());
          finish(removed ? *searched : removed);
        });
      });
}

struct DroppedKeyspaces::Removal {
  Records left;
  std::function<void(const Status&)> done;
  size_t partitions = 0;
  int64_t budget_bytes = 0;  ///< Once it is used up, or a key fails, the ranges left are dropped.
  size_t open_steps = 0;
  std::string resumes_at = {};  ///< Within the first range; empty: at its beginning.
  bool has_failed = false;
};

void DroppedKeyspaces::begin_removal(Records found, std::function<void(const Status&)> done) {
  if (found.empty()) return done({});
  auto budget = static_cast<int64_t>(core_.store.engine.stats().raw_bytes / kRangeDropOneIn);
  if (core_.store.disk_is_full) budget = std::min(budget, kFullDiskBudgetBytes);
  int64_t known = 0;
  for (const auto& [partition, ranges] : found)
    for (const auto& [keyspace, tally] : core_.partitions.tally.of(partition))
      if (core_.partitions.map->keyspace(keyspace) == nullptr) known += tally.all().bytes;
  const size_t partitions = found.size();
  list_page(std::make_shared<Removal>(
      Removal{std::move(found), std::move(done), partitions, known < budget ? budget : 0}));
}

void DroppedKeyspaces::list_page(const RemovalPointer& removal) {
  if (core_.store.stopping) return;
  if (removal->left.empty() || removal->has_failed || removal->budget_bytes <= 0 ||
      core_.store.engine.uses_reserved_segments()) {
    const Status dropped = drop_ranges(std::move(removal->left));
    if (dropped)
      core_.environment.log.info("dropped_keyspaces_removed",
                                 {{"partitions", removal->partitions}});
    return removal->done(dropped);
  }
  const auto keys = std::make_shared<std::vector<std::string>>();
  RangeWalk walk;
  walk.range = removal->left.begin()->second.front();
  if (!removal->resumes_at.empty()) walk.range.from = removal->resumes_at;
  walk.slice_keys = thresholds.removal_page_keys;
  walk.visit = [keys](BytesView key, BytesView) -> Result<bool> {
    keys->emplace_back(key);
    return keys->size() < thresholds.removal_page_keys;
  };
  walk.paused = [this, removal, keys](bool ended, const Status& walked) {
    removal->has_failed |= !walked;
    if (ended) remove_page(removal, *keys);
    return true;
  };
  begin_walk(core_.store.engine, core_.store.tasks, std::move(walk));
}

void DroppedKeyspaces::remove_page(const RemovalPointer& removal,
                                   const std::vector<std::string>& keys) {
  removal->resumes_at = keys.size() == thresholds.removal_page_keys ? key_after(keys.back()) : "";
  removal->open_steps = keys.size() + 1;  // One is for this loop, so that the page ends only once.
  for (const std::string& key : keys) {
    const auto step = [this, removal, key](const Result<Lookup>& found) {
      removal->has_failed |= !remove_key(removal.get(), key, found);
      end_step(removal);
    };
    if (!core_.turns.run(key, step)) step(fail(ErrorKind::busy, "too many keys wait for the disk"));
  }
  end_step(removal);
}

Status DroppedKeyspaces::remove_key(Removal* removal, const std::string& key,
                                    const Result<Lookup>& found) {
  if (!found) return fail(found.error());
  if (!found->value) return {};
  KV_ASSIGN(const StoredRecord stored, decode_stored_record(*found->value));
  removal->budget_bytes -= static_cast<int64_t>(key.size() + found->value->size());
  return core_.replace_record(key, stored, found->value->size(), nullptr);
}

/// The next page waits for the log and for room, as a client's write would.
void DroppedKeyspaces::end_step(const RemovalPointer& removal) {
  if (--removal->open_steps > 0) return;
  if (removal->resumes_at.empty() && !removal->has_failed) {
    std::vector<KeyRange>& ranges = removal->left.begin()->second;
    ranges.erase(ranges.begin());
    if (ranges.empty()) removal->left.erase(removal->left.begin());
  }
  core_.store.durable.when_all_durable([this, removal](const Status&) {
    const auto next = [this, removal] { list_page(removal); };
    WriteGate& gate = core_.store.write_gate;
    if (gate.is_open() || !gate.wait(core_.now() + limits::repair_request_time, next)) next();
  });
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
