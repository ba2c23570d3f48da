// A row that holds one number: 8 bytes, little-endian. On disk: never change. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "libkv/base/byte_coding.h"

namespace kv {

inline std::string encode_number_row(uint64_t number) {
  std::string bytes;
  append_word(bytes, number);
  return bytes;
}

inline std::optional<uint64_t> decode_number_row(BytesView bytes) {
  if (bytes.size() != sizeof(uint64_t)) return std::nullopt;
  return load_word<uint64_t>(bytes.data());
}

}  // namespace kv
