// Turns a command or a transaction into operations on single keys, and their outcomes into one
// reply. The steps for one key take effect together; those for different keys do not.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/gateway/redis/shared_state.h"

namespace kv::redis {

/// One command of a job.
struct JobPart {
  std::vector<std::pair<std::string, KeyStep>> steps = {};  ///< With their keys.
  KeySpread spread = KeySpread::one;
  Reply reply = {};  ///< If it has no steps.
};

struct WatchedKey {
  std::string key;
  Version version;
};

struct KeyJob {
  uint64_t connection = 0;
  std::string keyspace;
  std::vector<JobPart> parts = {};
  bool is_transaction = false;  ///< Then the reply is an array of the parts' replies.
  /// REQUIRES: no part has another key.
  std::optional<WatchedKey> watched = {};
};

/// REQUIRES: check_arguments().
JobPart part_of(const KeyCommand& command, Arguments arguments, SharedState& shared);
void run_job(KeyJob job, SharedState& shared, Respond respond);

}  // namespace kv::redis
