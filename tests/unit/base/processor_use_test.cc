#include "libkv/base/processor_use.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

TEST(ProcessorUse, SharingCoresIsNoSaturation) {
  EXPECT_FALSE(is_saturated(ProcessorUse(), {100ms, 500ms}, 1s));
  EXPECT_TRUE(is_saturated(ProcessorUse(), {50ms, 500ms}, 1s));
  EXPECT_TRUE(is_saturated(ProcessorUse(), {900ms, 0ms}, 1s));
}

TEST(ProcessorUse, OneBusyThreadSaturatesTheProcess) {
  const ThreadUses before{{"1", {.running = 5s}}, {"2", {.running = 5s}}};
  EXPECT_FALSE(is_saturated(before, {{"1", {.running = 5600ms}}, {"2", {.running = 5600ms}}}, 1s));
  EXPECT_TRUE(is_saturated(before, {{"1", {.running = 5100ms}}, {"2", {.running = 5950ms}}}, 1s));
}

TEST(ProcessorUse, AQuotaSaturatesAThreadThatItMostlyHoldsBack) {
  EXPECT_TRUE(is_saturated(ProcessorUse(), {60ms, 150ms, 200, 190}, 1s));
  EXPECT_FALSE(is_saturated(ProcessorUse(), {60ms, 150ms, 200, 20}, 1s));
  EXPECT_FALSE(is_saturated(ProcessorUse(), {1ms, 10ms, 4, 4}, 1s)) << "it is idle";
  EXPECT_FALSE(is_saturated({{}, {}, 900, 900}, {60ms, 150ms, 1000, 0}, 1s)) << "it was moved";
}

}  // namespace
}  // namespace kv
