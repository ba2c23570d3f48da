#include "libkv/command/admin/map_wait.h"

#include <gtest/gtest.h>

#include "tests/unit/command/status/survey_sample.h"

namespace kv {
namespace {

class MapWaitTest : public ::testing::Test {
 protected:
  Report row = sample_cluster().find("members")->elements()[2];
  Report status = sample_status();  ///< At epoch 4.
};

TEST_F(MapWaitTest, AMemberWithTheMapOrALaterOneIsNotWaitedFor) {
  EXPECT_EQ(reason_to_wait(row, status, 4), "");
  EXPECT_EQ(reason_to_wait(row, status, 3), "");
}

TEST_F(MapWaitTest, EachDaemonWithAnOlderMapIsWaitedForEvenIfItIsThoughtDown) {
  row.set("liveness", "down");
  EXPECT_EQ(reason_to_wait(row, status, 5),
            "the coordinator at ipc:///3 does not enforce the change yet, as it has an older "
            "cluster map");
  for (const std::string daemon : {"gossip", "node", "repair"}) {
    Report lagging = status;
    lagging[daemon].set("epoch", 3);
    EXPECT_EQ(reason_to_wait(row, lagging, 4),
              "member 3's kv-" + daemon +
                  " does not have the change yet, as it has an older cluster map");
  }
}

TEST_F(MapWaitTest, ASilentDaemonIsWaitedForOnlyWhileItIsThoughtToRun) {
  status.set("node", Report::object().set("error", "unavailable"));
  EXPECT_EQ(reason_to_wait(row, status, 4),
            "member 3's kv-node has not confirmed the change, as it does not answer");
  row["daemons"].set("kv-node", false);
  EXPECT_EQ(reason_to_wait(row, status, 4), "");
}

TEST_F(MapWaitTest, ASilentMemberIsWaitedForOnlyWhileItIsThoughtToRun) {
  const Result<Report> silence = fail(ErrorKind::unavailable, "no answer");
  EXPECT_NE(reason_to_wait(row, silence, 4), "");
  row.set("liveness", "down");
  EXPECT_EQ(reason_to_wait(row, silence, 4), "");
}

TEST_F(MapWaitTest, WhatCanNeverConfirmTheMapIsNotWaitedFor) {
  EXPECT_EQ(reason_to_wait(row, fail(ErrorKind::denied, "unknown key"), 4), "");
  status["node"].set("epoch", 3).set("displaced", "another process has its number");
  EXPECT_EQ(reason_to_wait(row, status, 4), "");
}

}  // namespace
}  // namespace kv
