#include "libkv/node/store/leaves.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "libkv/base/assert.h"
#include "libkv/base/limits.h"
#include "libkv/base/planted.h"
#include "libkv/base/thresholds.h"
#include "libkv/codec/record_codec.h"
#include "libkv/node/formats/key_layout.h"
#include "libkv/node/formats/leaf_rows.h"
#include "libkv/node/store/range_walk.h"

namespace kv {

namespace {

/// Returns what a record adds to its leaf.
Result<LeafSum> sum_of(const ParsedRecordKey& key, Token token, const SharedBytes& value) {
  KV_ASSIGN(const StoredRecord stored, decode_stored_record(value));
  return LeafSum{leaf_hash(key.keyspace, token, digest_of(stored.record)), 1};
}

}  // namespace

uint32_t leaf_of_key(unsigned partition_bits, KeyspaceId keyspace, BytesView name) {
  return MerkleTree::leaf_of(token_of(keyspace, name), partition_bits);
}

Leaves::Leaves(Engine& engine, LaneTasks& tasks, Hooks hooks)
    : engine_(engine), tasks_(tasks), hooks_(std::move(hooks)) {
  engine_.on_flush({[this](Sequence last) { return rows_for_flush(last); },
                    [this] { return are_worth_a_flush(); }});
}

Leaves::~Leaves() {
  engine_.on_flush({});
}

void Leaves::start() {
  started_ = true;
  begin_reading();
  begin_next();
}

void Leaves::set_partitions(unsigned partition_bits, const std::vector<PartitionKey>& partitions) {
  KV_ASSERT(partition_bits_ == 0 || partition_bits_ == partition_bits);
  partition_bits_ = partition_bits;
  std::map<PartitionKey, Partition> kept;
  wanted_.clear();
  ready_ = 0;
  for (const PartitionKey& key : partitions) {
    if (auto known = partitions_.extract(key)) {
      kept.insert(std::move(known));
    } else {
      kept.emplace(key, Partition(uint32_t{1} << (MerkleTree::kLeafBits - partition_bits)));
    }
    Partition& partition = kept.at(key);
    if (partition.state == State::ready) ++ready_;
    const bool needs_walk = partition.state == State::building || partition.checked != nullptr;
    if (needs_walk && !partition.walked) wanted_.push_back(key);
  }
  partitions_ = std::move(kept);
  by_number_.clear();
  for (auto& [key, partition] : partitions_) {
    if (by_number_.empty() || by_number_.back().first != key.placement)
      by_number_.emplace_back(key.placement, size_t{1} << partition_bits);
    by_number_.back().second[key.partition] = &partition;
  }
  begin_reading();
  begin_next();
}

Leaves::Partition* Leaves::find(const PartitionKey& key) const {
  for (const auto& [placement, partitions] : by_number_)
    if (placement == key.placement && key.partition < partitions.size())
      return partitions[key.partition];
  return nullptr;
}

Leaves::Change Leaves::plan(const PartitionKey& partition, KeyspaceId keyspace, Token token,
                            const std::optional<Hash128>& before,
                            const std::optional<Hash128>& after, WriteBatch* batch) const {
  Change change{partition, MerkleTree::leaf_of(token, partition_bits_), {}, token};
  if (after) change.difference += {leaf_hash(keyspace, token, *after), 1};
  if (before && !KV_PLANTED(leaf_keeps_the_old))
    change.difference -= {leaf_hash(keyspace, token, *before), 1};
  const Partition* const found = find(partition);
  if (found != nullptr && found->strikes_marks) {
    strike_leaf_marks(partition, batch);
  } else if (found == nullptr || found->strikes_old_mark) {
    strike_old_leaf_mark(partition, batch);
  }
  return change;
}

void Leaves::changed(const Change& change) {
  if (const auto ingest = ingests_.find(change.partition); ingest != ingests_.end())
    ingest->second.insert(change.token);
  Partition* const found = find(change.partition);
  if (found == nullptr) return;
  Partition& partition = *found;
  partition.strikes_old_mark = partition.strikes_marks = false;
  add_to_trees(partition, change);
}

Status Leaves::begin_ingest(const PartitionKey& partition) {
  WriteBatch batch;
  strike_leaf_marks(partition, &batch);
  if (!KV_PLANTED(keep_leaf_mark_over_ingests)) KV_TRY(hooks_.apply(batch));
  ingests_[partition] = {};
  return {};
}

void Leaves::add_ingested(const Change& change) {
  if (Partition* const found = find(change.partition)) add_to_trees(*found, change);
}

void Leaves::end_ingest(const PartitionKey& partition) {
  Partition* const found = find(partition);
  if (found != nullptr && !KV_PLANTED(keep_leaf_mark_over_ingests)) {
    found->is_stored = false;
    // An idle engine flushes the rows only if its memtable is not empty.
    strike_marks(partition, found);
  }
  ingests_.erase(partition);
}

void Leaves::rebuild(const PartitionKey& partition) {
  std::vector<PartitionKey> all;
  for (const auto& [key, held] : partitions_) all.push_back(key);
  partitions_.erase(partition);
  set_partitions(partition_bits_, all);
}

void Leaves::note_drop(const KeyRange& range) {
  const std::optional<PartitionKey> partition = partition_of_key(range.from);
  if (!partition) return;
  const KeyRange rows = partition_range(Space::leaf, *partition);
  if (range.from == rows.from && range.to == rows.to) written_.erase(*partition);
}

void Leaves::add_to_trees(Partition& partition, const Change& change) {
  if (!KV_PLANTED(leaf_row_left_behind)) partition.stale.add(change.leaf);
  for (auto* tree : {&partition.tree, &partition.fresh}) {
    if (tree->has_value()) (*tree)->add(change.leaf, change.difference);
  }
}

Leaves::State Leaves::state(const PartitionKey& partition) const {
  const auto found = partitions_.find(partition);
  return found == partitions_.end() ? State::unknown : found->second.state;
}

const MerkleTree* Leaves::tree(const PartitionKey& partition) const {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end() || !found->second.tree) return nullptr;
  return &*found->second.tree;
}

bool Leaves::check(const PartitionKey& partition, Checked done) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end() || found->second.checked || is_wanted(partition)) return false;
  const Partition& held = found->second;
  if (held.state == State::building || held.walked) return false;
  found->second.checked = std::move(done);
  wanted_.push_back(partition);
  begin_next();
  return true;
}

void Leaves::doubt(const PartitionKey& partition) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end() || found->second.state == State::unreadable) return;
  found->second.in_doubt = true;
  check_doubted();
}

bool Leaves::may_be_damaged(const PartitionKey& key) const {
  const auto found = partitions_.find(key);
  if (found == partitions_.end()) return false;
  const Partition& partition = found->second;
  return partition.state != State::ready || partition.in_doubt || partition.checked != nullptr;
}

void Leaves::check_doubted() {
  for (auto& [key, partition] : partitions_) {
    if (!partition.in_doubt) continue;
    const bool begun = check(key, [](const Result<std::vector<uint32_t>>&) {});
    partition.in_doubt = !begun;
  }
}

void Leaves::retry_unreadable() {
  for (const auto& [key, partition] : partitions_) {
    const bool is_due = partition.state == State::unreadable && !partition.walked;
    if (is_due && !is_wanted(key)) wanted_.push_back(key);
  }
  begin_next();
}

bool Leaves::is_wanted(const PartitionKey& key) const {
  return std::find(wanted_.begin(), wanted_.end(), key) != wanted_.end();
}

size_t Leaves::building() const {
  return static_cast<size_t>(
      std::count_if(partitions_.begin(), partitions_.end(),
                    [](const auto& entry) { return entry.second.state == State::building; }));
}

size_t Leaves::unreadable() const {
  return static_cast<size_t>(
      std::count_if(partitions_.begin(), partitions_.end(),
                    [](const auto& entry) { return entry.second.state == State::unreadable; }));
}

uint64_t Leaves::keys() const {
  uint64_t keys = 0;
  for (const auto& [key, partition] : partitions_) {
    if (partition.tree) keys += partition.tree->keys();
  }
  return keys;
}

size_t Leaves::stored() const {
  return static_cast<size_t>(
      std::count_if(partitions_.begin(), partitions_.end(),
                    [](const auto& entry) { return entry.second.is_stored; }));
}

// Reading and building.

// What is written while partitions wait for their turn does not make their rows useless.
void Leaves::begin_reading() {
  if (!started_) return;
  std::shared_ptr<const EngineSnapshot> now;
  for (auto& [key, partition] : partitions_) {
    if (partition.state != State::building || partition.fresh) continue;
    if (now == nullptr) now = engine_.snapshot();
    partition.rows = now;
    partition.fresh.emplace(partition_bits_);
    partition.walk = ++walks_;
  }
}

void Leaves::begin_next() {
  if (!started_ || running_ || wanted_.empty()) return;
  const PartitionKey key = wanted_.front();
  wanted_.pop_front();
  running_ = true;
  Partition& partition = partitions_.at(key);
  partition.walked = true;
  if (partition.tree) return begin_walk_over_data(key, std::nullopt);
  begin_walk_over_rows(key);
}

void Leaves::begin_walk_over_rows(const PartitionKey& key) {
  Partition& partition = partitions_.at(key);
  if (partition.rows == nullptr) {
    // From here on every change counts, and the walk sees none of them.
    partition.rows = engine_.snapshot();
    partition.fresh.emplace(partition_bits_);
    partition.walk = ++walks_;
  }
  const uint64_t walk_number = partition.walk;
  auto rows = std::make_shared<StoredLeaves>(partition_bits_);
  const auto snapshot = std::exchange(partition.rows, nullptr);
  RangeWalk walk;
  walk.range = partition_range(Space::leaf, key);
  walk.snapshot = snapshot;
  walk.slice_keys = thresholds.walk_slice_keys;
  walk.visit = [rows](BytesView bytes, BytesView value) -> Result<bool> {
    KV_TRY(rows->read(bytes, value));
    return true;
  };
  walk.paused = [this, key, walk_number, rows, snapshot](bool ended, const Status& status) {
    if (ended) end_walk_over_rows(key, walk_number, *rows, snapshot, status);
    return true;
  };
  begin_walk(engine_, tasks_, std::move(walk));
}

/// Adds what was written since the last flush to a partition's rows, which are as of that.
struct Leaves::UnflushedWalk {
  PartitionKey key;
  uint64_t walk = 0;
  std::shared_ptr<const EngineSnapshot> snapshot;
  KeyRange range;
  MerkleTree tree;
  std::vector<uint32_t> stale;
  bool ended = false;
  Status status;

  /// Off the loop.
  void take_slice(unsigned partition_bits);
};

void Leaves::end_walk_over_rows(const PartitionKey& key, uint64_t walk, StoredLeaves& rows,
                                const std::shared_ptr<const EngineSnapshot>& snapshot,
                                const Status& status) {
  const auto found = partitions_.find(key);
  // The map may have taken the partition away meanwhile (and even given it back).
  if (found == partitions_.end() || found->second.walk != walk) return go_on();
  Partition& partition = found->second;
  if (!status) {
    hooks_.rows_unreadable(key, status.error());
    return begin_walk_over_data(key, std::nullopt);
  }
  const bool are_of_last_flush =
      rows.as_of && (rows.as_of == snapshot->flushed() || KV_PLANTED(leaves_of_any_flush));
  if (partition.state == State::unreadable || (!rows.has_old_mark && !are_of_last_flush)) {
    // Rows of this life may wait for their flush: then nobody knows what will be there.
    std::optional<MerkleTree> known;
    if (written_.count(key) == 0) known = std::move(rows.tree);
    return begin_walk_over_data(key, std::move(known));
  }
  if (!rows.has_old_mark) {
    return walk_over_unflushed(
        std::make_shared<UnflushedWalk>(UnflushedWalk{key,
                                                      walk,
                                                      snapshot,
                                                      partition_range(Space::own, key),
                                                      std::move(rows.tree),
                                                      {},
                                                      false,
                                                      {}}));
  }
  partition.walked = false;
  partition.is_stored = !rows.as_of;
  became_ready(&partition, rows.tree);
  // The first release ran on what this version had left: its writes are no news to these rows.
  if (rows.as_of) strike_marks(key, &partition);
  go_on();
}

void Leaves::UnflushedWalk::take_slice(unsigned partition_bits) {
  size_t left = thresholds.walk_slice_keys;
  ended = true;
  const auto visit = [&](BytesView bytes, const std::optional<SharedBytes>& before,
                         const std::optional<BytesView>& now) -> Result<bool> {
    const auto parsed = parse_record_key(bytes);
    if (!parsed) return fail(ErrorKind::corrupt, "a key of own data does not parse");
    const Token token = token_of(parsed->keyspace, parsed->name);
    const uint32_t leaf = MerkleTree::leaf_of(token, partition_bits);
    LeafSum difference;
    if (now) {
      KV_ASSIGN(const LeafSum sum, sum_of(*parsed, token, SharedBytes(nullptr, *now)));
      difference += sum;
    }
    if (before) {
      KV_ASSIGN(const LeafSum sum, sum_of(*parsed, token, *before));
      difference -= sum;
    }
    tree.add(leaf, difference);
    stale.push_back(leaf);
    if (--left > 0) return true;
    range.from = key_after(std::string(bytes));
    ended = false;
    return false;
  };
  status = snapshot->visit_unflushed(range, visit);
}

void Leaves::walk_over_unflushed(const std::shared_ptr<UnflushedWalk>& walk) {
  tasks_.run(
      Lane::read, [walk, bits = partition_bits_] { walk->take_slice(bits); },
      [this, walk] {
        if (walk->status && !walk->ended) return walk_over_unflushed(walk);
        end_walk_over_unflushed(*walk);
      });
}

void Leaves::end_walk_over_unflushed(UnflushedWalk& walk) {
  const auto found = partitions_.find(walk.key);
  if (found != partitions_.end() && found->second.walk == walk.walk) {
    Partition& partition = found->second;
    // The walk over all data finds what cannot be read, and tells of it.
    if (!walk.status) return begin_walk_over_data(walk.key, std::nullopt);
    partition.walked = false;
    // A memtable that the start recovered may have been flushed meanwhile, without any rows.
    partition.is_stored = engine_.snapshot()->flushed() == walk.snapshot->flushed();
    for (const uint32_t leaf : walk.stale) partition.stale.add(leaf);
    became_ready(&partition, walk.tree);
  }
  go_on();
}

void Leaves::begin_walk_over_data(const PartitionKey& key, std::optional<MerkleTree> rows) {
  Partition& partition = partitions_.at(key);
  partition.fresh.emplace(partition_bits_);
  const uint64_t walk_number = partition.walk = ++walks_;
  auto scanned = std::make_shared<MerkleTree>(partition_bits_);
  RangeWalk walk;
  walk.range = partition_range(Space::own, key);
  walk.slice_keys = thresholds.walk_slice_keys;
  walk.visit = [scanned, bits = partition_bits_](BytesView bytes, BytesView value) -> Result<bool> {
    const auto parsed = parse_record_key(bytes);
    if (!parsed) return fail(ErrorKind::corrupt, "a key of own data does not parse");
    const Token token = token_of(parsed->keyspace, parsed->name);
    KV_ASSIGN(const LeafSum sum, sum_of(*parsed, token, SharedBytes(nullptr, value)));
    scanned->add(MerkleTree::leaf_of(token, bits), sum);
    return true;
  };
  walk.paused = [this, key, walk_number, scanned, rows = std::move(rows)](
                    bool ended, const Status& status) mutable {
    if (ended) end_walk_over_data(key, walk_number, *scanned, std::move(rows), status);
    return true;
  };
  begin_walk(engine_, tasks_, std::move(walk));
}

void Leaves::end_walk_over_data(const PartitionKey& key, uint64_t walk, const MerkleTree& scanned,
                                std::optional<MerkleTree> rows, const Status& status) {
  const auto found = partitions_.find(key);
  if (found != partitions_.end() && found->second.walk == walk) {
    Partition& partition = found->second;
    Checked checked = std::move(partition.checked);
    partition.checked = nullptr;
    partition.walked = false;
    if (status) {
      // The rows of a tree that was there are what it was, but for those known to be stale.
      const bool was_ready = partition.tree.has_value();
      if (was_ready) rows = std::move(partition.tree);
      became_ready(&partition, scanned);
      const MerkleTree& now = *partition.tree;
      std::vector<uint32_t> wrong;
      const bool are_equal = rows && *rows == now;
      for (uint32_t leaf = 0; !are_equal && leaf < now.leaf_count(); ++leaf) {
        if (rows && rows->sum(leaf) == now.sum(leaf)) continue;
        partition.stale.add(leaf);
        if (was_ready && rows->leaf(leaf) != now.leaf(leaf)) wrong.push_back(leaf);
      }
      if (checked) checked(std::move(wrong));
    } else {
      became_unreadable(key, &partition, status.error());
      if (checked) checked(fail(status.error()));
    }
  }
  go_on();
}

void Leaves::go_on() {
  running_ = false;
  begin_next();
}

void Leaves::became_ready(Partition* partition, const MerkleTree& scanned) {
  partition->fresh->add(scanned);
  if (partition->state != State::ready) ++ready_;
  partition->state = State::ready;
  partition->tree = std::move(partition->fresh);
  partition->fresh.reset();
}

void Leaves::became_unreadable(const PartitionKey& key, Partition* partition, const Error& error) {
  if (partition->state == State::ready) --ready_;
  partition->state = State::unreadable;
  partition->in_doubt = false;
  partition->tree.reset();
  partition->fresh.reset();
  partition->is_stored = false;
  strike_marks(key, partition);  // The next start is to meet it, too.
  hooks_.unreadable(key, error);
}

/// If this fails, the next write does it.
void Leaves::strike_marks(const PartitionKey& key, Partition* partition) {
  WriteBatch batch;
  strike_leaf_marks(key, &batch);
  partition->strikes_marks = !hooks_.apply(batch);
}

// Storing.

LeafRows::Changed Leaves::Stale::take(const MerkleTree& tree) {
  LeafRows::Changed leaves;
  for (size_t i = 0; i < words_.size(); ++i) {
    for (uint64_t word = std::exchange(words_[i], 0); word != 0; word &= word - 1) {
      const auto leaf =
          static_cast<uint32_t>(64 * i) + static_cast<uint32_t>(std::countr_zero(word));
      leaves.emplace_back(leaf, tree.sum(leaf));
    }
  }
  return leaves;
}

bool Leaves::may_store(const PartitionKey& key, const Partition& partition) const {
  return partition.tree && !ingests_.contains(key) &&
         (partition.is_stored || !hooks_.is_disk_full());
}

std::shared_ptr<const FlushRows> Leaves::rows_for_flush(Sequence last) {
  auto rows = std::make_shared<LeafRows>(last);
  for (auto& [key, partition] : partitions_) {
    if (!may_store(key, partition)) continue;
    rows->add(key, partition.stale.take(*partition.tree));
    partition.is_stored = true;
    written_.insert(key);
  }
  return rows;
}

/// Returns true if the next start would have to walk over much data.
bool Leaves::are_worth_a_flush() const {
  uint64_t keys = 0;
  for (const auto& [key, partition] : partitions_)
    if (!partition.is_stored && may_store(key, partition)) keys += partition.tree->keys();
  return keys >= thresholds.leaves_worth_a_flush;
}

}  // namespace kv
