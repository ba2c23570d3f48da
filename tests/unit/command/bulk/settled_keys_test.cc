#include "libkv/command/bulk/settled_keys.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

TEST(SettledKeys, OnlyThoseFromTheStartCount) {
  SettledKeys keys;
  for (uint64_t i = 0; i < 6; ++i) EXPECT_EQ(keys.begin(), i);
  EXPECT_EQ(keys.settle(1), 0u);
  EXPECT_EQ(keys.settle(0), 2u);
  EXPECT_EQ(keys.settle(3), 0u);
  EXPECT_EQ(keys.settle(5), 0u);
  EXPECT_EQ(keys.settle(2), 2u);
  EXPECT_EQ(keys.settle(4), 2u);
}

TEST(SettledKeys, NothingCountsFromAFailureOn) {
  SettledKeys keys;
  for (uint64_t i = 0; i < 5; ++i) keys.begin();
  EXPECT_EQ(keys.settle(3), 0u);
  keys.fail(2);
  keys.fail(4);
  EXPECT_EQ(keys.settle(1), 0u);
  EXPECT_EQ(keys.settle(0), 2u);
  EXPECT_EQ(keys.begin(), 5u);
  EXPECT_EQ(keys.settle(5), 0u);
}

}  // namespace
}  // namespace kv
