// Turns a command or a MULTI into operations, and their outcomes into one reply. A job becomes one
// operation if it must be atomic, or if it is a MULTI or MSET that fits into a transaction.
// Otherwise each key gets its own.
#pragma once

#include <optional>
#include <string>
#include <utility>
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
  uint64_t connection = 0;
  std::string keyspace;
  std::vector<JobPart> parts = {};
  bool is_transaction = false;  ///< Then the reply is an array of the parts' replies.
  KeyVersions watched = {};
  bool must_be_atomic = false;    ///< Even if none of its commands needs that.
  bool should_be_atomic = false;  ///< The same, as far as the keyspace and its limits allow.
  Duration waited{};              ///< For its share of the memory.
};

/// REQUIRES: check_arguments().
JobPart part_of(const KeyCommand& command, Arguments arguments, SharedState& shared);
void run_job(KeyJob job, SharedState& shared, Respond respond);

/// Repeats the error of a whole MULTI for each of its commands, where phpredis would hide it. In
/// place of that array, it returns false or waits for further replies.
Reply reply_to_exec(Reply reply, size_t commands, bool has_watch);

}  // namespace kv::redis
