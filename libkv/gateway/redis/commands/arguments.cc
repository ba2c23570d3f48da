#include "libkv/gateway/redis/commands/arguments.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>

#include "libkv/gateway/redis/commands/pattern.h"

namespace kv::redis {

namespace {

/// Enough for the largest long double without an exponent.
constexpr size_t kFloatBytesMax = 5120;

char lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

template <typename Number>
std::optional<Number> parse_whole(BytesView text) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

template <typename Number>
std::optional<Number> parse_real(BytesView text, Number (*convert)(const char*, char**)) {
  if (text.empty() || text.size() >= kFloatBytesMax ||
      std::isspace(static_cast<unsigned char>(text[0])) != 0)
    return std::nullopt;
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const Number number = convert(terminated.c_str(), &end);
  const bool is_out_of_range = errno == ERANGE && (std::isinf(number) || number == 0);
  if (end != terminated.data() + terminated.size() || is_out_of_range || std::isnan(number))
    return std::nullopt;
  return number;
}

}  // namespace

size_t bytes_of(const Arguments& arguments) {
  size_t bytes = 0;
  for (const std::string& argument : arguments) bytes += sizeof(std::string) + argument.size();
  return bytes;
}

std::string lower_case(BytesView text) {
  std::string lowered(text);
  std::ranges::transform(lowered, lowered.begin(), lower);
  return lowered;
}

bool is_word(BytesView argument, BytesView word) {
  return std::ranges::equal(argument, word, {}, lower);
}

std::optional<int64_t> parse_integer(BytesView text) {
  if ((text.size() > 1 && text[0] == '0') || text.starts_with("-0")) return std::nullopt;
  return parse_whole<int64_t>(text);
}

std::optional<uint64_t> parse_cursor(BytesView text) {
  return parse_whole<uint64_t>(text);
}

std::optional<long double> parse_float(BytesView text) {
  return parse_real<long double>(text, std::strtold);
}

std::optional<double> parse_score(BytesView text) {
  return parse_real<double>(text, std::strtod);
}

std::string float_text(long double number) {
  std::array<char, kFloatBytesMax> digits{};
  static_cast<void>(std::snprintf(digits.data(), digits.size(), "%.17Lf", number));
  std::string text = digits.data();
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text == "-0" ? "0" : text;
}

std::string literal_prefix(BytesView pattern) {
  std::string prefix;
  for (size_t at = 0; at < pattern.size() && BytesView("*?[").find(pattern[at]) == BytesView::npos;
       ++at) {
    if (pattern[at] == '\\' && at + 1 < pattern.size()) ++at;
    prefix += pattern[at];
  }
  return prefix;
}

std::optional<Reply> parse_scan_options(const Arguments& arguments, size_t first, bool is_of_keys,
                                        ScanOptions* options) {
  for (size_t i = first; i < arguments.size(); ++i) {
    const std::string& name = arguments[i];
    if (!is_of_keys && is_word(name, "novalues")) {
      options->without_values = true;
      continue;
    }
    if (++i == arguments.size()) return syntax_error();
    if (is_word(name, "count")) {
      const std::optional<int64_t> count = parse_integer(arguments[i]);
      if (!count) return not_an_integer_error();
      if (*count < 1) return syntax_error();
      options->count = *count;
    } else if (is_word(name, "match")) {
      if (arguments[i].size() > Pattern::kBytesMax) return pattern_too_long_error();
      options->pattern = arguments[i];
    } else if (is_of_keys && is_word(name, "type")) {
      options->type = lower_case(arguments[i]);
    } else {
      return syntax_error();
    }
  }
  return std::nullopt;
}

}  // namespace kv::redis
