// Tells a peer's rejection of our key from the other reasons for which a connection is denied.
#pragma once

#include "libkv/base/result.h"

namespace kv {

inline constexpr char kKeyRejected[] = "the peer does not let this key in";

inline bool is_key_rejection(const Error& error) {
  return error.kind == ErrorKind::denied && error.what.find(kKeyRejected) != std::string::npos;
}

/// A server cannot decrypt a HELLO that was made for another cluster key, and hangs up. So does one
/// that is stopping, so a single such error proves nothing.
inline constexpr char kHelloRefused[] = ", which may not know this key: check the cluster key";

/// A daemon resets the connections that are over its limit (net/zmq_door.h).
inline constexpr char kHandshakeReset[] = ", which may have reached its limit on connections";

inline bool is_refused_hello(const Error& error) {
  return error.what.ends_with(kHelloRefused);
}

}  // namespace kv
