#include "libkv/node/maintenance/keyspace_census.h"

#include <algorithm>

#include "libkv/codec/record_codec.h"
#include "libkv/node/formats/key_layout.h"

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
  WallTime now;
  KeyspaceCount count = {};
  int64_t cost = kCensusSeekCost;
  std::string next = {};  ///< Empty if the partition has ended.

  /// Returns false if the slice is full.
  Result<bool> visit(BytesView key, BytesView value) {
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
  wanted_until_ = core_.now() + kCensusWantedFor;
  if (!is_running()) task_.add(run());
  on_tick();
  return counts_;
}

void KeyspaceCensus::on_tick() {
  if (core_.now() < wanted_until_ && !core_.store.stopping) return tick_.notify();
  task_.cancel();
  counts_.clear();
}

/// Adds the credit for the time since the last call. Returns true if a slice may be read.
bool KeyspaceCensus::may_read() {
  const Instant now = core_.now();
  const double seconds = std::min(seconds_of(now - std::exchange(credited_at_, now)), 1.0);
  credit_ =
      std::min(credit_ + static_cast<int64_t>(seconds * kCensusCostPerSecond), kCensusCreditMax);
  return credit_ > 0 && core_.partitions.map && !core_.store.stopping;
}

/// A replica that is being filled would make the keyspace look smaller than it is.
bool KeyspaceCensus::is_countable(const PartitionKey& partition) const {
  return core_.store.leaves.state(partition) != Leaves::State::unknown &&
         !core_.partitions.refilling.contains(partition) &&
         !standing_of(*core_.partitions.map->row(partition), core_.partitions.member).filling;
}

/// Counts the keyspaces in the order of their ids, pauses, and begins the next round.
Task<> KeyspaceCensus::run() {
  credit_ = kCensusCreditMax;
  for (Instant next_round{};; ++rounds_) {
    for (KeyspaceId last = 0;;) {
      while (!may_read() || core_.now() < next_round) co_await tick_.next();
      std::map<KeyspaceId, PlacementId> placements;
      for (const Keyspace& keyspace : core_.partitions.map->keyspaces)
        placements[keyspace.id] = keyspace.placement;
      std::erase_if(counts_, [&](const auto& count) { return !placements.contains(count.first); });
      const auto next = placements.upper_bound(last);
      if (next == placements.end()) break;
      last = next->first;
      std::vector<PartitionKey> held = core_.partitions.held();
      std::erase_if(held, [&](const PartitionKey& each) { return each.placement != next->second; });
      if (held.empty()) {
        counts_.erase(last);
      } else {
        co_await count_keyspace(last, std::move(held));
      }
    }
    next_round = core_.now() + kCensusPause / core_.settings.timer_speedup;
  }
}

/// Reads whole partitions, slice by slice, until the sample is large enough. It then publishes the
/// count.
Task<> KeyspaceCensus::count_keyspace(KeyspaceId keyspace, std::vector<PartitionKey> partitions) {
  // Members and rounds begin at different partitions, so that the samples differ.
  const size_t first = (rounds_ * 37 + size_t{core_.partitions.member} * 101) % partitions.size();
  std::ranges::rotate(partitions, partitions.begin() + static_cast<ptrdiff_t>(first));
  KeyspaceCount sample;
  for (int64_t cost = 0; !partitions.empty() && cost < kCensusSampleCost; partitions.pop_back()) {
    KeyspaceCount part{.partitions = 1};
    KeyRange rest = keyspace_range(Space::own, partitions.back(), keyspace);
    Status status;
    while (status && !rest.from.empty()) {
      while (!may_read()) co_await tick_.next();
      Slice slice{core_.expiry_time()};
      status = (co_await core_.store.walk({.range = rest}, &slice)).status;
      credit_ -= slice.cost;
      cost += slice.cost;
      part.add(slice.count);
      rest.from = slice.next;
    }
    if (status && is_countable(partitions.back())) sample.add(part);
  }
  counts_[keyspace] = sample;
}

}  // namespace kv
