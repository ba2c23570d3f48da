#include "libkv/node/maintenance/keyspace_census.h"

#include <algorithm>
#include <memory>

#include "libkv/base/contains.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/store/range_walk.h"

namespace kv {

namespace {

// Work is measured in bytes read. A record and a seek cost something besides.
constexpr int64_t kCensusRecordCost = 100, kCensusSeekCost = 2'000;
constexpr int64_t kCensusCostPerSecond = 2 << 20;
constexpr int64_t kCensusSliceCost = 256 << 10;
constexpr int64_t kCensusSampleCost = 16 << 20;
constexpr int64_t kCensusCreditMax = 4 * kCensusSampleCost;
constexpr Duration kCensusWantedFor = std::chrono::minutes(10);
constexpr Duration kCensusPause = 2s;

}  // namespace

struct KeyspaceCensus::Slice {
  KeyspaceCount count;
  int64_t cost = kCensusSeekCost;
  std::string next;  ///< Empty if the partition has ended.

  /// Runs off the loop. Returns false if the slice is full.
  Result<bool> visit(BytesView key, BytesView value, WallTime now) {
    const std::optional<ParsedRecordKey> parsed = parse_record_key(key);
    if (!parsed) return fail(ErrorKind::corrupt, "a key of own data does not parse");
    KV_ASSIGN(const StoredRecord stored, decode_stored_record(SharedBytes(nullptr, value)));
    if (!stored.record.is_dead(now)) {
      ++count.keys;
      const auto expires = [](const Sibling& sibling) { return sibling.expiry.has_value(); };
      if (std::ranges::any_of(stored.record.siblings, expires)) ++count.expiring;
      count.bytes += parsed->name.size();
    }
    for (const Sibling& sibling : stored.record.siblings)
      if (!sibling.is_dead(now)) count.bytes += sibling.value.size();
    cost += kCensusRecordCost + static_cast<int64_t>(key.size() + value.size());
    if (cost >= kCensusSliceCost) next = key_after(std::string(key));
    return next.empty();
  }
};

const std::map<KeyspaceId, KeyspaceCount>& KeyspaceCensus::counts() {
  if (!wanted_until_) credit_ = kCensusCreditMax;
  wanted_until_ = core_.now() + kCensusWantedFor;
  on_tick();
  return counts_;
}

void KeyspaceCensus::on_tick() {
  if (!wanted_until_ || is_reading_) return;
  const Instant now = core_.now();
  if (now >= *wanted_until_ || core_.store.stopping) {
    wanted_until_.reset();
    pass_.reset();
    counts_.clear();
    return;
  }
  const double seconds = std::min(seconds_of(now - std::exchange(credited_at_, now)), 1.0);
  credit_ =
      std::min(credit_ + static_cast<int64_t>(seconds * kCensusCostPerSecond), kCensusCreditMax);
  if (credit_ > 0 && (pass_ || (now >= next_round_ && begin_pass()))) read_slice();
}

/// A replica that is being filled would make the keyspace look smaller than it is.
bool KeyspaceCensus::is_countable(const PartitionKey& partition) const {
  return core_.store.leaves.state(partition) != Leaves::State::unknown &&
         !core_.partitions.refilling.contains(partition) &&
         !standing_of(*core_.partitions.map->row(partition), core_.partitions.member).filling;
}

/// Takes up the keyspace with the next id. Returns false at the end of a round.
bool KeyspaceCensus::begin_pass() {
  if (!core_.partitions.map) return false;
  std::map<KeyspaceId, PlacementId> placements;
  for (const Keyspace& keyspace : core_.partitions.map->keyspaces)
    placements[keyspace.id] = keyspace.placement;
  std::erase_if(counts_, [&](const auto& count) { return !placements.contains(count.first); });
  const std::vector<PartitionKey> held = core_.partitions.held();
  for (auto next = placements.upper_bound(last_keyspace_); next != placements.end(); ++next) {
    last_keyspace_ = next->first;
    Pass pass;
    pass.keyspace = next->first;
    std::ranges::copy_if(held, std::back_inserter(pass.partitions),
                         [&](const PartitionKey& each) { return each.placement == next->second; });
    if (pass.partitions.empty()) {
      counts_.erase(pass.keyspace);
      continue;
    }
    // Members and rounds begin at different partitions, so that the samples differ.
    const size_t first =
        (rounds_ * 37 + size_t{core_.partitions.member} * 101) % pass.partitions.size();
    const auto begin = pass.partitions.begin();
    std::rotate(begin, begin + static_cast<ptrdiff_t>(first), pass.partitions.end());
    pass_ = std::move(pass);
    return true;
  }
  last_keyspace_ = 0;
  ++rounds_;
  next_round_ = core_.now() + kCensusPause / core_.settings.timer_speedup;
  return false;
}

void KeyspaceCensus::read_slice() {
  if (!pass_) return;
  is_reading_ = true;
  const auto slice = std::make_shared<Slice>();
  RangeWalk walk;
  walk.range = keyspace_range(Space::own, pass_->partitions.back(), pass_->keyspace);
  if (!pass_->from.empty()) walk.range.from = pass_->from;
  walk.slice_keys = thresholds.walk_slice_keys;
  walk.visit = [slice, now = core_.expiry_time()](BytesView key, BytesView value) {
    return slice->visit(key, value, now);
  };
  walk.paused = [this, slice](bool ended, const Status& status) {
    if (ended) end_slice(*slice, status);
    return true;
  };
  begin_walk(core_.store.engine, core_.store.tasks, std::move(walk));
}

void KeyspaceCensus::end_slice(const Slice& slice, const Status& status) {
  is_reading_ = false;
  if (!pass_) return;
  Pass& pass = *pass_;
  credit_ -= slice.cost;
  pass.cost += slice.cost;
  pass.part.add(slice.count);
  pass.from = status ? slice.next : "";
  if (pass.from.empty()) {
    KeyspaceCount part = std::exchange(pass.part, {});
    part.partitions = 1;
    if (status && is_countable(pass.partitions.back())) pass.count.add(part);
    pass.partitions.pop_back();
    if (pass.partitions.empty() || pass.cost >= kCensusSampleCost) {
      counts_[pass.keyspace] = pass.count;
      pass_.reset();
    }
  }
  on_tick();
}

}  // namespace kv
