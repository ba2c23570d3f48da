// This replica's promises in rounds for linearizable keys (coordinator/cp/register_machine.h):
// it refuses every ballot below a certain one.
//
// Promises live in memory, and outlive a key's record: those of the last keys one by one, of all
// earlier ones the highest for several keys of a partition together. Never for keys of two
// partitions: a ballot begins with the epoch of its partition's row, so that those of one could not
// be outbid in the other. What a crash forgets of them is covered by the *ceiling*: a durable time
// above that of every ballot that was promised or accepted. It is raised ahead of time; after a
// start everything below it is refused.
//
// Lives on the loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include <tsl/robin_map.h>

#include "libkv/base/hash.h"
#include "libkv/base/result.h"
#include "libkv/meta/meta_store.h"
#include "libkv/model/ballot.h"

namespace kv {

class Promises {
 public:
  using Commit = std::function<void(MetaTransaction, std::function<void(const Status&)>)>;
  using Then = std::function<void(const Status&)>;

  /// Reads the ceiling. Errors: corrupt, io.
  static Result<std::unique_ptr<Promises>> open(MetaStore& meta, Commit commit);

  struct Name {
    PartitionKey partition;
    Hash128 key;
    friend bool operator==(const Name&, const Name&) = default;
  };
  static Name name_of(const PartitionKey& partition, KeyspaceId keyspace, BytesView key);

  Ballot of(const Name& name) const;
  /// Never lowers the promise.
  void bind(const Name& name, const Ballot& ballot);
  /// Ballots of an earlier time are refused: they may be below what was promised before the start.
  uint64_t floor() const { return floor_; }

  /// Calls `then` once the ceiling is above this time: at once, if it is. Errors: of the metadata.
  void when_covered(uint64_t time, Then then);
  size_t waiting() const { return waiting_.size(); }
  /// Returns true if the ceiling is above this time. Raises the ceiling if it is not far above.
  bool covers(uint64_t time);

 private:
  Promises(uint64_t ceiling, Commit commit);
  struct NameHash {
    size_t operator()(const Name& name) const;
  };
  using Named = tsl::robin_map<Name, Ballot, NameHash>;

  Ballot earlier_promise(const Name& name) const;
  void raise(uint64_t time);

  const Commit commit_;
  const uint64_t floor_;  ///< The ceiling at the start.
  uint64_t ceiling_;
  bool is_raising_ = false;
  std::vector<std::pair<uint64_t, Then>> waiting_;
  Named recent_, before_;  ///< Of single keys. What is in both counts as the first has it.
  std::map<PartitionKey, std::vector<Ballot>> together_;  ///< By a part of the key's hash.
};

}  // namespace kv
