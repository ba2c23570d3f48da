#include "libkv/node/partitions/record_tally.h"

#include <algorithm>
#include <bit>

#include "libkv/base/contains.h"

namespace kv {

namespace {

/// Returns the end of the step in which the sibling dies.
WallTime death_of(const Sibling& sibling) {
  if (!sibling.tombstone && !sibling.expiry) return WallTime::max();
  const WallTime at = sibling.tombstone ? sibling.timestamp : *sibling.expiry;
  const auto life = std::chrono::duration_cast<std::chrono::seconds>(at - sibling.timestamp);
  const uint64_t sixteenth = static_cast<uint64_t>(std::max<int64_t>(life.count(), 0)) / 16;
  const std::chrono::seconds step(static_cast<int64_t>(std::bit_ceil(sixteenth + 1)));
  return at - at.time_since_epoch() % step + step;
}

}  // namespace

TalliedRecord::TalliedRecord(const Record& record, size_t stored_bytes) {
  if (record.is_empty()) return;
  amount = {1, static_cast<int64_t>(stored_bytes), static_cast<int64_t>(record.value_bytes())};
  if (std::ranges::all_of(record.siblings, &Sibling::tombstone))
    amount.deleted_bytes = amount.bytes;
  if (record.siblings.empty()) {
    // A round on a missing key, such as a transaction's lock, leaves a record with only a ballot.
    made = wall_time_of(static_cast<int64_t>(record.ballot.time));
    death = std::chrono::ceil<std::chrono::seconds>(made);
    return;
  }
  made = WallTime::max();
  death = {};
  for (const Sibling& sibling : record.siblings) {
    made = std::min(made, sibling.timestamp);
    death = std::max(death, death_of(sibling));
  }
}

void KeyspaceTally::add(const TalliedRecord& record, int sign) {
  all_.add(record.amount, sign);
  if (record.death != WallTime::max()) add_dying(record.death, record.amount, sign);
}

void KeyspaceTally::add(const KeyspaceTally& other) {
  all_.add(other.all_);
  add_dying(other.settled_, other.dead_, 1);
  for (const auto& [death, amount] : other.dying_) add_dying(death, amount, 1);
}

void KeyspaceTally::add_dying(WallTime death, const RecordAmount& amount, int sign) {
  if (death <= settled_) return dead_.add(amount, sign);
  const auto step = dying_.try_emplace(death).first;
  step->second.add(amount, sign);
  if (step->second == RecordAmount()) dying_.erase(step);
}

void KeyspaceTally::settle(WallTime then) {
  for (; !dying_.empty() && dying_.begin()->first <= then; dying_.erase(dying_.begin()))
    dead_.add(dying_.begin()->second);
  settled_ = std::max(settled_, then);
}

RecordAmount KeyspaceTally::dead_by(WallTime then) const {
  RecordAmount dead = dead_;
  for (auto step = dying_.begin(); step != dying_.end() && step->first <= then; ++step)
    dead.add(step->second);
  // A record from before the restart can have a later timestamp, and then leaves uncounted.
  return dead.records > 0 && dead.bytes > 0 ? dead : RecordAmount();
}

RecordTally::Partition& RecordTally::at(const PartitionKey& partition) {
  std::vector<Partition>& all = partitions_[partition.placement];
  if (partition.partition >= all.size()) {
    Partition unseen;
    unseen.has_old_records = !restarted_;
    all.resize(partition.partition + 1, unseen);
  }
  return all[partition.partition];
}

const RecordTally::Partition* RecordTally::find(const PartitionKey& partition) const {
  const auto all = partitions_.find(partition.placement);
  const bool is_there = all != partitions_.end() && partition.partition < all->second.size();
  return is_there ? &all->second[partition.partition] : nullptr;
}

void RecordTally::changed(const PartitionKey& partition, KeyspaceId keyspace,
                          const TalliedRecord& before, const TalliedRecord& after) {
  growth_ += after.amount.bytes - before.amount.bytes;
  Partition& held = at(partition);
  KeyspaceTally& tally = held.keyspaces[keyspace];
  const bool counts_all = held.has_old_records || contains(held.counted_alone, keyspace);
  const WallTime since = counts_all ? WallTime::min() : restarted_.value_or(WallTime::min());
  RecordAmount& total = totals_[keyspace];
  total.add(tally.all(), -1);
  if (before.made >= since) tally.add(before, -1);
  if (after.made >= since) tally.add(after);
  total.add(tally.all());
  if (tally.all() == RecordAmount() && counts_all && !held.is_invalid)
    held.keyspaces.erase(keyspace);
  if (count_ && count_->partition == partition && count_->keyspace.value_or(keyspace) == keyspace) {
    count_->written[keyspace].add(before, -1);
    count_->written[keyspace].add(after);
  }
}

/// Returns the bytes that were counted for the erased keyspaces.
int64_t RecordTally::erase(Partition* partition, const KeyspaceFilter& is_erased) {
  int64_t bytes = 0;
  for (const auto& [keyspace, tally] : partition->keyspaces) {
    if (!is_erased(keyspace)) continue;
    totals_[keyspace].add(tally.all(), -1);
    bytes += tally.all().bytes;
  }
  std::erase_if(partition->keyspaces, [&](const auto& entry) { return is_erased(entry.first); });
  std::erase_if(totals_, [](const auto& entry) { return entry.second == RecordAmount(); });
  return bytes;
}

void RecordTally::cancel_count(const PartitionKey& partition) {
  if (count_ && count_->partition == partition) count_.reset();
}

void RecordTally::dropped(const PartitionKey& partition) {
  dropped(partition, [](KeyspaceId) { return true; });
  Partition& held = at(partition) = {};
  held.has_old_records = true;
}

void RecordTally::dropped(const PartitionKey& partition, const KeyspaceFilter& is_dropped) {
  cancel_count(partition);
  growth_ -= erase(&at(partition), is_dropped);
}

void RecordTally::invalidate(const PartitionKey& partition) {
  cancel_count(partition);
  ++invalidations_;
  at(partition).is_invalid = true;
  at(partition).counted_alone.clear();
}

void RecordTally::settle(WallTime then) {
  for (auto& [placement, partitions] : partitions_)
    for (Partition& partition : partitions)
      for (auto& [keyspace, tally] : partition.keyspaces) tally.settle(then);
}

void RecordTally::begin_count(const PartitionKey& partition, std::optional<KeyspaceId> keyspace) {
  count_ = Count{partition, keyspace, {}};
}

void RecordTally::end_count(const Keyspaces& walked) {
  if (!count_) return;
  Count count = std::move(*count_);
  count_.reset();
  for (const auto& [keyspace, tally] : walked) count.written[keyspace].add(tally);
  Partition& held = at(count.partition);
  erase(&held, [&count](KeyspaceId each) { return count.keyspace.value_or(each) == each; });
  for (auto& [keyspace, tally] : count.written) {
    totals_[keyspace].add(tally.all());
    if (tally.all() != RecordAmount()) held.keyspaces[keyspace] = std::move(tally);
  }
  if (count.keyspace) return held.counted_alone.push_back(*count.keyspace);
  note_counted(count.partition);
}

void RecordTally::note_counted(const PartitionKey& partition) {
  Partition& held = at(partition);
  held.has_old_records = true;
  held.is_invalid = false;
  held.counted_alone.clear();
}

bool RecordTally::is_counted(const PartitionKey& partition) const {
  const Partition* held = find(partition);
  return held != nullptr ? held->has_old_records && !held->is_invalid : !restarted_;
}

bool RecordTally::is_counted(const PartitionKey& partition, KeyspaceId keyspace) const {
  const Partition* held = find(partition);
  return is_counted(partition) || (held != nullptr && contains(held->counted_alone, keyspace));
}

const RecordTally::Keyspaces& RecordTally::of(const PartitionKey& partition) const {
  static const Keyspaces kNone;
  const Partition* held = find(partition);
  return held != nullptr ? held->keyspaces : kNone;
}

uint64_t RecordTally::bytes_of(KeyspaceId keyspace) const {
  const auto found = totals_.find(keyspace);
  return found == totals_.end() ? 0
                                : static_cast<uint64_t>(std::max<int64_t>(found->second.bytes, 0));
}

uint64_t RecordTally::limited_bytes_of(KeyspaceId keyspace) const {
  const auto found = totals_.find(keyspace);
  if (found == totals_.end()) return 0;
  const RecordAmount& total = found->second;
  return static_cast<uint64_t>(
      std::max<int64_t>({total.bytes - total.deleted_bytes, total.bytes / 2, 0}));
}

uint64_t RecordTally::bytes() const {
  uint64_t sum = 0;
  for (const auto& [keyspace, each] : totals_) sum += bytes_of(keyspace);
  return sum;
}

WallTime RecordTally::long_clock_at(const PartitionKey& partition) const {
  const Partition* held = find(partition);
  return held != nullptr ? held->long_clock_at : WallTime();
}

}  // namespace kv
