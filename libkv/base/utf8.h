// UTF-8 (RFC 3629): whether bytes are it, which decides between `key` and `key_b64` in JSON, and
// writing it. Pure.
#pragma once

#include <string>

#include "libkv/base/bytes.h"

namespace kv {

/// Returns the length of the well-formed sequence at the start of `bytes`, or 0 if there is none.
/// REQUIRES: `bytes` is not empty.
size_t utf8_sequence_length(BytesView bytes);

/// True for well-formed UTF-8 only: no overlong forms, surrogates or code points past U+10FFFF.
bool is_utf8(BytesView bytes);

/// Whether well-formed UTF-8 has one of U+0080…U+009F, which some terminals obey.
/// REQUIRES: is_utf8(text).
bool has_c1_control(BytesView text);

/// U+FEFF, which programs on Windows put at the start of a text.
inline constexpr BytesView kByteOrderMark = "\xef\xbb\xbf";

/// REQUIRES: `point` is no surrogate, and at most U+10FFFF.
void append_code_point(std::string& out, char32_t point);

}  // namespace kv
