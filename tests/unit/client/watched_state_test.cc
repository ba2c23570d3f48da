#include "libkv/client/watched_state.h"

#include <gtest/gtest.h>

#include "libkv/base/thresholds.h"

namespace kv {
namespace {

Record record_with_value(const std::string& value) {
  Record record;
  record.siblings.emplace_back().value = SharedBytes::copy_of(value);
  return record;
}

TEST(WatchedState, OnlyADifferenceIsAChange) {
  WatchedState state;
  EXPECT_FALSE(state.note("k", {}));
  EXPECT_TRUE(state.note("k", record_with_value("1")));
  EXPECT_FALSE(state.end_listing());
  EXPECT_FALSE(state.note("k", record_with_value("1")));
  EXPECT_TRUE(state.note("k", {}));
  EXPECT_FALSE(state.note("k", {}));
}

TEST(WatchedState, AListingIsComparedWithTheStateBeforeTheFirstReset) {
  WatchedState state;
  state.note("k", record_with_value("1"));
  state.end_listing();
  state.begin_listing();
  state.begin_listing();
  EXPECT_TRUE(state.note("k", record_with_value("1")));
  EXPECT_FALSE(state.end_listing());
  state.begin_listing();
  EXPECT_TRUE(state.end_listing());
}

TEST(WatchedState, TheDeleteOfAForgottenKeyIsReported) {
  WatchedState state;
  const Record record = record_with_value("1");
  for (size_t i = 0; i <= thresholds.watch_remembered_keys; ++i)
    state.note(std::to_string(i), record);
  state.end_listing();
  EXPECT_TRUE(state.note("0", {}));
  state.begin_listing();
  EXPECT_TRUE(state.end_listing());
}

}  // namespace
}  // namespace kv
