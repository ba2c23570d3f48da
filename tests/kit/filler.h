// Bytes that make a test's value longer.
#pragma once

#include <string>

#include "libkv/base/random.h"

namespace kv {

/// Half of the sizes give bytes that do not compress, so that stored blocks get large, too.
inline std::string filler(size_t bytes) {
  std::string text(bytes, 'x');
  if (bytes % 2 == 0) return text;
  Random random(bytes);
  for (char& byte : text) byte = static_cast<char>(random.next());
  return text;
}

}  // namespace kv
