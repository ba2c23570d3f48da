// The cursors of SCAN. A cursor is a random number that names a position in a keyspace. So it is
// valid on every connection and in scripts, and one of another gateway or an earlier run is an
// error. Pure. Not thread-safe.
#pragma once

#include <optional>
#include <string>

#include "libkv/base/random.h"
#include "libkv/gateway/redis/commands/arguments.h"
#include "libkv/gateway/redis/recent_texts.h"

namespace kv::redis {

/// COUNT is a hint, and a page costs about the same whether it has 10 keys or this many.
inline constexpr int64_t kScanPageKeysMin = 100;

class ScanCursors {
 public:
  explicit ScanCursors(uint64_t seed) : random_(seed) {}

  std::string make(const std::string& keyspace, const std::string& position) {
    constexpr uint64_t kCursorsEnd = uint64_t{1} << 53;  // JavaScript's numbers are exact below it.
    std::string cursor;
    while (cursor.empty() || positions_.find(cursor))
      cursor = std::to_string(1 + random_.below(kCursorsEnd - 1));
    positions_.add(cursor, keyspace + '\0' + position);
    return cursor;
  }

  /// Reads the arguments of SCAN, and sets `from` to the first key that its page may have. Returns
  /// an error, or nothing.
  std::optional<Reply> parse(const std::string& keyspace, const Arguments& arguments,
                             ScanOptions* options, std::string* from) const {
    const std::optional<uint64_t> cursor = parse_cursor(arguments[1]);
    if (!cursor) return Reply::error("ERR invalid cursor");
    if (auto error = parse_scan_options(arguments, 2, true, options)) return error;
    *from = literal_prefix(options->pattern);
    if (*cursor == 0) return std::nullopt;
    const RecentTexts::Text position = positions_.find(std::to_string(*cursor));
    if (!position || !position->starts_with(keyspace + '\0'))
      return limit_error(
          Limit::cursor,
          "invalid cursor: it is old, or of another gateway or database; begin again with 0");
    *from = std::max(*from, position->substr(keyspace.size() + 1));
    return std::nullopt;
  }

 private:
  Random random_;
  RecentTexts positions_{16U << 20};
};

}  // namespace kv::redis
