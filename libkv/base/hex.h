// Numbers and bytes as lower-case hexadecimal digits. Pure.
#pragma once

#include <cstdint>
#include <string>

namespace kv {

/// Returns the lowest `digits` digits of `number`, with leading zeros.
inline std::string hex_text(uint64_t number, size_t digits = 16) {
  std::string text(digits, '0');
  for (; digits > 0; number /= 16) text[--digits] = "0123456789abcdef"[number % 16];
  return text;
}

/// Returns the byte as an escape sequence, such as `\x0a`.
inline std::string hex_escape(char byte) {
  return "\\x" + hex_text(static_cast<uint8_t>(byte), 2);
}

}  // namespace kv
