// A blocking connection to a Redis that kv-import-redis copies. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/gateway/redis/import/redis_import.h"

struct redisContext;
struct redisReply;

namespace kv::redis {

using SourceReply = std::unique_ptr<redisReply, void (*)(void*)>;

BytesView text_of(const redisReply& reply);

/// The addresses of a Redis Cluster's masters, by the first and the last hash slot of each range.
using SlotRanges = std::map<std::pair<int64_t, int64_t>, std::string>;

class Source {
 public:
  static Result<Source> open(const ImportOptions& options, const std::string& address,
                             Duration timeout);

  void send(const std::vector<std::string>& arguments);
  /// An error reply is a failure, except WRONGTYPE.
  Result<SourceReply> receive();
  Result<SourceReply> call(const std::vector<std::string>& arguments) {
    send(arguments);
    return receive();
  }

  /// Returns nothing unless this is a node of a Redis Cluster. Fails if a slot has no master.
  Result<SlotRanges> slot_ranges();
  /// Fails if this node of a Redis Cluster is moving a slot, whose keys a scan could miss.
  Status check_no_slot_moves();
  /// Returns a warning for each sign that this Redis has more data than `database` shows.
  std::vector<std::string> warnings(uint64_t database);

  /// Is called before a long wait for the Redis.
  std::function<void()> on_stall;

 private:
  bool move_bytes();
  std::optional<bool> is_cluster_node();

  std::unique_ptr<redisContext, void (*)(redisContext*)> context_{nullptr, nullptr};
  std::string name_, host_;
};

}  // namespace kv::redis
