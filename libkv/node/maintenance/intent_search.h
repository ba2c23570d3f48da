// Keeps track of the intents in a kv-node's own data, so that kv-repair can settle those whose
// coordinator has died and whose keys nobody reads.
//
// Writes maintain ReplicaCore::intents. This class adds the intents from before the start, by one
// walk over the keyspaces that have transactions. It also reads old entries again, because a record
// can disappear without a write: with its partition, with its keyspace, or through damage.
//
// Lives on the loop's thread. The walk runs on Lane::read.
#pragma once

#include <vector>

#include "libkv/model/report.h"
#include "libkv/node/core/replica_core.h"

namespace kv {

class IntentSearch {
 public:
  explicit IntentSearch(ReplicaCore& core) : core_(core) {}

  /// Begins the walk. Call it with the first map after the start.
  void begin();
  void on_time(Instant now);

  bool is_walking() const { return !ranges_.empty(); }
  /// Adds the number of intents, and the age of each keyspace's oldest one, to a status report.
  void report(Report* status) const;

 private:
  void walk_next();
  void verify(const std::string& engine_key);

  ReplicaCore& core_;
  std::vector<KeyRange> ranges_;  ///< Still to be walked; the last one first.
  bool has_walk_ = false;
  Instant next_look_{};
};

/// Returns a page of the keys whose intents seem to be abandoned.
std::vector<msg::KeyName> keys_with_old_intents(ReplicaCore& core);

}  // namespace kv
