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
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "libkv/gateway/redis/execution/key_transaction.h"
#include "libkv/gateway/redis/execution/task_queue.h"

namespace kv::redis {

class KeyQueues {
 public:
  /// The link must outlive it, and must not call back once it has gone. `memory_bytes` bounds
  /// the values that are being rewritten.
  KeyQueues(ClusterLink& link, size_t stored_bytes_max, size_t memory_bytes, Duration timeout,
            uint64_t seed)
      : link_(link),
        stored_bytes_max_(stored_bytes_max),
        limit_{timeout},
        random_(seed),
        tasks_(link, memory_bytes) {}

  /// `waited` is the part of the timeout that has already passed.
  void add(const std::string& keyspace, const std::string& key, KeyOperation operation,
           Duration waited = {});
  /// `keys` has all that the operation names or watches, each once, and may be empty.
  void add_transaction(const std::string& keyspace, const std::vector<std::string>& keys,
                       KeyOperation operation, Duration waited);
  /// Begins the batches of all that was added. Call it after each round of input and replies.
  void advance();
  Instant next_wake() const { return tasks_.next_wake(); }

  bool is_idle() const { return queues_.empty() && reservations_.empty(); }
  size_t held_bytes() const { return tasks_.held_bytes(); }
  const RequestCounters& counters() const { return counters_; }
  /// The state of a key that does not exist.
  KeyState empty_state();

 private:
  struct Queue;
  struct Reservation;
  using Tasks = TaskQueue<std::variant<Queue*, Reservation*>>;

  /// A transaction with its places in the queues.
  struct Reservation {
    KeyTransaction transaction;
    std::vector<Queue*> queues = {};
    size_t turns = 0;  ///< So many of the queues have reached it, and wait for its end.
    Tasks::Task task = {};
    std::string awaited_claim = {};
    std::list<Reservation>::iterator place = {};  ///< In reservations_.
  };
  struct Waiting {
    KeyOperation operation;
    Instant deadline{};
    KeyOutcome outcome = {};
    Reservation* reservation = nullptr;  ///< In place of the fields above.
  };
  struct Known {
    KeyState state;
    Version version;
    std::shared_ptr<void> share;  ///< Of the memory for writes.
  };
  struct Queue {
    std::string name;  ///< The keyspace, a NUL, and the key.
    std::deque<Waiting> waiting;
    size_t batch = 0;  ///< So many of them have run, and wait for the put.
    std::optional<Known> known;
    Tasks::Task task;
    WriteStreak streak;
    Instant contended_until{};
    Instant unbatched_until{};  ///< A batch was denied, perhaps for only one of its operations.

    std::string keyspace() const { return name.substr(0, name.find('\0')); }
    BytesView key() const { return BytesView(name).substr(name.find('\0') + 1); }
    /// True if an operation on this key alone comes first.
    bool has_own_turn() const { return !waiting.empty() && waiting.front().reservation == nullptr; }
  };

  template <typename Request>
  Request request_for(const Queue& queue);
  Queue& queue_of(const std::string& keyspace, const std::string& key);
  void append(Queue& queue, Waiting&& waiting);
  Reservation* reserve(const std::string& keyspace, const std::vector<std::string>& keys);
  void on_deadline(Reservation& reservation, Instant now);
  void begin(Reservation& reservation);
  void go_on(Reservation& reservation, Duration pause = {});
  void run_operation(Queue& queue, Waiting& waiting, KeyState& state, size_t* reply_bytes);
  void on_deadline(Queue& queue, Instant now);
  void begin(Queue& queue);
  void get(Queue& queue);
  void on_get(Queue& queue, size_t arrived, const msg::GetDone& done);
  void run_batch(Queue& queue, size_t most, const std::optional<Version>& version, KeyState& state);
  void put(Queue& queue, KeyState state, const std::optional<Version>& version);
  void on_put(Queue& queue, const msg::PutDone& done);
  size_t count_failed(const Queue& queue, size_t served, Answer answer) const;
  static void shorten_batch(Queue& queue, size_t most);
  static void finish_batch(Queue& queue, const Version& version);
  static void fail_batch(Queue& queue, const Reply& error);
  static void fail_first(Queue& queue, const Reply& error);
  void go_on(Queue& queue, Duration pause = {});

  ClusterLink& link_;
  const size_t stored_bytes_max_;
  const TimeLimit limit_;
  Random random_;
  /// A queue always waits for exactly one of these: its turn, the cluster or a transaction.
  std::unordered_map<std::string, Queue> queues_;
  std::list<Reservation> reservations_;
  Tasks tasks_;
  /// The claims of the rounds in flight, each with the transactions that wait for it.
  std::map<std::string, std::vector<Reservation*>> claims_;
  RequestCounters counters_;
};

}  // namespace kv::redis
