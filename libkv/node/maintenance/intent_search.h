// Keeps track of the intents in a kv-node's own data, so that kv-repair can settle those whose
// coordinator has died and whose keys nobody reads.
//
// Writes maintain ReplicaCore::intents. This class adds the intents from before the start, which
// the recount finds as it reads the cp keyspaces (recount.h). It also reads old entries again,
// because a record can disappear without a write: with its partition, with its keyspace, or through
// damage.
//
// Lives on the loop's thread.
#pragma once

#include <vector>

#include "libkv/base/contains.h"
#include "libkv/model/report.h"
#include "libkv/node/core/replica_core.h"

namespace kv {

class IntentSearch {
 public:
  explicit IntentSearch(ReplicaCore& core) : core_(core) {}

  struct Part {
    PartitionKey partition;
    KeyspaceId keyspace = 0;
    friend bool operator==(const Part&, const Part&) = default;
  };

  /// Lists the parts that must be read. Call it with the first map after the start.
  void begin();
  void on_time(Instant now);

  bool is_walking() const { return !unread_.empty(); }
  /// REQUIRES: is_walking().
  const Part& next_part() const { return unread_.back(); }
  /// Notes a stored record of so many bytes that has an intent.
  void on_found(const std::string& engine_key, size_t bytes);
  bool is_unread(const Part& part) const { return contains(unread_, part); }
  void on_read(const Part& part) { std::erase(unread_, part); }

  /// Adds the number of intents, and the age of each keyspace's oldest one, to a status report.
  void report(Report* status) const;

 private:
  void verify(const std::string& engine_key);

  ReplicaCore& core_;
  std::vector<Part> unread_;
  Instant next_look_{};
};

/// Returns a page of the keys whose intents seem to be abandoned.
std::vector<msg::KeyName> keys_with_old_intents(ReplicaCore& core);

}  // namespace kv
