// Makes one connection's commands take effect in their order, as every other client sees them.
//
// The connection has one operation in flight at a time. To save round trips, that operation is a
// *run*: consecutive commands that take effect together, which is also a valid order. A run on one
// key goes to that key's queue, and a run on several is a transaction or a snapshot.
//
// Commands still fail one by one. A run that has certainly changed nothing is redone in shorter
// ones, and only a run of one command reports its error. After a failure of the cluster, the keys
// of the waiting commands are read side by side, so that those on unavailable keys fail together.
// Until a command gets through, the others get less time, and finally none: their client has given
// up by then, and they must not land on top of its later writes. A write with an unknown outcome
// could land behind a later one, so all commands behind it fail.
//
// A command that is too large for a transaction, and may be split, continues as a pipeline of its
// steps. Outside a cache, a read stays atomic instead (parted_read.h).
//
// With `redis.atomic_multi = false`, commands on one key each go to their queues at once.
//
// Pure but for the link. Not thread-safe.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "libkv/gateway/redis/execution/key_jobs.h"

namespace kv::redis {

/// REQUIRES: a shared_ptr owns it. It keeps itself alive until its jobs have ended.
class CommandSequence : public std::enable_shared_from_this<CommandSequence> {
 public:
  CommandSequence(SharedState& shared, uint64_t connection)
      : shared_(shared), connection_(connection) {}

  /// The job starts in SharedState::advance() at the earliest, so that others can join its run.
  void add(KeyJob job, Respond respond);
  /// Returns true after a write with an unknown outcome. No job may then be added.
  bool is_in_doubt() const { return is_in_doubt_; }
  void begin_doubt();
  /// The client has learned that outcome, so its further commands do not rely on the write.
  void end_doubt() { is_in_doubt_ = false; }

 private:
  /// Steps that must take effect together: a job, or a part of one that was split.
  struct Unit {
    std::shared_ptr<RunningJob> job;
    StepRange range;
    Instant added{};
    bool is_unordered = false;  ///< It has one key, and need not wait for other such units.
    std::optional<Instant> first_since =
        {};  ///< Its timeout runs from then, through all its tries.
    bool reads_in_parts = false;

    std::span<KeyStep> steps() const { return job->steps(range); }
    bool may_write() const;
    bool may_write_several_keys() const;
    /// Adds the keys that it names or watches, and that kv can store.
    void add_keys(std::vector<BytesView>* keys) const;
  };
  using Run = std::vector<Unit>;
  static constexpr size_t kRunLengthMax = limits::transaction_keys_max;

  void advance_later();
  void advance();
  bool may_share_run(const Unit& first, const Unit& next) const;
  size_t run_length() const;
  Duration time_in_vain(const Unit& unit) const;
  Run take_first(size_t count);
  void start(Run run);
  void start_parted_read(Run run);
  void on_outcome(Run run, KeyOutcome outcome);
  void finish(const Run& run, KeyOutcome outcome);
  void on_failure(Run run, const Reply& error);
  void fail(const Unit& unit, const Reply& error);
  void find_unavailable_keys();
  void put_back(Run run);
  void end_operation();

  SharedState& shared_;
  const uint64_t connection_;
  std::deque<Unit> waiting_;
  size_t in_flight_ = 0;                   // Of operations.
  bool is_unordered_ = false;              // That holds for those in flight.
  bool is_due_ = false;                    // SharedState::advance() will call advance().
  size_t run_length_max_ = kRunLengthMax;  // It halves when a run fails, and then grows slowly.
  size_t run_singly_ = 0;                  // So many of the next units each run alone.
  bool checks_keys_ = false;               // The cluster has failed the last operation.
  Instant served_at_{};                    // When it last gave an operation a definite result.
  bool is_in_doubt_ = false;
};

}  // namespace kv::redis
