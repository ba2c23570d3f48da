// Deletes the entries of a cache for a script that has more of them than a transaction has keys.
//
//   probe the entries ─▶ delete them ─▶ store their list ─▶ commit ─▶ delete again ─▶ remove the
//   list
//
// The entries go before the commit, so that a retry after a failure still finds their tag. They go
// again afterwards, because an entry that was stored anew in between has lost its tag. No retry
// could find such an entry, so the list is kept in the cache, and the commit adds a mark to it. Any
// gateway finishes a marked list that makes no progress. Until then a tag looks flushed while
// entries may remain, so a command that lists the tag's members first finishes the flush. It finds
// that in an index, to which the flush adds its tags before the commit.
//
// On disk: the mark is the key kFlushKeyPrefix + ID, with the number of parts in decimal. Each part
// is a Redis list in the key kFlushKeyPrefix + ID + ":" + NUMBER. The ID is 16 hexadecimal digits.
// The index is a sorted set in the key kFlushKeyPrefix. Its members are ID + ":" and, for each tag,
// the last 8 hexadecimal digits of hash64() of its key.
//
// Pure but for the link. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "libkv/gateway/redis/execution/bulk_feeder.h"

namespace kv::redis {

/// The stored keys of one flush.
struct FlushList {
  std::string mark;
  std::vector<std::string> parts = {};
  std::vector<std::string> tags = {};  ///< The keys that the commit changes.
};

class PartedFlushes {
 public:
  using Keys = std::shared_ptr<const std::vector<std::string>>;
  using OnEnd = std::function<void(const std::optional<Reply>& failure)>;
  /// Runs a bulk in the keyspace, and sets its `start`.
  using Run = std::function<void(const std::string& keyspace, BulkFeeder::Bulk)>;

  /// `link` must outlive it.
  PartedFlushes(ClusterLink& link, size_t stored_bytes_max, Run run)
      : link_(link), stored_bytes_max_(stored_bytes_max), run_(std::move(run)) {}

  static FlushList new_list(Random& random);
  /// Notes in `existence` whether each key exists. It calls back later.
  void probe(const std::string& keyspace, const Keys& keys, KeyExistence* existence, OnEnd done);
  /// Deletes the keys. Unless the list is null, it then adds them to the list, and the list's tags
  /// to the index. It calls back later.
  void delete_first(const std::string& keyspace, const Keys& keys, FlushList* list, OnEnd done);
  /// Deletes the listed keys, and removes the list. It calls back later.
  void finish(const std::string& keyspace, FlushList list, OnEnd done);
  /// Finishes the committed flushes of these tags. It calls back later.
  void finish_for(const std::string& keyspace, const std::vector<std::string>& tags, OnEnd done);
  /// Looks for the lists of gateways that have died, and finishes them. Call it at least once a
  /// second for each cache.
  void finish_abandoned(const std::string& keyspace);

 private:
  struct Sighting {
    FlushList list;
    bool is_marked = false;
    Instant since{};  ///< The list has been the same since then.
  };
  using Sightings = std::map<std::string, Sighting>;  ///< By the mark.
  struct Search {
    Sightings found;
    Instant next{};  ///< Instant::max() while a search or its deletes are under way.
  };

  void run_command(const std::string& keyspace, Arguments arguments, OnEnd done,
                   const std::shared_ptr<Reply>& reply = std::make_shared<Reply>());
  void delete_keys(const std::string& keyspace, const Keys& keys, OnEnd done);
  void finish_parts(const std::string& keyspace, FlushList list, OnEnd done);
  void finish_marked(const std::string& keyspace, std::vector<std::string> marks, OnEnd done);
  void remove_from_index(const std::string& keyspace, const FlushList& list, OnEnd done);
  void read_lists(const std::string& keyspace, const std::string& from, Sightings found);
  void on_lists(const std::string& keyspace, Sightings found);

  ClusterLink& link_;
  const size_t stored_bytes_max_;
  const Run run_;
  std::map<std::string, Search> searches_;               // By keyspace.
  std::map<std::string, std::vector<OnEnd>> finishing_;  // By the mark.
};

}  // namespace kv::redis
