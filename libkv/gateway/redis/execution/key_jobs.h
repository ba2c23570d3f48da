// Turns a command or a MULTI into operations, and their outcomes into one reply. A job becomes one
// operation if it must be atomic. Otherwise each key gets its own, which is much cheaper.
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
  bool must_be_atomic = false;  ///< Even if none of its commands needs that.
  Duration waited{};            ///< For its share of the memory.
};

/// REQUIRES: check_arguments().
JobPart part_of(const KeyCommand& command, Arguments arguments, SharedState& shared);
void run_job(KeyJob job, SharedState& shared, Respond respond);

Reply one_watched_key_error();

}  // namespace kv::redis
