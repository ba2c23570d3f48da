#include "libkv/cli/time_argument.h"

#include <cstring>
#include <ctime>
#include <optional>

#include "libkv/cli/message.h"
#include "libkv/cli/units.h"

namespace kv {

namespace {

constexpr int64_t kLastMicrosecond = 999'999;

std::tm at_end_of_day(std::tm parts) {
  parts.tm_hour = 23;
  parts.tm_min = parts.tm_sec = 59;
  parts.tm_isdst = -1;
  return parts;
}

WallTime wall_time_at(std::time_t seconds, int64_t microseconds) {
  return wall_time_of(int64_t{seconds} * 1'000'000 + microseconds);
}

enum class Reading : uint8_t { limit, instant };

std::optional<WallTime> parse_time_as(const std::string& text, const char* format,
                                      Reading reading) {
  const bool is_limit = reading == Reading::limit;
  std::tm parts = is_limit ? at_end_of_day({}) : std::tm();
  const char* rest = ::strptime(text.c_str(), format, &parts);
  if (rest == nullptr || (is_limit && (parts.tm_year < 70 || parts.tm_year > 300)))
    return std::nullopt;
  // timegm() turns February 30 into a day of March.
  std::tm utc = parts;
  const std::time_t utc_seconds = ::timegm(&utc);
  if (utc.tm_mday != parts.tm_mday) return std::nullopt;
  std::string fraction;
  if (*rest == '.' && std::strstr(format, "%S") != nullptr) {
    fraction.assign(rest + 1, std::strspn(rest + 1, "0123456789"));
    rest += 1 + fraction.size();
  }
  fraction.resize(6, is_limit ? '9' : '0');
  const auto microseconds = static_cast<int64_t>(parse_number(fraction).value());
  if (*rest == '\0' && !is_limit) return std::nullopt;
  if (*rest == '\0') return wall_time_at(std::mktime(&parts), microseconds);
  // 2027-01-31-14 is more likely a mistyped hour than an offset.
  if (*rest == '-' && std::strstr(format, "%H") == nullptr) return std::nullopt;
  std::tm zone{};
  rest = ::strptime(rest, "%z", &zone);
  if (rest == nullptr || *rest != '\0') return std::nullopt;
  return wall_time_at(utc_seconds - zone.tm_gmtoff, microseconds);
}

std::optional<WallTime> parse_time(const std::string& text, Reading reading) {
  for (const char* format : {"%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M",
                             "%Y-%m-%d %H:%M", "%Y-%m-%d", "%Y%m%dT%H%M%S"})
    if (const auto time = parse_time_as(text, format, reading)) return time;
  return std::nullopt;
}

}  // namespace

Result<WallTime> parse_instant(const std::string& text) {
  if (const auto time = parse_time(text, Reading::instant)) return *time;
  return fail(
      ErrorKind::invalid,
      "not a time with a zone, such as \"2027-01-31T12:00:00Z\" or \"2027-01-31 13:00:00+01:00\"");
}

Result<WallTime> parse_time_limit(const std::string& text, WallTime now) {
  if (text == "today" || text == "yesterday") {
    const std::time_t seconds = microseconds_of(now) / 1'000'000;
    std::tm parts{};
    ::tzset();
    ::localtime_r(&seconds, &parts);
    parts = at_end_of_day(parts);
    if (text == "yesterday") --parts.tm_mday;
    return wall_time_at(std::mktime(&parts), kLastMicrosecond);
  }
  if (const Result<Duration> ago = parse_duration(text))
    return now - std::chrono::duration_cast<std::chrono::microseconds>(*ago);
  if (const auto time = parse_time(text, Reading::limit)) return *time;
  return fail(ErrorKind::invalid,
              "'" + printable(text) +
                  "' is not a time: write it as 2027-01-31, '2027-01-31 14:30', yesterday or 36h");
}

}  // namespace kv
