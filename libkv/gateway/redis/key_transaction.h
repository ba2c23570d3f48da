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

#include "libkv/gateway/redis/key_operation.h"

namespace kv::redis {

class KeyTransaction {
 public:
  /// `keys` has all that its operations name or watch, each once. `absent` is the state of a key
  /// that does not exist. The link and the counters must outlive it.
  KeyTransaction(std::string keyspace, std::vector<std::string> keys, KeyState absent,
                 ClusterLink& link, RequestCounters& counters)
      : keyspace_(std::move(keyspace)),
        declared_(std::move(keys)),
        absent_(std::move(absent)),
        link_(link),
        counters_(counters) {}

  /// REQUIRES: no round has begun, since a snapshot must not be older than its operations.
  void add(KeyOperation operation, Instant deadline) {
    waiting_.push_back({std::move(operation), deadline});
  }
  /// `on_end` is called now or later, with the time to pause before the next round. It may destroy
  /// this object.
  void begin_round(std::function<void(Duration pause)> on_end);
  /// Returns the undeclared keys that the next round is likely to write, each after its keyspace
  /// and a NUL. REQUIRES: !is_finished().
  std::vector<std::string> claims() const {
    return waiting_.front().deadline > link_.now() ? claims_ : std::vector<std::string>();
  }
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
  void refuse(const Reply& error);
  void finish_batch();
  void finish_first(KeyOutcome outcome);
  void end_round(Duration pause = {}) { std::exchange(on_end_, nullptr)(pause); }

  const std::string keyspace_;
  const std::vector<std::string> declared_;
  KeyState absent_;
  ClusterLink& link_;
  RequestCounters& counters_;
  std::deque<Waiting> waiting_;
  std::vector<KeyOutcome> batch_;  // The outcomes of the first operations.
  std::function<void(Duration)> on_end_;
  bool runs_singly_ = false;

  // These concern the first operation.
  std::vector<std::string> undeclared_, claims_;
  bool repeats_run_ = false, keeps_unused_keys_ = true, takes_optional_keys_ = true;
  uint64_t seed_ = 0;
  unsigned conflicts_ = 0;
  Instant round_began_{};
};

}  // namespace kv::redis
