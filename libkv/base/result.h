// Result<T>: a value, or an Error that carries facts. Expected failures travel this way and are
// checked at once; bugs are assertions (assert.h). Nothing in libkv throws across a room's border.
#pragma once

#include <expected>
#include <string>
#include <utility>

namespace kv {

/// The classes of failure that somebody above decides by. Their exit codes: cli/exit_code.h.
enum class ErrorKind {
  invalid,        ///< Bad input, a limit, a usage or configuration fault. Do not retry.
  not_found,      ///< No such key, file or row.
  unavailable,    ///< Not done, nothing was stored. May be retried.
  busy,           ///< A queue is full. May be retried.
  unknown,        ///< A write without an answer in time: it may have been stored.
  conflict,       ///< Siblings where one value was asked for; a condition not met.
  corrupt,        ///< Bytes fail their checksum or do not parse.
  denied,         ///< Not allowed to this user.
  io,             ///< A file operation failed here.
  no_space,       ///< The disk is full.
  locked,         ///< Another process holds the directory.
  wrong_cluster,  ///< The directory or peer belongs to another cluster or member.
  format,         ///< Written by a newer version.
};

/// Tells apart the errors of one kind that callers treat differently. No code may do that by the
/// wording of a message.
enum class ErrorCode {
  none,
  connection_refused,  ///< The host answers, but nothing listens at the endpoint.
  connection_reset,    ///< In the handshake, as by a daemon at its limit on connections.
  timed_out,
  /// A server has hung up, as it does if it cannot decrypt a HELLO that was made for another
  /// cluster key. So does one that is stopping, so a single such error proves nothing.
  hello_refused,
  key_rejected,   ///< The server does not know the client's key.
  other_cluster,  ///< The member that was to join or to found a cluster belongs to one.
  overloaded,
  try_too_short,  ///< A put has used up its try's time on a slow link.
  size_limit,     ///< The write would exceed its keyspace's `bytes_max`.
  missing_key,    ///< A JSON record has no key.
  old_release,    ///< A member may run a release that would misread the next cluster map.
  bad_medium,     ///< The device or its file system reports damage at that place of a file.
  no_keyspace,
  too_many_siblings,
  snapshot_too_large,
};

struct Error {
  Error() = default;
  Error(ErrorKind its_kind, std::string message, ErrorCode its_code = ErrorCode::none)
      : kind(its_kind), code(its_code), what(std::move(message)) {}

  ErrorKind kind = ErrorKind::invalid;
  ErrorCode code = ErrorCode::none;
  std::string what;  ///< A whole phrase without a final period: `FILE: offset N: what is wrong`.
};

template <typename T>
using Result = std::expected<T, Error>;
using Status = Result<void>;

/// `return fail(ErrorKind::io, path + ": " + reason);`
inline std::unexpected<Error> fail(ErrorKind kind, std::string what) {
  return std::unexpected<Error>(Error{kind, std::move(what)});
}
inline std::unexpected<Error> fail(ErrorKind kind, std::string what, ErrorCode code) {
  return std::unexpected<Error>(Error{kind, std::move(what), code});
}
inline std::unexpected<Error> fail(Error error) {
  return std::unexpected<Error>(std::move(error));
}

/// What an error says without the file's name before it: for who names the file already.
std::string without_path(const std::string& path, const Error& error);

/// The error's name as it is told to a person: `unavailable`, `no space`, …
const char* to_string(ErrorKind kind);

}  // namespace kv

/// Evaluates `expression` (a Status or Result) and returns its error from the calling function.
#define KV_TRY(expression)                                   \
  do {                                                       \
    if (auto kv_try_result_ = (expression); !kv_try_result_) \
      return ::kv::fail(std::move(kv_try_result_).error());  \
  } while (false)

#define KV_CONCAT_INNER_(a, b) a##b
#define KV_CONCAT_(a, b) KV_CONCAT_INNER_(a, b)
#define KV_ASSIGN_INNER_(name, target, expression)       \
  auto name = (expression);                              \
  if (!name) return ::kv::fail(std::move(name).error()); \
  target = std::move(*name)
/// `KV_ASSIGN(auto file, files.open(path));` binds the value or returns the error.
#define KV_ASSIGN(target, expression) \
  KV_ASSIGN_INNER_(KV_CONCAT_(kv_assign_, __LINE__), target, expression)
