// Three refusals have a code besides their answer. kv-protocol(7) defines each as a fixed mark in
// the reply's detail, because clients take an answer that they do not know for an unknown outcome.
// Only this file knows the marks. On the wire: never change. Pure.
#pragma once

#include <string>
#include <string_view>

#include "libkv/base/result.h"
#include "libkv/model/keyspace.h"
#include "libkv/protocol/messages/answer.h"

namespace kv {

inline constexpr std::string_view kOverloadedMark = "overloaded: ",
                                  kTryTooShortMark = "the put was too long on its way: ",
                                  kSizeLimitMark = " has reached its size limit";

/// Returns the detail of *busy* from a coordinator that serves, but has too much to do.
inline std::string overloaded_detail(std::string_view why) {
  return std::string(kOverloadedMark).append(why);
}

/// Returns the detail for a put whose next try needs more time.
inline std::string try_too_short_detail(std::string_view why) {
  return std::string(kTryTooShortMark).append(why);
}

/// Returns the detail of *denied* for a write that would exceed the keyspace's `bytes_max`.
inline std::string size_limit_text(const Keyspace& keyspace) {
  return "keyspace " + keyspace.name + std::string(kSizeLimitMark) + " of " +
         std::to_string(keyspace.bytes_max) + " bytes: delete keys, or raise it with kv-keyspace " +
         "alter " + keyspace.name + " --bytes-max SIZE";
}

inline ErrorCode code_of(Answer answer, std::string_view detail) {
  if (detail.empty()) return ErrorCode::none;
  if (answer == Answer::busy && detail.starts_with(kOverloadedMark)) return ErrorCode::overloaded;
  if (answer == Answer::denied && detail.find(kSizeLimitMark) != std::string_view::npos)
    return ErrorCode::size_limit;
  return detail.starts_with(kTryTooShortMark) ? ErrorCode::try_too_short : ErrorCode::none;
}

}  // namespace kv
