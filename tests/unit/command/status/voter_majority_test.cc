#include <gtest/gtest.h>

#include "libkv/command/status/cluster_status.h"
#include "tests/unit/command/status/survey_sample.h"

namespace kv {
namespace {

class VoterMajorityTest : public ::testing::Test {
 protected:
  VoterMajorityTest() {
    for (MemberSurvey& member : survey_.members) edit(member.status, "gossip")->set("voter", true);
  }
  bool is_refused(uint64_t member) const { return severity_without(member) == Severity::degraded; }
  std::optional<Severity> severity_without(uint64_t member) const {
    for (const Finding& each : findings_without(survey_, static_cast<MemberNumber>(member)))
      if (each.check->code == std::string("majority-at-risk")) return each.severity;
    return std::nullopt;
  }

  ClusterSurvey survey_ = sample_survey();
};

TEST_F(VoterMajorityTest, TheSecondOfThreeVotersMustNotStop) {
  EXPECT_FALSE(is_refused(1));
  silence(survey_, 3);
  EXPECT_TRUE(is_refused(1)) << "member 3 may have stopped, although nobody has noticed";
  for (const size_t observer : {1, 2}) set_liveness(survey_, observer, 3, "down");
  silence(survey_, 2);
  EXPECT_FALSE(is_refused(3)) << "it is down already";
}

TEST_F(VoterMajorityTest, AVoterThatHasLostItsVoteDoesNotCount) {
  edit(survey_.members[2].status, "gossip")->set("voter", false);
  EXPECT_TRUE(is_refused(1));
  EXPECT_FALSE(is_refused(3));
}

TEST_F(VoterMajorityTest, ASoleVoterMayStopWithAWarning) {
  survey_.ring.set("voters", Report::array().append(1));
  EXPECT_EQ(severity_without(1), Severity::notice);
  EXPECT_FALSE(severity_without(2));
}

TEST_F(VoterMajorityTest, UnconfirmedStartsFailALocalQuorumOnlyIfItIsStrict) {
  for (MemberSurvey& member : survey_.members)
    edit(member.status, "node")->set("start_judged", false);
  for (const bool strict : {false, true}) {
    Report keyspace = Report::object().set("name", "local").set("strict", strict);
    keyspace.set("r_quorum", "local-quorum").set("w_quorum", "local-quorum");
    survey_.ring.set("keyspaces", Report::array().append(std::move(keyspace)));
    EXPECT_EQ(number_at(status_of(survey_), {"verdict", "reads_fail"}), strict ? 2u : 0u);
    EXPECT_EQ(number_at(status_of(survey_), {"verdict", "writes_fail"}), strict ? 2u : 0u);
  }
}

TEST_F(VoterMajorityTest, ALocalQuorumOfAGetCountsNoReplicaThatRefills) {
  Report keyspace = Report::object().set("name", "local").set("r_quorum", "local-quorum");
  survey_.ring.set("keyspaces", Report::array().append(std::move(keyspace)));
  for (const size_t index : {0, 1})
    edit(survey_.members[index].status, "node")["copies_refilling"].append(
        Report::object().set("placement", 1).set("partition", 0).set("silent", false));
  EXPECT_EQ(number_at(status_of(survey_), {"verdict", "reads_fail"}), 1U);
}

}  // namespace
}  // namespace kv
