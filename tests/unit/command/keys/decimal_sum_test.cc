#include "libkv/command/keys/decimal_sum.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace kv {
namespace {

RC_GTEST_PROP(DecimalSum, AgreesWithIntegers, (int32_t a, int32_t b)) {
  RC_ASSERT(decimal_sum(std::to_string(a), std::to_string(b)).value() ==
            std::to_string(int64_t{a} + b));
}

TEST(DecimalSum, IsExactForFractionsAndLongNumbers) {
  EXPECT_EQ(decimal_sum("0.1", "+.2"), "0.3");
  EXPECT_EQ(decimal_sum("9.50", "-10"), "-0.50");
  EXPECT_EQ(decimal_sum("-1.0", "1"), "0.0");
  EXPECT_EQ(decimal_sum("010", "1"), "11");
  EXPECT_EQ(decimal_sum(std::string(40, '9'), "1"), "1" + std::string(40, '0'));
}

TEST(DecimalSum, RefusesOtherText) {
  for (const char* text : {"", "-", ".", "1e3", "0x10", "1,5", "1.2.3", "--1", "1 2"})
    EXPECT_FALSE(decimal_sum(text, "1")) << text;
}

}  // namespace
}  // namespace kv
