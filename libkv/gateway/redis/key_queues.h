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
// Pure but for the link. Not thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "libkv/gateway/cluster_link.h"
#include "libkv/gateway/redis/key_commands.h"

namespace kv::redis {

/// One command for one key. It is run again after a conflict, so it must only change the state.
struct KeyStep {
  const KeyCommand* command = nullptr;
  Arguments arguments = {};
  std::function<Reply(KeyState&)> script = {};  ///< In place of a command.
};

struct KeyOutcome {
  std::vector<Reply> replies = {};  ///< One for each step, unless it has failed or was aborted.
  std::optional<Reply> failure = {};
  bool is_aborted = false;  ///< The key no longer has the watched version.
  bool has_written = false;
  Version version = {};  ///< For an operation without steps: the key's.
};

/// Steps that take effect together.
struct KeyOperation {
  uint64_t connection = 0;
  std::vector<KeyStep> steps = {};
  std::optional<Version> watched = {};
  std::function<void(KeyOutcome)> done = {};  ///< It must not call the queues.
};

struct KeyQueueCounters {
  uint64_t gets = 0, puts = 0, conflicts = 0;
};

class KeyQueues {
 public:
  /// The link must outlive it, and must not call back once it has gone. `timeout` bounds how long
  /// an operation waits for its turn.
  KeyQueues(ClusterLink& link, size_t stored_bytes_max, Duration timeout, uint64_t seed)
      : link_(link), stored_bytes_max_(stored_bytes_max), timeout_(timeout), random_(seed) {}

  void add(const std::string& keyspace, const std::string& key, KeyOperation operation);
  /// Begins the batches of all that was added. Call it after each round of input and replies.
  void advance();
  Instant next_wake() const { return paused_.empty() ? Instant::max() : paused_.front().first; }

  bool is_idle() const { return queues_.empty(); }
  const KeyQueueCounters& counters() const { return counters_; }
  /// The state of a key that does not exist.
  KeyState empty_state();

 private:
  struct Waiting {
    KeyOperation operation;
    Instant deadline{};
    KeyOutcome outcome = {};
  };
  struct Known {
    KeyState state;
    Version version;
  };
  struct Queue {
    std::string name;  ///< The keyspace, a NUL, and the key.
    std::deque<Waiting> waiting;
    size_t batch = 0;  ///< So many of them have run, and wait for the put.
    std::optional<Known> known;
    Instant writes_since{};
    Instant contended_until{};
  };

  template <typename Request>
  static Request request_for(const Queue& queue);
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
  /// A queue is always in exactly one place: ready, paused, or waiting for the cluster.
  std::unordered_map<std::string, Queue> queues_;
  std::deque<Queue*> ready_;
  std::deque<std::pair<Instant, Queue*>> paused_;
  size_t in_flight_ = 0;
  KeyQueueCounters counters_;
};

}  // namespace kv::redis
