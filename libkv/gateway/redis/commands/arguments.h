// A command's arguments, and numbers and patterns as Redis spells them. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "libkv/base/bytes.h"
#include "libkv/gateway/redis/commands/limit_errors.h"
#include "libkv/gateway/redis/commands/reply.h"

namespace kv::redis {

/// The first one is the command's name.
using Arguments = std::vector<std::string>;

/// A reply gets no further values once it has this size. So a value of any size can be read.
inline constexpr size_t kReplyBytesMax = 32u << 20;

size_t bytes_of(const Arguments& arguments);
std::string lower_case(BytesView text);
/// `word` must be in lower case.
bool is_word(BytesView argument, BytesView word);

/// Takes only the one way in which Redis itself would write the number.
std::optional<int64_t> parse_integer(BytesView text);
std::optional<long double> parse_float(BytesView text);
std::optional<double> parse_score(BytesView text);
/// Without an exponent, and without zeros at the end.
std::string float_text(long double number);

/// Returns what all texts that match begin with.
std::string literal_prefix(BytesView pattern);

/// The options of SCAN, HSCAN, SSCAN and ZSCAN.
struct ScanOptions {
  std::string pattern = "*";
  std::optional<int64_t> count = {};
  std::optional<std::string> type = {};
  bool without_values = false;
};
/// Reads the arguments from `first` on. Returns an error, or nothing.
std::optional<Reply> parse_scan_options(const Arguments& arguments, size_t first, bool is_of_keys,
                                        ScanOptions* options);
std::optional<uint64_t> parse_cursor(BytesView text);

}  // namespace kv::redis
