// A pattern of Redis, with `*`, `?`, `[a-z]`, `[^a]` and `\x`. Pure.
//
// It is matched by the shift-and method (Baeza-Yates and Gonnet, "A new approach to text
// searching", 1992), which reads each byte of the text once. So no pattern can stall the gateway by
// backtracking.
#pragma once

#include <cstdint>
#include <vector>

#include "libkv/base/bytes.h"

namespace kv::redis {

class Pattern {
 public:
  static constexpr size_t kBytesMax = 1024;

  /// REQUIRES: pattern.size() <= kBytesMax.
  explicit Pattern(BytesView pattern);

  bool matches(BytesView text) const;

 private:
  // An element is a part of the pattern that takes one byte. Bit i of a set of states means that
  // the text so far matches the first i elements.
  size_t elements_ = 0;
  size_t words_;                   ///< Of one set.
  std::vector<uint64_t> advance_;  ///< For each byte: the states whose next element takes it.
  std::vector<uint64_t> stars_;    ///< The states that a star follows.
};

}  // namespace kv::redis
