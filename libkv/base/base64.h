// Base64 (RFC 4648). Decoding is strict, so each byte string has exactly one text. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "libkv/base/bytes.h"
#include "libkv/base/result.h"

namespace kv {

enum class Base64 : uint8_t {
  standard,  ///< Section 4: `+` and `/`, padded with `=`.
  url,       ///< Section 5: `-` and `_`, without padding.
};

void append_base64(std::string& out, BytesView bytes, Base64 form = Base64::standard);

/// Errors: `invalid` for wrong padding, a foreign character (also a space), or unused bits that are
/// not zero.
Result<std::string> decode_base64(BytesView text, Base64 form = Base64::standard);

}  // namespace kv
