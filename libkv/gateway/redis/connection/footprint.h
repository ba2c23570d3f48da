// Says which keys a connection's commands use, before they run (closed_connections.h). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/inline_vector.h"
#include "libkv/gateway/redis/commands/arguments.h"
#include "libkv/gateway/redis/redis_settings.h"

namespace kv::redis {

/// A command must follow an earlier one if it awaits a mark that the earlier one holds. A mark is
/// the hash of a key and its keyspace. Each keyspace has two more, for the commands on all its
/// keys.
struct Footprint {
  using Marks = InlineVector<uint64_t, 2>;

  Marks awaits;
  Marks holds;                  ///< Empty unless it may write.
  bool is_plain_write = false;  ///< It is a command for one key, and no script or MULTI.
};

/// Follows SELECT and MULTI by itself, so it can run ahead of the dispatcher.
class FootprintFinder {
 public:
  /// The settings must outlive it.
  explicit FootprintFinder(const RedisSettings& settings)
      : databases_(settings.databases),
        marks_max_(settings.request_bytes_max() / sizeof(std::string)) {}

  /// Call it for each command of an authenticated client, in order. The keys of a MULTI belong to
  /// its EXEC. A script has only those that it declares.
  Footprint next(const Arguments& arguments);

 private:
  void add_key(BytesView key, bool writes, Footprint* footprint) const;
  void add_script(const Arguments& arguments, bool writes, Footprint* footprint) const;
  static void add_database(const std::string& keyspace, bool writes, Footprint* footprint);
  Footprint follow_connection(const std::string& name, const Arguments& arguments);

  const std::vector<std::string>& databases_;
  const size_t marks_max_;  // A MULTI with more keys is refused.
  size_t database_ = 0;
  std::optional<Footprint> transaction_;
};

}  // namespace kv::redis
