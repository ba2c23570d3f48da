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
//
// Pure but for the link. Not thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/client/contention.h"
#include "libkv/gateway/redis/execution/key_operation.h"

namespace kv::redis {

class KeyTransaction {
 public:
  /// `keys` has all that its operations name or watch, each once. `absent` is the state of a key
  /// that does not exist. The link and the counters must outlive it.
  KeyTransaction(std::string keyspace, std::vector<std::string> keys, KeyState absent,
                 TimeLimit limit, ClusterLink& link, RequestCounters& counters)
      : keyspace_(std::move(keyspace)),
        declared_(std::move(keys)),
        absent_(std::move(absent)),
        limit_(limit),
        link_(link),
        counters_(counters) {}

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
  const std::vector<std::string>& claims() const { return claims_; }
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

  void on_snapshot(const msg::PutDone& snapshot);
  void run_batch(KeySet& keys, const KeyVersions& versions);
  bool needs_other_keys(const KeySet& keys);
  void commit(KeySet& keys, const KeyVersions& versions);
  void on_commit(const msg::PutDone& done);
  void keep_for_retry(Answer answer);
  void refuse(const Reply& error);
  void finish_batch();
  void finish_first(KeyOutcome outcome);
  void end_round(Duration pause = {});

  const std::string keyspace_;
  const std::vector<std::string> declared_;
  KeyState absent_;
  const TimeLimit limit_;
  ClusterLink& link_;
  RequestCounters& counters_;
  std::deque<Waiting> waiting_;
  std::vector<KeyOutcome> batch_;  // The outcomes of the first operations.
  RoundCallbacks round_;
  bool runs_singly_ = false;

  // These concern the first operation.
  std::vector<std::string> undeclared_, claims_;
  bool repeats_run_ = false, keeps_unused_keys_ = true, takes_optional_keys_ = true;
  uint64_t seed_ = 0;
  unsigned conflicts_ = 0;
  ConflictBackoff backoff_;
  Instant round_began_{};
};

}  // namespace kv::redis
