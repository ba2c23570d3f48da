#include "libkv/cli/units.h"

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <ctime>
#include <limits>
#include <span>
#include <utility>

#include "libkv/base/limits.h"

namespace kv {
namespace {

struct Unit {
  std::string_view name;
  uint64_t factor;
};

constexpr Unit kDurationUnits[] = {
    {"d", 86'400'000'000'000},
    {"h", 3'600'000'000'000},
    {"m", 60'000'000'000},
    {"s", 1'000'000'000},
    {"ms", 1'000'000},
    {"us", 1'000},
    {"ns", 1},
};

// Those that format_size() chooses from come first, from the largest.
constexpr Unit kSizeUnits[] = {
    {"TiB", uint64_t{1} << 40},
    {"GiB", uint64_t{1} << 30},
    {"MiB", uint64_t{1} << 20},
    {"KiB", uint64_t{1} << 10},
    {"", 1},
    {"B", 1},
    {"kB", 1'000},
    {"MB", 1'000'000},
    {"GB", 1'000'000'000},
    {"TB", 1'000'000'000'000},
};

struct Quantity {
  uint64_t number;
  std::string_view unit;
};

Result<Quantity> split(std::string_view text) {
  uint64_t number = 0;
  const char* end = text.data() + text.size();
  auto [rest, error] = std::from_chars(text.data(), end, number);
  if (error == std::errc::result_out_of_range) return fail(ErrorKind::invalid, "is too large");
  if (error != std::errc()) return fail(ErrorKind::invalid, "is not a number");
  return Quantity{number, std::string_view(rest, static_cast<size_t>(end - rest))};
}

/// `accepted`: what is said of a text that is no such quantity.
Result<uint64_t> scale(std::string_view text, std::span<const Unit> units, uint64_t max,
                       const char* accepted) {
  const bool has_number = !text.empty() && text.front() >= '0' && text.front() <= '9';
  if (!has_number) return fail(ErrorKind::invalid, accepted);
  KV_ASSIGN(const Quantity quantity, split(text));
  for (const Unit& unit : units) {
    if (unit.name != quantity.unit) continue;
    if (quantity.number > max / unit.factor)
      return fail(ErrorKind::invalid,
                  "is too large: at most " + std::to_string(max / unit.factor).append(unit.name));
    return quantity.number * unit.factor;
  }
  return fail(ErrorKind::invalid, accepted);
}

std::string format(uint64_t amount, std::span<const Unit> units) {
  for (const Unit& unit : units) {
    if (amount % unit.factor == 0) {
      return std::to_string(amount / unit.factor).append(unit.name);
    }
  }
  return std::to_string(amount);
}

}  // namespace

Result<Duration> parse_duration(std::string_view text) {
  if (text == "0") return Duration(0);
  constexpr auto kMax = static_cast<uint64_t>(std::numeric_limits<Duration::rep>::max());
  constexpr const char* kDigits = "0123456789";
  constexpr const char* kAccepted =
      "needs a whole number and a unit, one of ns us ms s m h d (as in 250ms or 1h30m)";
  uint64_t nanoseconds = 0;
  do {
    const size_t end =
        std::min(text.find_first_of(kDigits, text.find_first_not_of(kDigits)), text.size());
    KV_ASSIGN(const uint64_t part, scale(text.substr(0, end), kDurationUnits, kMax, kAccepted));
    if (part > kMax - nanoseconds) return fail(ErrorKind::invalid, "is too large");
    nanoseconds += part;
    text.remove_prefix(end);
  } while (!text.empty());
  return Duration(static_cast<Duration::rep>(nanoseconds));
}

std::string time_text(WallTime time) {
  const int64_t microseconds = microseconds_of(time);
  const std::time_t seconds = static_cast<std::time_t>(microseconds / 1'000'000);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  char date[32];
  std::strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", &parts);
  char whole[48];
  std::snprintf(whole, sizeof whole, "%s.%06dZ", date, static_cast<int>(microseconds % 1'000'000));
  return whole;
}

std::string format_duration(Duration duration) {
  if (duration == Duration(0)) return "0";
  return format(static_cast<uint64_t>(duration.count()), kDurationUnits);
}

std::string took_text(Duration took) {
  char text[32];
  std::snprintf(text, sizeof text, "%.2f s", seconds_of(took));
  return text;
}

std::string rate_text(uint64_t count, Duration took) {
  char rate[32];
  std::snprintf(rate, sizeof rate, " (%.0f/s)",
                static_cast<double>(count) / std::max(seconds_of(took), 1e-6));
  return took_text(took) + rate;
}

Result<uint64_t> parse_size(std::string_view text) {
  return scale(
      text, kSizeUnits, std::numeric_limits<uint64_t>::max(),
      "needs a whole number and a unit, one of B KiB MiB GiB TiB kB MB GB TB (as in 64MiB), "
      "or none for bytes");
}

std::string format_size(uint64_t bytes) {
  return bytes == 0 ? "0" : format(bytes, kSizeUnits);
}

Result<uint64_t> parse_number(std::string_view text) {
  KV_ASSIGN(const Quantity quantity, split(text));
  if (!quantity.unit.empty()) return fail(ErrorKind::invalid, "is not a whole number");
  return quantity.number;
}

std::string size_text(uint64_t bytes) {
  auto amount = static_cast<double>(bytes);
  size_t unit = 0;
  constexpr const char* kUnits[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  for (; amount >= 1000 && unit + 1 < std::size(kUnits); ++unit) amount /= 1024;
  char text[32];
  std::snprintf(text, sizeof(text), unit > 0 && amount < 10 ? "%.1f%s" : "%.0f%s", amount,
                kUnits[unit]);
  return text;
}

Result<uint8_t> parse_replicas(std::string_view text) {
  // On the wire: never change.
  static constexpr std::pair<std::string_view, uint8_t> kWords[] = {
      {"one", 1}, {"quorum", 0xfe}, {"all", 0xff}, {"local-quorum", 0xfd}, {"each-quorum", 0xfc}};
  for (const auto& [word, count] : kWords)
    if (text == word) return count;
  const Result<uint64_t> number = parse_number(text);
  if (number && *number >= 1 && *number <= limits::copies_max) return static_cast<uint8_t>(*number);
  return fail(ErrorKind::invalid, "is no number from 1 to " + std::to_string(limits::copies_max) +
                                      ", nor one, quorum, all, local-quorum or each-quorum");
}

}  // namespace kv
