// Makes commands atomic. Each key that is in use has a queue. All operations that wait in it are
// applied to the key's present version, and the result is stored with one conditional put.
//
//   get ─▶ run the batch ─┬─ it has changed nothing ─▶ reply
//    ▲                    └─ put if the version is the same ─┬─ ok ─▶ reply
//    └────────────────────────────── conflict ───────────────┘
//
// - After a put, the next batch runs on the value just stored, without a get. If that batch changes
//   nothing, no put has checked the value, so it is run again after a get.
// - A batch that begins by overwriting the key needs no get, and its put has no condition.
// - A put that may have been stored is reported as that, and never made again.
// - A gateway that keeps writing a key pauses now and then, so that other gateways get their turn.
//
// An operation on several keys takes a place in the queue of each, and runs as a KeyTransaction
// once it is the first in all of them. It takes all places at once, so no two wait for each other.
// Scripts take turns to write an undeclared key, but only for one round each.
//
// Pure but for the link. Not thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "libkv/gateway/redis/key_transaction.h"
#include "libkv/gateway/redis/work_budget.h"

namespace kv::redis {

class KeyQueues {
 public:
  /// The link must outlive it, and must not call back once it has gone. `timeout` bounds how long
  /// an operation waits for its turn.
  KeyQueues(ClusterLink& link, size_t stored_bytes_max, Duration timeout, uint64_t seed)
      : link_(link), stored_bytes_max_(stored_bytes_max), timeout_(timeout), random_(seed) {}

  void add(const std::string& keyspace, const std::string& key, KeyOperation operation);
  /// `keys` has all that the operation names or watches, each once, and may be empty.
  void add_transaction(const std::string& keyspace, const std::vector<std::string>& keys,
                       KeyOperation operation);
  /// Begins the batches of all that was added. Call it after each round of input and replies.
  void advance();
  Instant next_wake() const;

  bool is_idle() const { return queues_.empty() && due_.empty() && in_flight_ == 0; }
  const RequestCounters& counters() const { return counters_; }
  /// The state of a key that does not exist.
  KeyState empty_state();

 private:
  struct Queue;
  /// A transaction with its places in the queues.
  struct Reservation {
    KeyTransaction transaction;
    std::vector<Queue*> queues = {};
    size_t turns = 0;  ///< So many of the queues have reached it, and wait for its end.
  };
  struct Waiting {
    KeyOperation operation;
    Instant deadline{};
    KeyOutcome outcome = {};
    std::shared_ptr<Reservation> reservation = {};  ///< In place of the fields above.
  };
  struct Known {
    KeyState state;
    Version version;
    std::shared_ptr<void> share;  ///< Of known_bytes_.
  };
  struct Queue {
    std::string name;  ///< The keyspace, a NUL, and the key.
    std::deque<Waiting> waiting;
    size_t batch = 0;  ///< So many of them have run, and wait for the put.
    std::optional<Known> known;
    Instant writes_since{};
    Instant contended_until{};

    std::string keyspace() const { return name.substr(0, name.find('\0')); }
    BytesView key() const { return BytesView(name).substr(name.find('\0') + 1); }
    /// True if an operation on this key alone comes first.
    bool has_own_turn() const { return !waiting.empty() && !waiting.front().reservation; }
  };

  template <typename Request>
  static Request request_for(const Queue& queue);
  Queue& queue_of(const std::string& keyspace, const std::string& key);
  std::shared_ptr<Reservation> reserve(const std::string& keyspace,
                                       const std::vector<std::string>& keys);
  void begin_round(const std::shared_ptr<Reservation>& reservation);
  void run_operation(Queue& queue, Waiting& waiting, KeyState& state, size_t* reply_bytes);
  void begin(Queue& queue);
  void get(Queue& queue);
  void on_get(Queue& queue, size_t arrived, const msg::GetDone& done);
  void run_batch(Queue& queue, size_t most, const std::optional<Version>& version, KeyState& state);
  void put(Queue& queue, KeyState state, const std::optional<Version>& version);
  void on_put(Queue& queue, const msg::PutDone& done);
  static void finish_batch(Queue& queue, const Version& version);
  static void fail_batch(Queue& queue, const Reply& error);
  static void fail_first(Queue& queue, const Reply& error);
  void go_on(Queue& queue);

  ClusterLink& link_;
  const size_t stored_bytes_max_;
  const Duration timeout_;
  Random random_;
  /// A queue is always in exactly one place: ready, paused, or waiting for the cluster or a
  /// transaction.
  std::unordered_map<std::string, Queue> queues_;
  std::deque<Queue*> ready_;
  std::deque<std::pair<Instant, Queue*>> paused_;
  std::multimap<Instant, std::shared_ptr<Reservation>> due_;  // By the time of their next round.
  /// The claims of the rounds in flight, each with the transactions that wait for it.
  std::map<std::string, std::vector<std::shared_ptr<Reservation>>> claims_;
  /// It counts stored bytes. A decoded collection takes many times as much.
  WorkBudget known_bytes_{4u << 20};
  size_t in_flight_ = 0;
  RequestCounters counters_;
};

}  // namespace kv::redis
