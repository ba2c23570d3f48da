// A blocking connection to a Redis that kv-import-redis copies. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/gateway/redis/import/redis_import.h"
#include "libkv/gateway/redis/import/source_link.h"

struct redisReader;
struct redisReply;

namespace kv::redis {

using SourceReply = std::unique_ptr<redisReply, void (*)(void*)>;

BytesView text_of(const redisReply& reply);

/// The addresses of a Redis Cluster's masters, by the first and the last hash slot of each range.
using SlotRanges = std::map<std::pair<int64_t, int64_t>, std::string>;

class Source {
 public:
  /// `address` is `options.source`, or one that `slot_ranges` has returned.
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
  /// Returns the id of the history that a replica follows, or an empty one for a master. Fails if
  /// the replica has no link to its master, or hides whether it has one.
  Result<std::string> replication_id();
  /// Returns whether fields of a hash can expire in this Redis. It asks about the key `hash` once.
  Result<bool> has_field_expiry(const std::string& hash);
  /// Returns a warning for each sign that this Redis has more data than `database` shows.
  std::vector<std::string> warnings(uint64_t database);

  /// Sets a function that is called before a long wait for the Redis.
  void on_stall(std::function<void()> action) { link_.on_stall = std::move(action); }

 private:
  /// Returns error replies, too. After one failure it always fails, since a late reply would be
  /// taken for that of another command.
  Result<SourceReply> next_reply();
  Result<SourceReply> exchange();
  Error error_of(BytesView error_reply) const;
  std::optional<std::string> hello_field(BytesView name);
  std::optional<bool> is_cluster_node();

  SourceLink link_;
  std::shared_ptr<redisReader> reader_;
  std::string name_, host_, scheme_, unsent_;
  std::optional<Error> failure_;
  std::optional<bool> has_field_expiry_;
  bool has_replied_ = false;
};

}  // namespace kv::redis
