#include "libkv/gateway/redis/commands/pattern.h"

#include <algorithm>
#include <array>

#include "libkv/base/assert.h"

namespace kv::redis {

namespace {

/// `*at` is behind the `[`, and is moved behind the `]`.
bool class_matches(BytesView pattern, size_t* at, char c) {
  size_t i = *at;
  const bool is_negated = i < pattern.size() && pattern[i] == '^';
  bool found = false;
  for (i += is_negated ? 1 : 0; i < pattern.size() && pattern[i] != ']'; ++i) {
    if (pattern[i] == '\\' && i + 1 < pattern.size()) {
      found = pattern[++i] == c || found;
    } else if (i + 2 < pattern.size() && pattern[i + 1] == '-') {
      found = found || (c >= std::min(pattern[i], pattern[i + 2]) &&
                        c <= std::max(pattern[i], pattern[i + 2]));
      i += 2;
    } else {
      found = found || pattern[i] == c;
    }
  }
  *at = std::min(i + 1, pattern.size());
  return found != is_negated;
}

/// Matches the element at `*at`, which is no star, and moves past it.
bool element_matches(BytesView pattern, size_t* at, char c) {
  const char element = pattern[(*at)++];
  if (element == '?') return true;
  if (element == '[') return class_matches(pattern, at, c);
  if (element == '\\' && *at < pattern.size()) return pattern[(*at)++] == c;
  return element == c;
}

}  // namespace

Pattern::Pattern(BytesView pattern)
    : words_(pattern.size() / 64 + 1), advance_(256 * words_), stars_(words_) {
  KV_ASSERT(pattern.size() <= kBytesMax);
  for (size_t at = 0; at < pattern.size();) {
    const size_t begin = at, word = elements_ / 64;
    const uint64_t bit = uint64_t{1} << (elements_ % 64);
    if (pattern[at++] == '*') {
      stars_[word] |= bit;
      continue;
    }
    for (size_t byte = 0; byte < 256; ++byte) {
      at = begin;
      if (element_matches(pattern, &at, static_cast<char>(byte)))
        advance_[byte * words_ + word] |= bit;
    }
    ++elements_;
  }
}

bool Pattern::matches(BytesView text) const {
  std::array<uint64_t, kBytesMax / 64 + 1> states{1};
  const size_t last_word = elements_ / 64;
  const uint64_t last_bit = uint64_t{1} << (elements_ % 64);
  for (const char byte : text) {
    if ((states[last_word] & stars_[last_word] & last_bit) != 0) return true;
    uint64_t carry = 0;
    for (size_t word = 0; word <= last_word; ++word) {
      const uint64_t advancing =
          states[word] & advance_[static_cast<uint8_t>(byte) * words_ + word];
      states[word] = (states[word] & stars_[word]) | advancing << 1 | carry;
      carry = advancing >> 63;
    }
  }
  return (states[last_word] & last_bit) != 0;
}

}  // namespace kv::redis
