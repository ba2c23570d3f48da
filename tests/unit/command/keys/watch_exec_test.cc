#include "libkv/command/keys/watch_exec.h"

#include <array>
#include <utility>

#include <gtest/gtest.h>
#include <unistd.h>

#include "tests/kit/hand_clock.h"

namespace kv {
namespace {

TEST(WatchExec, TheRunAfterAPauseWaitsForTheEndOfTheListing) {
  std::array<int, 2> gate{};
  ASSERT_EQ(::pipe(gate.data()), 0);
  WatchOptions options;
  // It ends only after the watch has been called.
  options.command = "head -c 1 /dev/fd/" + std::to_string(gate[0]) + " >/dev/null";
  HandClock clock;
  const Messages messages("kv-watch");
  WatchExec exec(options, clock, messages);
  const auto runs = [&](bool has_room) {
    bool has_run = false;
    EXPECT_TRUE(exec.run_if_due(true, [&] {
      if (!std::exchange(has_run, true)) {
        EXPECT_EQ(::write(gate[1], "x", 1), 1);
      }
      return has_room;
    }));
    return has_run;
  };

  ASSERT_TRUE(exec.note({.kind = WatchEvent::Kind::synced}, ""));
  ASSERT_TRUE(exec.note({.kind = WatchEvent::Kind::put, .is_change = true}, ""));
  EXPECT_TRUE(runs(false));
  ASSERT_TRUE(exec.note({.kind = WatchEvent::Kind::reset}, ""));
  EXPECT_FALSE(runs(false));
  ASSERT_TRUE(exec.note({.kind = WatchEvent::Kind::synced}, ""));
  EXPECT_TRUE(runs(true));
  EXPECT_FALSE(runs(true));
  for (const int end : gate) ::close(end);
}

}  // namespace
}  // namespace kv
