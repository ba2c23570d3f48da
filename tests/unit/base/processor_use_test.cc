#include "libkv/base/processor_use.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

TEST(ProcessorUse, SharingCoresIsNoSaturation) {
  EXPECT_FALSE(is_saturated({}, {100ms, 500ms}, 1s));
  EXPECT_TRUE(is_saturated({}, {50ms, 500ms}, 1s));
  EXPECT_TRUE(is_saturated({}, {900ms, 0ms}, 1s));
}

TEST(ProcessorUse, AQuotaSaturatesAThreadThatItMostlyHoldsBack) {
  EXPECT_TRUE(is_saturated({}, {60ms, 150ms, 200, 190}, 1s));
  EXPECT_FALSE(is_saturated({}, {60ms, 150ms, 200, 20}, 1s));
  EXPECT_FALSE(is_saturated({}, {1ms, 10ms, 4, 4}, 1s)) << "it is idle";
  EXPECT_FALSE(is_saturated({{}, {}, 900, 900}, {60ms, 150ms, 1000, 0}, 1s)) << "it was moved";
}

}  // namespace
}  // namespace kv
