#include "libkv/model/ids.h"

#include <charconv>

#include "libkv/base/hex.h"

namespace kv {

namespace {

constexpr size_t kDigitsPerWord = 16;

std::optional<uint64_t> word_from_hex(std::string_view digits) {
  uint64_t word = 0;
  const char* end = digits.data() + digits.size();
  if (std::from_chars(digits.data(), end, word, 16).ptr != end) return std::nullopt;
  return word;
}

}  // namespace

std::string ClusterId::to_hex() const {
  return hex_text(high) + hex_text(low);
}

std::optional<ClusterId> ClusterId::from_hex(std::string_view text) {
  if (text.size() != 2 * kDigitsPerWord) return std::nullopt;
  const auto high = word_from_hex(text.substr(0, kDigitsPerWord));
  const auto low = word_from_hex(text.substr(kDigitsPerWord));
  if (!high || !low) return std::nullopt;
  return ClusterId{*high, *low};
}

}  // namespace kv
