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
  ready_ = keys_ = 0;
  for (const PartitionKey& key : partitions) {
    if (auto known = partitions_.extract(key)) {
      kept.insert(std::move(known));
    } else {
      kept.emplace(key, Partition(uint32_t{1} << (MerkleTree::kLeafBits - partition_bits)));
    }
    Partition& partition = kept.at(key);
    if (partition.state == State::ready) ++ready_;
    if (partition.tree) keys_ += partition.tree->keys();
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
  if (partition.fresh) partition.fresh->add(change.leaf, change.difference);
  if (!partition.tree) return;
  keys_ -= partition.tree->keys();
  partition.tree->add(change.leaf, change.difference);
  keys_ += partition.tree->keys();
}

/// Returns the previous tree.
std::optional<MerkleTree> Leaves::set_tree(Partition* partition, std::optional<MerkleTree> tree) {
  keys_ += (tree ? tree->keys() : 0) - (partition->tree ? partition->tree->keys() : 0);
  return std::exchange(partition->tree, std::move(tree));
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
  found->second.in_doubt = has_doubts_ = true;
  check_doubted();
}

bool Leaves::may_be_damaged(const PartitionKey& key) const {
  const auto found = partitions_.find(key);
  if (found == partitions_.end()) return false;
  const Partition& partition = found->second;
  return partition.state != State::ready || partition.in_doubt || partition.checked != nullptr;
}

void Leaves::check_doubted() {
  if (!std::exchange(has_doubts_, false)) return;
  for (auto& [key, partition] : partitions_) {
    if (!partition.in_doubt) continue;
    const bool begun = check(key, [](const Result<std::vector<uint32_t>>&) {});
    partition.in_doubt = !begun;
    has_doubts_ |= !begun;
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
  if (started_ && walker_.size() == 0 && !wanted_.empty()) walker_.add(walk_wanted());
}

/// Takes one wanted partition after another. It builds a missing tree from the stored rows if it
/// can. Otherwise, and for a check, it reads all of the partition's data.
Task<> Leaves::walk_wanted() {
  while (!wanted_.empty()) {
    const PartitionKey key = wanted_.front();
    wanted_.pop_front();
    Partition& partition = partitions_.at(key);
    partition.walked = true;
    std::optional<MerkleTree> rows;
    bool needs_data = true;
    if (!partition.tree) needs_data = co_await read_rows(key, &rows);
    if (needs_data) co_await read_data(key, std::move(rows));
  }
}

/// Returns null if the map has taken the partition away during the walk, even if it is back.
Leaves::Partition* Leaves::find_walked(const PartitionKey& key, uint64_t walk) {
  const auto found = partitions_.find(key);
  return found != partitions_.end() && found->second.walk == walk ? &found->second : nullptr;
}

struct Leaves::RowReader : StoredLeaves {
  using StoredLeaves::StoredLeaves;

  Result<bool> visit(BytesView key, BytesView value) {
    KV_TRY(read(key, value));
    return true;
  }
};

/// Builds the tree from the partition's rows. Returns true if its data must be read instead, and
/// then sets `known` to the rows on the disk, if they are known.
Task<bool> Leaves::read_rows(PartitionKey key, std::optional<MerkleTree>* known) {
  Partition* partition = &partitions_.at(key);
  if (partition->rows == nullptr) {
    // From here on every change counts, and the walk sees none of them.
    partition->rows = engine_.snapshot();
    partition->fresh.emplace(partition_bits_);
    partition->walk = ++walks_;
  }
  const uint64_t walk = partition->walk;
  const auto snapshot = std::exchange(partition->rows, nullptr);
  RowReader rows(partition_bits_);
  const WalkResult walked = co_await walk_range(
      engine_, tasks_, {.range = partition_range(Space::leaf, key), .snapshot = snapshot}, &rows);
  partition = find_walked(key, walk);
  if (partition == nullptr) co_return false;
  if (!walked.status) {
    hooks_.rows_unreadable(key, walked.status.error());
    co_return true;
  }
  const bool are_of_last_flush =
      rows.as_of && (rows.as_of == snapshot->flushed() || KV_PLANTED(leaves_of_any_flush));
  if (partition->state == State::unreadable || (!rows.has_old_mark && !are_of_last_flush)) {
    // Rows of this life may wait for their flush: then nobody knows what will be there.
    if (written_.count(key) == 0) *known = std::move(rows.tree);
    co_return true;
  }
  if (!rows.has_old_mark) co_return co_await add_unflushed(key, snapshot, std::move(rows.tree));
  partition->walked = false;
  partition->is_stored = !rows.as_of;
  became_ready(partition, rows.tree);
  // The first release ran on what this version had left: its writes are no news to these rows.
  if (rows.as_of) strike_marks(key, partition);
  co_return false;
}

struct Leaves::UnflushedReader {
  KeyRange range;
  MerkleTree tree;
  std::vector<uint32_t> stale = {};
  bool ended = false;
  Status status = {};

  /// Runs off the loop.
  void read_slice(const EngineSnapshot& snapshot, unsigned partition_bits) {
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
    status = snapshot.visit_unflushed(range, visit);
  }
};

/// Builds the tree from the rows of the last flush, and from what was written since. Returns true
/// if all data must be read instead; that walk finds and reports what cannot be read.
Task<bool> Leaves::add_unflushed(PartitionKey key, std::shared_ptr<const EngineSnapshot> snapshot,
                                 MerkleTree rows) {
  const uint64_t walk = partitions_.at(key).walk;
  UnflushedReader reader{partition_range(Space::own, key), std::move(rows)};
  do {
    auto work = [snapshot, bits = partition_bits_, lent = std::move(reader)]() mutable {
      lent.read_slice(*snapshot, bits);
      return std::move(lent);
    };
    reader = co_await run_on_lane(tasks_, Lane::read, std::move(work));
  } while (reader.status && !reader.ended);
  Partition* const partition = find_walked(key, walk);
  if (partition == nullptr) co_return false;
  if (!reader.status) co_return true;
  partition->walked = false;
  // A memtable that the start recovered may have been flushed meanwhile, without any rows.
  partition->is_stored = engine_.snapshot()->flushed() == snapshot->flushed();
  for (const uint32_t leaf : reader.stale) partition->stale.add(leaf);
  became_ready(partition, reader.tree);
  co_return false;
}

struct Leaves::DataReader {
  unsigned partition_bits;
  MerkleTree tree{partition_bits};

  Result<bool> visit(BytesView key, BytesView value) {
    const auto parsed = parse_record_key(key);
    if (!parsed) return fail(ErrorKind::corrupt, "a key of own data does not parse");
    const Token token = token_of(parsed->keyspace, parsed->name);
    KV_ASSIGN(const LeafSum sum, sum_of(*parsed, token, SharedBytes(nullptr, value)));
    tree.add(MerkleTree::leaf_of(token, partition_bits), sum);
    return true;
  }
};

/// Builds the tree from all of the partition's data. It then marks the leaves that differ from
/// `rows` or from the previous tree as stale, and ends the partition's check, if there is one.
Task<> Leaves::read_data(PartitionKey key, std::optional<MerkleTree> rows) {
  Partition* partition = &partitions_.at(key);
  partition->fresh.emplace(partition_bits_);
  const uint64_t walk = partition->walk = ++walks_;
  DataReader scanned{partition_bits_};
  const WalkResult walked =
      co_await walk_range(engine_, tasks_, {.range = partition_range(Space::own, key)}, &scanned);
  partition = find_walked(key, walk);
  if (partition == nullptr) co_return;
  const Checked checked = std::exchange(partition->checked, nullptr);
  partition->walked = false;
  if (!walked.status) {
    became_unreadable(key, partition, walked.status.error());
    if (checked) checked(fail(walked.status.error()));
    co_return;
  }
  // The rows of a tree that was there are what it was, but for those known to be stale.
  const bool was_ready = partition->tree.has_value();
  if (was_ready) rows = set_tree(partition, std::nullopt);
  became_ready(partition, scanned.tree);
  const MerkleTree& now = *partition->tree;
  std::vector<uint32_t> wrong;
  const bool are_equal = rows && *rows == now;
  for (uint32_t leaf = 0; !are_equal && leaf < now.leaf_count(); ++leaf) {
    if (rows && rows->sum(leaf) == now.sum(leaf)) continue;
    partition->stale.add(leaf);
    if (was_ready && rows->leaf(leaf) != now.leaf(leaf)) wrong.push_back(leaf);
  }
  if (checked) checked(std::move(wrong));
}

void Leaves::became_ready(Partition* partition, const MerkleTree& scanned) {
  partition->fresh->add(scanned);
  if (partition->state != State::ready) ++ready_;
  partition->state = State::ready;
  set_tree(partition, std::exchange(partition->fresh, std::nullopt));
}

void Leaves::became_unreadable(const PartitionKey& key, Partition* partition, const Error& error) {
  if (partition->state == State::ready) --ready_;
  partition->state = State::unreadable;
  partition->in_doubt = false;
  set_tree(partition, std::nullopt);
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
