// A job is a command or a MULTI. This turns it into steps, says whether and where it may be split,
// and makes one reply of the steps' outcomes. command_sequence.h runs it.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "libkv/gateway/redis/shared_state.h"

namespace kv::redis {

/// One command of a job.
struct JobPart {
  std::vector<KeyStep> steps = {};
  KeySpread spread = KeySpread::one;
  Reply reply = {};  ///< If it has no steps.
};

struct KeyJob {
  std::string keyspace;
  std::vector<JobPart> parts = {};
  bool is_transaction = false;  ///< Then the reply is an array of the parts' replies.
  KeyVersions watched = {};
  Duration waited{};  ///< For its share of the memory.
};

/// REQUIRES: check_arguments().
JobPart part_of(const KeyCommand& command, Arguments arguments, SharedState& shared);

/// Repeats the error of a whole MULTI for each of its commands, where phpredis would hide it. In
/// place of that array, it returns false or waits for further replies.
Reply reply_to_exec(Reply reply, size_t commands, bool has_watch);

/// Consecutive steps of a job.
struct StepRange {
  size_t begin = 0, end = 0;

  size_t size() const { return end - begin; }
};

/// A job that is under way. It responds once all of its steps have an outcome.
class RunningJob {
 public:
  RunningJob(KeyJob job, SharedState& shared, Respond respond);
  RunningJob(const RunningJob&) = delete;
  RunningJob& operator=(const RunningJob&) = delete;
  ~RunningJob() { *bytes_of_all_jobs_ -= reply_bytes_; }

  const std::string& keyspace() const { return keyspace_; }
  const KeyVersions& watched() const { return watched_; }
  Duration waited() const { return waited_; }
  bool is_transaction() const { return is_transaction_; }
  StepRange all() const { return {0, steps_.size()}; }
  std::span<KeyStep> steps(StepRange range) {
    return std::span(steps_).subspan(range.begin, range.size());
  }

  /// Returns true if no step depends on another key than its own, and no key is watched.
  bool is_separable() const;
  /// Returns true if it is an MGET, EXISTS or TOUCH that has failed with this error because of its
  /// size, and must stay atomic.
  bool reads_in_parts_after(const Reply& error) const;
  /// Returns true if it is to be split, since it has failed as a whole with this error.
  bool splits_after(const Reply& error) const;
  /// Returns ranges that each have one key. `by_keys` first reorders the steps so that each key has
  /// only one range. Call it at most once.
  std::vector<StepRange> split(bool by_keys);
  bool is_split() const { return is_split_; }
  /// Returns true if it is an MSET or a MULTI, which users expect to be all or nothing.
  bool is_all_or_nothing() const;

  /// These give steps their outcome. They return true if that has ended a split command of which
  /// only some writes may have been stored.
  bool finish(StepRange range, std::span<Reply> replies);
  bool fail(StepRange range, const Reply& error);
  /// A watched key has changed.
  void abort() { respond_({Reply::Kind::null_array}); }
  bool has_failed() const { return first_failure_.is_error(); }
  /// Returns the error for the steps that are not run after a failure.
  Reply error_for_the_rest() const {
    return is_unknown(first_failure_) ? behind_unknown_error() : first_failure_;
  }

 private:
  struct Part {
    size_t first = 0, count = 0;  ///< Of `replies_`.
    KeySpread spread = KeySpread::one;
    bool writes = false;
  };

  /// The usual command has one step, whose reply needs no bookkeeping.
  bool is_lone_step() const { return !is_transaction_ && parts_.empty(); }
  const char* why_not_split(Limit limit) const;
  void count_reply(Reply* reply);
  bool end(StepRange range);

  const RedisSettings& settings_;
  const std::string keyspace_;
  const KeyVersions watched_;
  const Duration waited_;
  const bool is_transaction_;
  const Respond respond_;
  const std::shared_ptr<size_t> bytes_of_all_jobs_;
  std::vector<Part> parts_;
  std::vector<KeyStep> steps_;
  std::vector<size_t> places_;  // For each step, the index of its reply.
  std::vector<Reply> replies_;
  size_t reply_bytes_ = 0, steps_ended_ = 0;
  bool is_split_ = false;
  Reply first_failure_;
};

}  // namespace kv::redis
