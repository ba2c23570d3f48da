#include "libkv/client/watched_state.h"

#include <gtest/gtest.h>

#include "libkv/base/thresholds.h"

namespace kv {
namespace {

using enum WatchedState::Difference;

/// `write` tells the writes of one value apart.
Record record_with_value(const std::string& value, uint64_t write = 1,
                         std::optional<WallTime> expiry = {}) {
  Record record;
  Sibling& sibling = record.siblings.emplace_back();
  sibling.value = SharedBytes::copy_of(value);
  sibling.put = {1, write};
  sibling.timestamp = wall_time_of(static_cast<int64_t>(write));
  sibling.expiry = expiry;
  return record;
}

TEST(WatchedState, OnlyADifferenceIsAChange) {
  WatchedState state;
  EXPECT_EQ(state.note("k", {}), none);
  EXPECT_EQ(state.note("k", record_with_value("1")), values);
  EXPECT_EQ(state.end_listing(), none);
  EXPECT_EQ(state.note("k", record_with_value("1")), none);
  EXPECT_EQ(state.note("k", {}), values);
  EXPECT_EQ(state.note("k", {}), none);
}

TEST(WatchedState, ARenewalKeepsTheValueAndHasOrRemovesAnExpiry) {
  WatchedState state;
  EXPECT_EQ(state.note("k", record_with_value("", 1, wall_time_of(10))), values);
  EXPECT_EQ(state.note("k", record_with_value("", 2, wall_time_of(20))), expiry);
  EXPECT_EQ(state.note("k", record_with_value("", 3)), expiry);
  EXPECT_EQ(state.note("k", record_with_value("", 4)), values);
  EXPECT_EQ(state.note("k", record_with_value("", 5, wall_time_of(30))), expiry);
  EXPECT_EQ(state.note("k", record_with_value("2", 6, wall_time_of(30))), values);
  EXPECT_EQ(state.note("k", {}), values);
}

TEST(WatchedState, AWriteAfterTheExpiryIsNoRenewal) {
  for (const bool resets : {false, true}) {
    WatchedState state;
    state.note("k", record_with_value("1", 1, wall_time_of(10)));
    state.end_listing();
    if (resets) state.begin_listing();
    const auto noted = state.note("k", record_with_value("1", 10, wall_time_of(20)));
    EXPECT_EQ(resets ? state.end_listing() : noted, values);
  }
}

TEST(WatchedState, AWriteWithoutAnExpiryIsNoRenewalAcrossAResetEither) {
  WatchedState state;
  for (const uint64_t write : {1U, 2U}) {
    state.begin_listing();
    state.note("lease", record_with_value("1", write, wall_time_of(10)));
    state.note("trigger", record_with_value("1", write));
    EXPECT_EQ(state.end_listing(), write == 1 ? none : values);
  }
}

TEST(WatchedState, AListingIsComparedWithTheStateBeforeTheFirstReset) {
  WatchedState state;
  state.note("k", record_with_value("1"));
  state.end_listing();
  state.begin_listing();
  state.begin_listing();
  EXPECT_EQ(state.note("k", record_with_value("1")), values);
  EXPECT_EQ(state.end_listing(), none);
  state.begin_listing();
  EXPECT_EQ(state.end_listing(), values);
}

TEST(WatchedState, AListingTellsRenewalsFromValuesThatWereSwapped) {
  WatchedState state;
  auto list = [&state, write = uint64_t{0}](const char* a, const char* b) mutable {
    state.begin_listing();
    state.note("a", record_with_value(a, ++write, wall_time_of(10)));
    state.note("b", record_with_value(b, ++write, wall_time_of(10)));
    return state.end_listing();
  };
  EXPECT_EQ(list("1", "2"), none);
  EXPECT_EQ(list("1", "2"), expiry);
  EXPECT_EQ(list("2", "1"), values);
}

TEST(WatchedState, TheDeleteOfAForgottenKeyIsReported) {
  WatchedState state;
  const Record record = record_with_value("1");
  for (size_t i = 0; i <= thresholds.watch_remembered_keys; ++i)
    state.note(std::to_string(i), record);
  state.end_listing();
  EXPECT_EQ(state.note("0", {}), values);
  state.begin_listing();
  EXPECT_EQ(state.end_listing(), values);
}

}  // namespace
}  // namespace kv
