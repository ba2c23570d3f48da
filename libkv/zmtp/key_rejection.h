// Tells a peer's rejection of our key from the other reasons for which a connection is denied.
#pragma once

#include "libkv/base/result.h"

namespace kv {

inline constexpr char kKeyRejected[] = "the peer does not let this key in";

inline bool is_key_rejection(const Error& error) {
  return error.kind == ErrorKind::denied && error.what.find(kKeyRejected) != std::string::npos;
}

}  // namespace kv
