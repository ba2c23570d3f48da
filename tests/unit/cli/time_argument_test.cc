#include "libkv/cli/time_argument.h"

#include <cstdlib>

#include <gtest/gtest.h>

namespace kv {
namespace {

/// The local time is two hours ahead of UTC.
class TimeArgument : public ::testing::Test {
 protected:
  TimeArgument() { ::setenv("TZ", "EET-2", 1); }
  ~TimeArgument() override { ::unsetenv("TZ"); }

  /// Returns the end of the named period, counted from 2027-03-01T00:00:00Z. It is 23:00 UTC.
  static Duration end_of(const std::string& text) {
    const WallTime midnight = wall_time_of(int64_t{1'803'859'200} * 1'000'000);
    return parse_time_limit(text, midnight + 23h).value() + 1us - midnight;
  }
};

TEST_F(TimeArgument, NamesTheEndOfItsLastUnit) {
  EXPECT_EQ(end_of("2027-03-01Z"), 24h);
  EXPECT_EQ(end_of("2027-03-01T14:30Z"), 14h + 31min);
  EXPECT_EQ(end_of("20270301T143005Z"), 14h + 30min + 6s);
  EXPECT_EQ(end_of("2027-03-01 00:00:00.25-01:30"), 90min + 260ms);
  EXPECT_EQ(end_of("2027-03-01T00:00:00.000000Z"), 1us);
  EXPECT_EQ(end_of("3h"), 20h + 1us);
}

TEST_F(TimeArgument, IsLocalWithoutAZone) {
  EXPECT_EQ(end_of("2027-03-01"), 22h);
  EXPECT_EQ(end_of("2027-03-01 14:30"), 12h + 31min);
  EXPECT_EQ(end_of("yesterday"), 22h);
  EXPECT_EQ(end_of("today"), 46h);
}

TEST_F(TimeArgument, RefusesWhatIsAmbiguousOrImpossible) {
  for (const char* text : {"", "01/02/2027", "27-03-01", "2027-02-30", "2027-03-01 25:00",
                           "2027-03-01-14", "2027-03-01 2:00 PM", "12"})
    EXPECT_FALSE(parse_time_limit(text, {})) << text;
}

}  // namespace
}  // namespace kv
