// A reply in the Redis protocol (RESP), and its encoding in versions 2 and 3. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/base/time.h"
#include "libkv/protocol/messages/answer.h"

namespace kv::redis {

/// The limits that Redis does not have (limit_errors.h).
enum class Limit : uint8_t {
  key_bytes,
  value_bytes,
  transaction_keys,
  transaction_bytes,
  transaction_time,
  script_time,
  memory,
  request,
  reply,
  cursor,
};

/// Why the gateway has made an error. Nothing may decide that by the text, because a script can
/// return any text.
enum class Cause : uint8_t {
  none,           ///< It is no error, or one that Redis would return, too.
  unavailable,    ///< TRYAGAIN: nothing was stored.
  disputed_time,  ///< The same, because the command needs the cluster's time.
  unknown,        ///< UNKNOWN: a write may have been stored.
  denied,         ///< NOPERM or OOM.
  misconfigured,  ///< MISCONF.
  limit,          ///< LIMIT.
};

struct Reply {
  enum class Kind : uint8_t {
    null,
    null_array,
    status,
    error,
    integer,
    boolean,  ///< `number` is 0 or 1, and it is an integer in RESP2.
    bulk,
    verbatim,  ///< Text for people; a bulk string in RESP2.
    real,      ///< These two have `text`, and are bulk strings in RESP2.
    big_number,
    array,
    set,
    map,    ///< `items` has keys and values in turn.
    pairs,  ///< The same; RESP3 has it as an array of pairs.
  };
  Kind kind = Kind::null;
  int64_t number = 0;
  std::string text = {};
  std::vector<Reply> items = {};
  Cause cause = Cause::none;
  Limit limit = {};  ///< Only for Cause::limit.

  static Reply status(std::string words) { return {Kind::status, 0, std::move(words)}; }
  static Reply ok() { return status("OK"); }
  /// `words` begins with the code that clients parse, such as `ERR`.
  static Reply error(std::string words, Cause why = Cause::none) {
    return {Kind::error, 0, std::move(words), {}, why};
  }
  static Reply integer(int64_t value) { return {Kind::integer, value}; }
  static Reply count(size_t value) { return integer(static_cast<int64_t>(value)); }
  static Reply bulk(BytesView bytes) { return {Kind::bulk, 0, std::string(bytes)}; }
  static Reply real(double value);
  static Reply array(std::vector<Reply> all = {}) { return {Kind::array, 0, {}, std::move(all)}; }
  static Reply map(std::vector<Reply> all = {}) { return {Kind::map, 0, {}, std::move(all)}; }

  bool is_error() const { return kind == Kind::error; }
  /// True if it may be large, unlike a number or a usual status. A script's status has any size.
  bool has_data() const { return kind == Kind::bulk || !items.empty() || text.size() > 256; }
  /// About how much memory it takes.
  size_t bytes() const;
};

void append_reply(std::string& out, const Reply& reply, bool resp3);

/// Returns the error for a request that the cluster has not carried out. Its code is TRYAGAIN if
/// nothing was stored, and UNKNOWN if a write may have been.
/// The gateway sends only valid requests, so the answer *invalid* means that one is too large for
/// the members. `if_invalid` is the limit that this request can meet there.
Reply cluster_error(Answer answer, const std::string& detail, std::optional<Limit> if_invalid = {});
Reply unknown_error(const std::string& what);
Reply unavailable_error(const std::string& why);
inline bool is_unknown(const Reply& reply) {
  return reply.cause == Cause::unknown;
}
inline bool is_unavailable(const Reply& reply) {
  return reply.cause == Cause::unavailable || reply.cause == Cause::disputed_time;
}
/// Returns the error for a command that was pipelined behind a write with the error UNKNOWN.
Reply behind_unknown_error();

/// Returns the error for settings with which a database cannot be served. Its code is not ERR, so
/// that phpredis throws.
Reply misconfigured_error(const std::string& why);
Reply disputed_time_error();
/// The reply of TIME. `now` is 1970 while the time is disputed.
Reply time_reply(WallTime now);

Reply syntax_error();
Reply wrong_type_error();
Reply not_an_integer_error();
Reply arity_error(BytesView command);
Reply unknown_subcommand_error(BytesView command, BytesView subcommand);

}  // namespace kv::redis
