#include <gtest/gtest.h>

#include "libkv/command/status/cluster_status.h"
#include "libkv/protocol/endpoint_check.h"
#include "tests/unit/command/status/survey_sample.h"

namespace kv {
namespace {

class GossipObstaclesTest : public ::testing::Test {
 protected:
  auto gossip_of(size_t member) { return edit(survey_.members[member - 1].status, "gossip"); }
  void expect_trouble(const std::string& beginning, const std::string& recipe) {
    const auto found = troubles(survey_);
    ASSERT_EQ(found.size(), 1u);
    EXPECT_TRUE(found[0].starts_with(beginning)) << found[0];
    EXPECT_EQ(text_at(status_of(survey_), {"verdict", "next"}),
              "recipe \"" + recipe + "\" in troubleshooting.md");
  }

  ClusterSurvey survey_ = sample_survey();
};

TEST_F(GossipObstaclesTest, NamesABrokenLinkWhileBothMembersAreAlive) {
  gossip_of(2)->set("unreachable", Report::array().append(3));
  expect_trouble("member 2 cannot reach member 3 directly", "Members cannot reach each other");
  for (const size_t observer : {1, 2, 3}) set_liveness(survey_, observer, 3, "down");
  EXPECT_TRUE(blockers(survey_).empty());
}

TEST_F(GossipObstaclesTest, AMemberThatCannotReachItselfGetsNoAdviceAboutClocks) {
  EndpointCheck check(3, "tcp://kv3:7001", 1);
  check.note_named_elsewhere();
  check.on_map("tcp://kv3:7001");
  gossip_of(3)
      ->set("displaced", check.why_displaced({}))
      .set("cannot_reach_itself", check.cannot_reach_itself({}));
  edit(survey_.members[2].status, "node")->set("uptime_seconds", 5);
  edit(survey_.members[2].cluster)->set("time_is_disputed", true);
  for (const size_t observer : {1, 2}) set_liveness(survey_, observer, 3, "down");
  EXPECT_EQ(codes(findings(survey_)), std::vector<std::string>{"address-translated"});
  EXPECT_EQ(text_at(status_of(survey_), {"verdict", "next"}),
            "recipe \"A member cannot reach itself\" in troubleshooting.md");
}

TEST_F(GossipObstaclesTest, NamesSilentSeeds) {
  gossip_of(3)->set("silent_seeds", Report::array().append("ipc:///a").append("ipc:///b"));
  expect_trouble("member 3 has no cluster map, and none of its seeds answers (ipc:///a, ipc:///b)",
                 "Members cannot reach each other");
}

TEST_F(GossipObstaclesTest, NamesADisputeAndTheKeyspacesThatFail) {
  Report keyspaces = Report::array();
  keyspaces.append(Report::object().set("name", "default").set("ttl_seconds", 0.0));
  keyspaces.append(Report::object().set("name", "lww").set("lww", true));
  keyspaces.append(Report::object().set("name", "sessions").set("ttl_seconds", 60.0));
  survey_.ring.set("keyspaces", std::move(keyspaces));
  for (const size_t member : {0, 1})
    edit(survey_.members[member].cluster)->set("time_is_disputed", true);
  expect_trouble("the time is disputed at members 1 and 2", "The time is disputed");
  EXPECT_EQ(number_at(status_of(survey_), {"verdict", "writes_fail"}), 0u) << "member 3 serves";
  survey_.members[0].is_named = true;
  const std::string verdict = verdict_text(status_of(survey_));
  EXPECT_TRUE(verdict.starts_with(
      "reads fail in 0 and writes in 2 of 2 partitions, in keyspace lww, sessions;"))
      << verdict;
  edit(survey_.members[2].cluster)->set("cluster_time", 0);
  EXPECT_TRUE(blockers(survey_).empty()) << "member 3 has just started";
}

}  // namespace
}  // namespace kv
