// Makes commands atomic. Each key that is in use has a queue. All operations that wait in it are
// applied to the key's present version, and the result is stored with one conditional put.
//
//   get ─▶ run the batch ─┬─ it has changed nothing ─▶ reply
//    ▲                    └─ put if the version is the same ─┬─ ok ─▶ reply
//    └────────────────────────────── conflict ───────────────┘
//
// - Outside a cache, a batch that begins by overwriting the key needs no get and no condition.
//   Neither does a delete of FLUSHDB.
// - A put that may have been stored is reported as that, and never made again.
// - A gateway that keeps writing a key pauses now and then, so that other gateways get their turn.
//
// An operation on several keys is a KeyTransaction. If it may write, it takes a place in the line
// of each key, and runs once it is the first in all of them. It takes all places at once, so no two
// wait for each other. The lines only save conflicts: reads pass them at once, and writes after a
// moment. The operations of one connection on one key alone keep their order.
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
#include <tuple>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "libkv/gateway/redis/execution/bulk_feeder.h"
#include "libkv/gateway/redis/execution/decoded_values.h"
#include "libkv/gateway/redis/execution/key_transaction.h"
#include "libkv/gateway/redis/execution/task_queue.h"

namespace kv::redis {

class KeyQueues {
 public:
  /// The link must outlive it, and must not call back once it has gone. `memory_bytes` bounds
  /// the values that are being rewritten, the decoded values, and the keys that scripts list, each
  /// on its own.
  KeyQueues(ClusterLink& link, size_t stored_bytes_max, size_t memory_bytes, Duration timeout,
            uint64_t seed)
      : link_(link),
        stored_bytes_max_(stored_bytes_max),
        limit_{timeout},
        random_(seed),
        tasks_(link, memory_bytes),
        decoded_(memory_bytes),
        list_memory_(memory_bytes),
        cursors_(~seed) {}

  std::function<DatabaseFacts(std::string_view keyspace)> facts_of = [](std::string_view) {
    return DatabaseFacts();
  };

  /// `waited` is the part of the timeout that has already passed.
  void add(const std::string& keyspace, const std::string& key, KeyOperation operation,
           Duration waited = {});
  /// `keys` has all that the operation names or watches, sorted and each once, and may be empty.
  void add_transaction(const std::string& keyspace, const std::vector<std::string>& keys,
                       KeyOperation operation, Duration waited);
  /// Starts the operations of a flush bit by bit. They pass the lines, in which the flush's own
  /// transaction may stand.
  void add_bulk(const std::string& keyspace, BulkFeeder::Bulk bulk);
  /// Returns true if an operation that may write the key is under way.
  bool is_being_written(const std::string& keyspace, BytesView key) const;
  /// Begins the batches of all that was added. Call it after each round of input and replies.
  void advance();
  Instant next_wake() const {
    return std::min(tasks_.next_wake(), stalls_.empty() ? Instant::max() : stalls_.begin()->first);
  }

  bool is_idle() const { return queues_.empty() && reservations_.empty() && bulks_.is_idle(); }
  size_t held_bytes() const { return tasks_.held_bytes(); }
  auto& counters(this auto& self) { return self.counters_; }
  /// Counts the collections that were read and had to be decoded.
  uint64_t decodes() const { return decoded_.misses(); }
  /// The state of a key that does not exist.
  KeyState empty_state(std::string_view keyspace);
  ScriptClock& script_clock() { return script_clock_; }
  ScanCursors& cursors() { return cursors_; }
  PartedFlushes& flushes() { return flushes_; }

 private:
  struct Queue;
  struct Reservation;
  using Tasks = TaskQueue<std::variant<Queue*, Reservation*>>;

  /// The keyspace, the keys, and whether it may write. Transactions that agree in these can merge.
  using Shape = std::tuple<std::string, std::vector<std::string>, bool>;
  using Unbegun = std::map<Shape, Reservation*>;

  /// A transaction with its places in the queues.
  struct Reservation {
    KeyTransaction transaction;
    std::vector<Queue*> queues = {};
    size_t turns = 0;  ///< So many of the queues have finished the operations before it.
    std::optional<Unbegun::iterator> unbegun = {};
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
  /// A reservation in a key's line, or an operation that waits behind one.
  struct Place {
    Waiting waiting;
    /// A reservation gets it when it enters Queue::waiting. It may be passed from then on.
    std::optional<Instant> stalls_at = {};
    bool is_timed = false;  ///< It has an entry in stalls_.
  };
  struct Queue {
    std::string name;             ///< The keyspace, a NUL, and the key.
    std::list<Place> line;        ///< A reservation stays here until it is finished.
    std::deque<Waiting> waiting;  ///< A reservation stays here until it has its turn.
    size_t batch = 0;             ///< So many of them have run, and wait for the put.
    Tasks::Task task;
    WriteStreak streak;
    Instant unbatched_until{};  ///< A batch was denied, perhaps for only one of its operations.

    BytesView keyspace() const { return task.keyspace; }
    BytesView key() const { return BytesView(name).substr(name.find('\0') + 1); }
    /// True if an operation on this key alone comes first.
    bool has_own_turn() const { return !waiting.empty() && waiting.front().reservation == nullptr; }
  };

  template <typename Request>
  Request request_for(const Queue& queue);
  Queue& queue_of(const std::string& keyspace, const std::string& key);
  void append(Queue& queue, Waiting&& waiting);
  void line_up(Queue& queue, Waiting&& waiting);
  void advance_line(Queue& queue);
  void close_to_others(Reservation& reservation);
  void add_transaction(const std::string& keyspace, const std::vector<std::string>& keys,
                       KeyOperation operation, Instant deadline);
  void on_deadline(Reservation& reservation, Instant now);
  void begin(Reservation& reservation);
  void go_on(Reservation& reservation, Duration pause = {});
  void run_operation(Queue& queue, Waiting& waiting, KeyState& state, size_t* reply_bytes);
  void on_deadline(Queue& queue, Instant now);
  void begin(Queue& queue);
  void get(Queue& queue);
  void on_get(Queue& queue, size_t arrived, const msg::GetDone& done);
  void run_batch(Queue& queue, size_t most, const std::optional<Version>& version, KeyState& state);
  void put(Queue& queue, KeyState state, const std::optional<Version>& version, bool did_exist);
  void delete_with_new_version(Queue& queue, const msg::ClientPut& put);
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
  /// A queue with waiting operations waits either for its turn, or for the cluster.
  std::unordered_map<std::string, Queue> queues_;
  std::list<Reservation> reservations_;
  Unbegun unbegun_;
  Tasks tasks_;
  /// The claims of the rounds in flight, each with the transactions that wait for it.
  std::map<std::string, std::vector<Reservation*>> claims_;
  /// The names of the queues whose first reservation may be passed at that time.
  std::multimap<Instant, std::string> stalls_;
  BulkFeeder bulks_;
  PartedFlushes flushes_{link_, stored_bytes_max_, std::bind_front(&KeyQueues::add_bulk, this)};
  DecodedValues decoded_;
  WorkBudget list_memory_;
  ScanCursors cursors_;
  ScriptClock script_clock_{link_};
  RequestCounters counters_;
};

}  // namespace kv::redis
