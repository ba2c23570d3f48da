// The cursors of SCAN. A cursor is a random number that names a position in a keyspace. So it is
// valid on every connection and in scripts, and one of another gateway or an earlier run is an
// error. Pure. Not thread-safe.
#pragma once

#include <optional>
#include <string>

#include "libkv/base/random.h"
#include "libkv/gateway/redis/commands/arguments.h"
#include "libkv/gateway/redis/execution/walk_position.h"
#include "libkv/gateway/redis/recent_texts.h"

namespace kv::redis {

class ScanCursors {
 public:
  explicit ScanCursors(uint64_t seed) : random_(seed) {}

  std::string make(const std::string& keyspace, const WalkPosition& position) {
    constexpr uint64_t kCursorsEnd = uint64_t{1} << 53;  // JavaScript's numbers are exact below it.
    std::string cursor;
    while (cursor.empty() || positions_.find(cursor))
      cursor = std::to_string(1 + random_.below(kCursorsEnd - 1));
    positions_.add(cursor, keyspace + '\0' + position.to_bytes());
    return cursor;
  }

  /// Reads the arguments of SCAN, and the position of its cursor. Returns an error, or nothing.
  std::optional<Reply> parse(const std::string& keyspace, const Arguments& arguments,
                             ScanOptions* options, WalkPosition* position) const {
    const std::optional<uint64_t> cursor = parse_cursor(arguments[1]);
    if (!cursor) return Reply::error("ERR invalid cursor");
    if (auto error = parse_scan_options(arguments, 2, true, options)) return error;
    if (*cursor == 0) return std::nullopt;
    const RecentTexts::Text text = positions_.find(std::to_string(*cursor));
    if (!text || !text->starts_with(keyspace + '\0'))
      return limit_error(
          Limit::cursor,
          "invalid cursor: it is old, or of another gateway or database; begin again with 0");
    *position = WalkPosition::from_bytes(BytesView(*text).substr(keyspace.size() + 1));
    return std::nullopt;
  }

 private:
  Random random_;
  RecentTexts positions_{16U << 20};
};

}  // namespace kv::redis
