// The Merkle trees of the partitions this member holds, kept up to date by each write to own data:
// minus the hash of the old record, plus the new; in memory, and as rows that each flush of the
// engine writes (formats/leaf_rows.h).
//
//   a start, ─▶ read its rows ─┬─ of the last flush ─▶ add what was written since ─▶ ready
//   a map                      └─ else ─▶ walk over its data ──────────────────────▶ ready
//
// A tree is read or built while writes go on. The walk sees the partition as of one moment, all
// rows of a start as of the same; writes from then on are added as they come. Sums commute, so that
// the two together are exact:
//
//     tree = Σ (snapshot)  +  Σ (new − old, for each write since)
//
// The check is the same: it builds a second tree beside the first, tells of leaves that differ, and
// puts the computed one in its place.
//
// Lives on the loop's thread; walks run on Lane::read, one partition at a time.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <unordered_set>
#include <vector>

#include "libkv/base/lane_tasks.h"
#include "libkv/base/task_group.h"
#include "libkv/model/merkle_tree.h"
#include "libkv/node/formats/leaf_rows.h"
#include "libkv/storage/engine.h"

namespace kv {

class Leaves {
 public:
  struct Hooks {
    /// Writes rows. Errors: those of Engine::apply().
    std::function<Status(const WriteBatch&)> apply;
    /// A partition's data could not be read through.
    std::function<void(const PartitionKey&, const Error&)> unreadable;
    /// The rows of its leaves could not be read, and so its data are.
    std::function<void(const PartitionKey&, const Error&)> rows_unreadable;
    /// Returns true while the disk is full. A tree that is not stored yet then waits, because its
    /// rows could keep the flush that frees space from fitting.
    std::function<bool()> is_disk_full;
  };

  Leaves(Engine& engine, LaneTasks& tasks, Hooks hooks);
  ~Leaves();
  Leaves(const Leaves&) = delete;
  Leaves& operator=(const Leaves&) = delete;

  /// From now on rows may be read: if data was lost, all of them were dropped. Before the first
  /// write.
  void start();
  /// The partitions that the map makes this member hold: trees of others are dropped, missing ones
  /// are read or built. `partition_bits` never changes in a cluster's life.
  void set_partitions(unsigned partition_bits, const std::vector<PartitionKey>& partitions);

  /// What a write to a record of own data does to the leaf it belongs to.
  struct Change {
    PartitionKey partition;
    uint32_t leaf = 0;
    LeafSum difference;
    Token token = 0;
  };
  /// Adds to the write's batch what must be atomic with it. Absent: there was no record, or is none
  /// any more.
  Change plan(const PartitionKey& partition, KeyspaceId keyspace, Token token,
              const std::optional<Hash128>& before, const std::optional<Hash128>& after,
              WriteBatch* batch) const;
  /// The batch was applied, and nothing else since the change was planned.
  void changed(const Change& change);

  /// Call it when the engine begins to ingest a table of the partition. That changes the data
  /// without a flush, so the stored rows lose their mark until a flush after end_ingest(). Errors:
  /// those of Engine::apply().
  Status begin_ingest(const PartitionKey& partition);
  /// The tokens of the keys that were written since then. They hide the table's records.
  const std::unordered_set<Token>& written_during_ingest(const PartitionKey& partition) const {
    return ingests_.at(partition);
  }
  void add_ingested(const Change& change);
  void end_ingest(const PartitionKey& partition);
  /// Computes the tree from the data again. REQUIRES: its rows have no mark.
  void rebuild(const PartitionKey& partition);
  /// Call it when the engine has dropped a range. If it held a partition's rows, its next tree
  /// stores only the leaves that have keys, and needs no removal for each of the others.
  /// REQUIRES: set_partitions() has left out that partition.
  void note_drop(const KeyRange& range);

  enum class State { unknown, building, ready, unreadable };
  State state(const PartitionKey& partition) const;
  /// Null unless ready. Until the next call that is not const.
  const MerkleTree* tree(const PartitionKey& partition) const;

  /// Recomputes the partition's leaves beside the writes; then `done` gets those that differed from
  /// the tree kept by the writes (or the error). False: it is being built or walked over.
  using Checked = std::function<void(Result<std::vector<uint32_t>> differing)>;
  bool check(const PartitionKey& partition, Checked done);
  /// A read met damage in it: it is checked as soon as it can be.
  void doubt(const PartitionKey& partition);

  /// Walks those that could not be read through once more: what failed may have been mended, or
  /// compacted away. Call it now and then.
  void retry_unreadable();
  /// True if the partition has no tree, or a check of its data is due or under way.
  bool may_be_damaged(const PartitionKey& key) const;
  /// Goes on with partitions in doubt. Call it every 100 ms or so.
  void check_doubted();

  size_t unreadable() const;
  size_t building() const;
  /// Walks that run or wait: of those that are being built, and of those that are checked.
  size_t walks() const { return wanted_.size() + walker_.size(); }
  size_t ready() const { return ready_; }
  /// Of all ready partitions.
  uint64_t keys() const { return keys_; }
  size_t stored() const;  ///< Those whose leaves are on the disk, or on their way there.

 private:
  /// Leaves whose rows on the disk are not what they are now.
  class Stale {
   public:
    explicit Stale(uint32_t leaf_count) : words_((leaf_count + 63) / 64) {}
    void add(uint32_t leaf) { words_[leaf / 64] |= uint64_t{1} << leaf % 64; }
    /// All of them, with what they are now; then there are none.
    LeafRows::Changed take(const MerkleTree& tree);

   private:
    std::vector<uint64_t> words_;
  };
  struct Partition {
    explicit Partition(uint32_t leaf_count) : stale(leaf_count) {}
    State state = State::building;
    std::optional<MerkleTree> tree;   // While ready.
    std::optional<MerkleTree> fresh;  // The sum of the changes since what the walk sees.
    /// Where its rows are read, if they are still to be.
    std::shared_ptr<const EngineSnapshot> rows;
    uint64_t walk = 0;    // Which walk `fresh` belongs to.
    bool walked = false;  // Now.
    bool in_doubt = false;
    Stale stale;
    bool is_stored = false;
    // The next write strikes the mark of the first release, as the first write of each life does;
    // or all marks, if there was damage.
    bool strikes_old_mark = true, strikes_marks = false;
    Checked checked;
  };
  struct RowReader;
  struct UnflushedReader;
  struct DataReader;
  Partition* find(const PartitionKey& key) const;
  void add_to_trees(Partition& partition, const Change& change);
  std::optional<MerkleTree> set_tree(Partition* partition, std::optional<MerkleTree> tree);
  void begin_reading();
  void begin_next();
  Task<> walk_wanted();
  Partition* find_walked(const PartitionKey& key, uint64_t walk);
  Task<bool> read_rows(PartitionKey key, std::optional<MerkleTree>* known);
  Task<bool> add_unflushed(PartitionKey key, std::shared_ptr<const EngineSnapshot> snapshot,
                           MerkleTree rows);
  Task<> read_data(PartitionKey key, std::optional<MerkleTree> rows);
  bool is_wanted(const PartitionKey& key) const;
  void became_ready(Partition* partition, const MerkleTree& scanned);
  void became_unreadable(const PartitionKey& key, Partition* partition, const Error& error);
  void strike_marks(const PartitionKey& key, Partition* partition);
  bool may_store(const PartitionKey& key, const Partition& partition) const;
  std::shared_ptr<const FlushRows> rows_for_flush(Sequence last);
  bool are_worth_a_flush() const;

  Engine& engine_;
  LaneTasks& tasks_;
  const Hooks hooks_;
  unsigned partition_bits_ = 0;
  bool started_ = false;
  std::map<PartitionKey, Partition> partitions_;
  // The same for writes, which would spend a twentieth of their time in the map.
  std::vector<std::pair<PlacementId, std::vector<Partition*>>> by_number_;
  std::set<PartitionKey> written_;   // Flushes of this life have, or will have, rows of these.
  std::deque<PartitionKey> wanted_;  // To be walked, one after another.
  std::map<PartitionKey, std::unordered_set<Token>> ingests_;
  uint64_t walks_ = 0;
  size_t ready_ = 0;
  uint64_t keys_ = 0;
  bool has_doubts_ = false;  // If not, no partition is in doubt.
  TaskGroup walker_;         // It has at most one task.
};

/// Which leaf of its partition a key falls in.
uint32_t leaf_of_key(unsigned partition_bits, KeyspaceId keyspace, BytesView name);

}  // namespace kv
