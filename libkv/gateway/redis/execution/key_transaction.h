// Makes operations on several keys atomic, in a keyspace with transactions. It works in rounds:
//
//   read a snapshot ─▶ run a batch ─┬─ it has changed nothing ─▶ reply
//    ▲      ▲                       ├─ commit if all versions are the same ─┬─ ok ─▶ reply
//    │      └─ it needs other keys ─┘                                       │
//    └─────────────────────────────── conflict ─────────────────────────────┘
//
// - The commit also checks the keys that were only read or watched.
// - A commit that may have been stored is reported as that, and never made again.
// - If an operation needs other keys or passes a limit, the batch is given up, and its operations
//   run one at a time.
// - Operations that only overwrite keys need no snapshot.
// - After a conflict the snapshot is a hold (msg::ClientTxn), so busy keys cannot starve a script.
// - A script that builds key names from TIME may pause between snapshot and commit
// (script_times.h).
// - If the values are too large together, only those that a run has needed are read.
// - In a cache, a script may delete more keys than a transaction has (parted_flush.h).
//
// Pure but for the link. Not thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "libkv/client/contention.h"
#include "libkv/gateway/redis/execution/decoded_values.h"
#include "libkv/gateway/redis/execution/key_operation.h"
#include "libkv/gateway/redis/execution/parted_flush.h"
#include "libkv/gateway/redis/execution/work_budget.h"

namespace kv::redis {

class KeyTransaction {
 public:
  /// The things that all transactions share. They must outlive it.
  struct Context {
    TimeLimit limit;
    ClusterLink& link;
    RequestCounters& counters;
    ScanCursors& cursors;
    DecodedValues& decoded;
    WorkBudget& list_memory;  ///< For the keys that scripts list, or delete unread.
    PartedFlushes& flushes;
    ScriptClock& clock;
  };
  /// `keys` has all that its operations name or watch, sorted and each once. `absent` is the state
  /// of a key that does not exist.
  KeyTransaction(std::string keyspace, std::vector<std::string> keys, KeyState absent,
                 const Context& context)
      : keyspace_(std::move(keyspace)),
        declared_(std::move(keys)),
        absent_(std::move(absent)),
        context_(context) {}

  /// REQUIRES: no round has begun, since a snapshot must not be older than its operations.
  void add(KeyOperation operation, Instant deadline) {
    waiting_.push_back({std::move(operation), deadline});
  }
  struct RoundCallbacks {
    std::function<bool(const WriteSize&)> may_commit;  ///< If not, the round ends.
    /// It is called now or later, with the time to pause before the next round. It may destroy this
    /// object.
    std::function<void(Duration pause)> on_end;
  };
  /// REQUIRES: !is_finished().
  void begin_round(Duration waited, RoundCallbacks callbacks);
  /// Fails the operations whose deadline has come. REQUIRES: no round is under way.
  void fail_overdue(Instant now, bool lacks_memory);
  /// Returns the undeclared keys that the next round is likely to write, each after its keyspace
  /// and a NUL.
  const std::vector<std::string>& claims() const { return first_.claims; }
  /// REQUIRES: !is_finished().
  Instant deadline() const { return waiting_.front().deadline; }
  /// REQUIRES: !is_finished().
  const KeyOperation& first() const { return waiting_.front().operation; }
  const std::string& keyspace() const { return keyspace_; }
  bool is_finished() const { return waiting_.empty(); }

 private:
  struct Waiting {
    KeyOperation operation;
    Instant deadline{};
  };
  /// The findings of the earlier rounds of the first operation.
  struct Progress {
    std::vector<std::string> undeclared, claims;
    bool repeats_run = false, keeps_unused_keys = true, takes_optional_keys = true;
    std::optional<ScriptTimes> times;
    unsigned guesses_with_time = 0;  ///< The runs that have called TIME, and needed other keys.
    /// The snapshot and the hold are kept while it waits for its planned time.
    std::optional<std::vector<msg::KeyRecord>> kept_snapshot;
    bool probes = false;  ///< Only the keys in `needed_values` are read.
    std::set<std::string> needed_values;
    bool deletes_unread = false;
    KeyExistence existence;  ///< Of the keys that it deletes unread, before it has deleted them.
    FlushList flush_list;
    PartedFlushes::Keys deleted;  ///< Sorted. Null until the first of them goes.
    std::unique_ptr<KeyListings> listings;
    std::vector<std::shared_ptr<void>> shares;  ///< Of Context::list_memory.
    std::string
        conflicting_write;  ///< A key that a commit which met a conflict would have written.
  };

  bool only_overwrites() const;
  bool needs_no_values() const;
  bool is_batch() const;
  bool is_declared(const std::string& key) const;
  bool is_probed(const std::string& key) const;
  bool take_list_memory(size_t bytes);
  void list_keys(msg::ClientScan request);
  void read_snapshot(Duration waited);
  bool reads_less();
  void on_snapshot(const msg::PutDone& snapshot);
  void run_on(const std::vector<msg::KeyRecord>& records);
  std::optional<Reply> load_keys(const std::vector<msg::KeyRecord>& records, KeySet* keys,
                                 KeyVersions* versions);
  void run_batch(KeySet& keys, const KeyVersions& versions);
  void probe_deletes(const KeySet& keys, const std::vector<msg::KeyRecord>& records);
  bool needs_other_keys(const KeySet& keys);
  std::optional<Reply> describe_commit(KeySet& keys, const KeyVersions& versions,
                                       msg::ClientTxn* request) const;
  void commit(KeySet& keys, const KeyVersions& versions);
  void delete_unread(const KeySet& keys, msg::ClientTxn request);
  void delete_again();
  void add_flush_mark(msg::ClientTxn* request) const;
  void send_commit(msg::ClientTxn request);
  void on_commit(const msg::PutDone& done);
  void keep_for_retry(Answer answer);
  void refuse(const Reply& error);
  void finish_batch();
  void finish_first(KeyOutcome outcome);
  void release_hold();
  void end_round(Duration pause = {});

  const std::string keyspace_;
  const std::vector<std::string> declared_;
  KeyState absent_;
  const Context context_;
  std::deque<Waiting> waiting_;
  bool runs_singly_ = false;
  Progress first_;
  uint64_t seed_ = 0;
  unsigned conflicts_ = 0;
  ConflictBackoff backoff_;

  // These concern the present round.
  RoundCallbacks round_;
  Instant round_began_{};
  std::vector<std::string> keys_;  // Of its snapshot.
  bool has_snapshot_ = false;
  PutId hold_;                     // Unset unless the keys are locked.
  std::vector<KeyOutcome> batch_;  // The outcomes of the first operations.
};

}  // namespace kv::redis
