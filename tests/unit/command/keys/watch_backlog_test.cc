#include "libkv/command/keys/watch_backlog.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

/// `label` tells the events apart.
WatcherActions put_event(const char* key, const char* label, bool is_renewal, size_t bytes = 0) {
  WatcherActions actions;
  WatchEvent& event =
      actions.events.emplace_back(WatchEvent::Kind::put, key, Record(), label, true, is_renewal);
  event.record.siblings.emplace_back().value = SharedBytes(std::string(bytes, 'v'));
  return actions;
}

TEST(WatchBacklog, ARenewalReplacesOnlyTheRenewalThatIsItsKeysLastEvent) {
  WatchBacklog backlog;
  backlog.add(put_event("a", "1", true));
  backlog.add(put_event("b", "2", true));
  backlog.add(put_event("a", "3", true));
  backlog.add(put_event("a", "4", false));
  backlog.add(put_event("a", "5", true));
  WatcherActions reset;
  reset.events.push_back({.kind = WatchEvent::Kind::reset, .reason = "6"});
  backlog.add(std::move(reset));
  backlog.add(put_event("b", "7", true));
  std::string labels;
  for (const WatchEvent& event : backlog.take().events) labels += event.reason;
  EXPECT_EQ(labels, "324567");
  EXPECT_TRUE(backlog.empty());
}

TEST(WatchBacklog, OnlyChangesOfValuesFillIt) {
  for (const bool renews : {false, true}) {
    WatchBacklog backlog;
    for (int i = 0; i < 16; ++i) backlog.add(put_event("a", "", renews, 1U << 20));
    EXPECT_EQ(backlog.has_room(), renews);
  }
}

}  // namespace
}  // namespace kv
