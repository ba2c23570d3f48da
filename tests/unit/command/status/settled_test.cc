#include "libkv/command/status/settled.h"

#include <gtest/gtest.h>

#include "tests/kit/map_of_hosts.h"
#include "tests/unit/command/status/survey_sample.h"

namespace kv {
namespace {

using Texts = std::vector<std::string>;

void set_roots(ClusterSurvey& survey, size_t member, Report roots) {
  survey.members[member - 1].roots->set("roots", std::move(roots));
}

TEST(Settled, NothingIsMissingWhenAllIsWell) {
  EXPECT_EQ(missing_for_ready(sample_survey()), Texts());
  EXPECT_EQ(missing_for_settled(sample_survey()), Texts());
}

TEST(Settled, ReadyNeedsEveryMembersAnswer) {
  ClusterSurvey survey = sample_survey();
  silence(survey, 3);
  EXPECT_EQ(missing_for_ready(survey), Texts({"member 3 does not answer: no answer in 2 s"}));
}

TEST(Settled, OneMemberIsJudgedByItsOwnReports) {
  ClusterSurvey survey = sample_survey();
  silence(survey, 2);
  set_liveness(survey, 1, 2, "down");
  edit(survey.members[0].status, "node")->set("refilling", 4);
  EXPECT_TRUE(missing_for_member(survey, 1, false, false).empty());
  EXPECT_EQ(missing_for_member(survey, 1, true, false).at(0),
            "member 1 has 4 partitions refilling");
  EXPECT_TRUE(
      missing_for_member(survey, 2, false, false).at(0).starts_with("member 2 does not answer"));
  EXPECT_EQ(missing_for_member(survey, 9, false, false).at(0), "member 9 is not in the cluster");
  edit(survey.members[0].status, "node")->set("epoch", 0);
  EXPECT_EQ(missing_for_member(survey, 1, false, false).at(0),
            "member 1's kv-node has no cluster map");
  edit(survey.members[2].status, "repair")->set("displaced", "it is a clone");
  EXPECT_EQ(missing_for_member(survey, 3, false, false).at(0), "it is a clone");
}

TEST(Settled, ReadyNeedsEveryDaemon) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[1].status)->set("repair", Report::object().set("error", "unavailable"));
  EXPECT_EQ(missing_for_ready(survey), Texts({"member 2's kv-repair does not answer"}));
}

TEST(Settled, ReadyNeedsEveryMemberAliveToEveryOne) {
  ClusterSurvey survey = sample_survey();
  set_liveness(survey, 1, 2, "suspect");
  EXPECT_EQ(missing_for_ready(survey), Texts({"member 2 is suspect to member 1"}));
}

TEST(Settled, ReadyNeedsOneEpoch) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[0].status, "node")->set("epoch", 3);
  EXPECT_EQ(missing_for_ready(survey),
            Texts({"member 1's kv-node is at epoch 3, the newest is 4"}));
}

TEST(Settled, ReadyNeedsTheVotersWordOnEveryStart) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[1].status, "node")->set("start_judged", false);
  EXPECT_EQ(missing_for_ready(survey),
            Texts({"member 2's kv-node has not yet heard from the voters about its start"}));
  edit(survey.members[1].status, "node")->set("start_judged", true);
  EXPECT_EQ(missing_for_ready(survey), Texts());
}

TEST(Settled, AVoterWithANewDiskMustHaveItsVoteBack) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[1].status, "gossip")->set("voter", false);
  EXPECT_EQ(missing_for_ready(survey), Texts());
  EXPECT_EQ(missing_for_settled(survey),
            Texts({"member 2 has lost its vote, and has not got it back yet"}));
}

TEST(Settled, ReadyDoesNotLookAtWhatIsOwed) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[0].status, "node")->set("hints", 7);
  EXPECT_EQ(missing_for_ready(survey), Texts());
}

TEST(Settled, EveryDebtIsNamed) {
  ClusterSurvey survey = sample_survey();
  const auto node = [&] { return edit(survey.members[1].status, "node"); };
  node()->set("hints", 7).set("owed", 2).set("refilling", 1).set("trees_building", 3);
  node()->set("trees_unreadable", 4);
  EXPECT_EQ(missing_for_settled(survey),
            Texts({"member 2 has 7 hints", "member 2 has 2 owed repairs",
                   "member 2 has 1 partitions refilling", "member 2 has 3 trees being built",
                   "member 2 has 4 partitions that cannot be read"}));
}

TEST(Settled, RootsMustBeEqual) {
  ClusterSurvey survey = sample_survey();
  set_roots(survey, 3, Report::array().append(sample_root(0, 11)).append(sample_root(1, 23)));
  EXPECT_EQ(missing_for_settled(survey), Texts({"1 partitions have copies that differ"}));
}

TEST(Settled, WhileClientsWriteItCountsThatAllWasFoundEqualSince) {
  ClusterSurvey survey = sample_survey();
  set_roots(survey, 3, Report::array().append(sample_root(0, 11)).append(sample_root(1, 23)));
  for (MemberSurvey& member : survey.members)
    edit(member.status, "repair")
        ->set("partitions_proven", 2)
        .set("partitions_to_prove", 2)
        .set("seconds_since_proven_equal", 3.0);
  EXPECT_EQ(missing_for_settled(survey, 2900ms), Texts({"1 partitions have copies that differ"}));
  EXPECT_EQ(missing_for_settled(survey, 3100ms), Texts());
  edit(survey.members[1].status, "repair")->set("partitions_proven", 1);
  EXPECT_EQ(missing_for_settled(survey, 3100ms), Texts({"1 partitions have copies that differ"}));
}

TEST(Settled, APartitionWithoutATreeIsNotTakenForEqual) {
  ClusterSurvey survey = sample_survey();
  set_roots(survey, 1, Report::array().append(sample_root(0, 11)));
  EXPECT_EQ(missing_for_settled(survey), Texts({"1 partitions have copies without a tree yet"}));
  set_roots(survey, 1, Report::object().set("error", "unavailable"));
  EXPECT_EQ(missing_for_settled(survey), Texts({"2 partitions have copies without a tree yet"}));
}

TEST(Settled, NotWhilePartitionsMoveOrAMemberLeaves) {
  ClusterSurvey survey = sample_survey();
  ASSERT_TRUE(missing_for_settled(survey).empty());
  Report slots = Report::array();
  slots.append(Report::object().set("owner", 1).set("successor", 4));
  Report rows = Report::array().append(Report::object()
                                           .set("partition", 0)
                                           .set("slots", std::move(slots))
                                           .set("leaving", Report::array().append(2)));
  survey.ring["placements"] =
      Report::array().append(Report::object().set("placement", 1).set("rows", std::move(rows)));
  std::string missing;
  for (const std::string& what : missing_for_settled(survey)) missing += what + "\n";
  EXPECT_NE(missing.find("1 copies of partitions move"), std::string::npos) << missing;
  EXPECT_NE(missing.find("1 stand-ins have not handed on"), std::string::npos) << missing;
}

TEST(Settled, NotWhileMovesHaveNotBegun) {
  ClusterSurvey survey = sample_survey();
  const ClusterMap spread = testing::map_of_hosts({"h1", "h2", "h3", "h4"});
  survey.map = spread;
  EXPECT_EQ(missing_for_settled(survey), Texts());
  // Each of the other three takes a third of member 4's twelve copies.
  const ClusterMap changed = *with_state(spread, 4, MemberState::standby);
  survey.map = changed;
  EXPECT_EQ(missing_for_settled(survey), Texts({"12 copies of partitions are still to move"}));
  survey.map = with_moves_paused(changed, true);
  EXPECT_EQ(missing_for_settled(survey), Texts({"12 copies of partitions are still to move",
                                                "moves are paused: kv-member resume"}));
  survey.map = with_moves_paused(spread, true);
  EXPECT_EQ(missing_for_settled(survey), Texts()) << "nothing is to move";
}

TEST(Settled, NewCopiesAreToBeSpreadWhereThereAreMembersForThem) {
  ClusterSurvey survey = sample_survey();
  const auto set_owners = [&](std::initializer_list<unsigned> owners) {
    Report slots = Report::array();
    for (const unsigned owner : owners) slots.append(Report::object().set("owner", owner));
    Report rows =
        Report::array().append(Report::object().set("partition", 0).set("slots", std::move(slots)));
    survey.ring["placements"] =
        Report::array().append(Report::object().set("placement", 1).set("rows", std::move(rows)));
  };
  set_owners({1, 1, 1});
  EXPECT_EQ(missing_for_settled(survey), Texts({"1 partitions have two copies on one member"}));
  set_owners({1, 2, 3, 1});
  EXPECT_EQ(missing_for_settled(survey), Texts());
}

TEST(Settled, IdleNamesEachDaemonsPendingWork) {
  ClusterSurvey survey = sample_survey();
  EXPECT_EQ(missing_for_idle(survey), Texts());
  edit(survey.members[0].status, "repair")["pending_work"].append("purge");
  edit(survey.members[1].status, "node")["pending_work"].append("flush").append("polishing");
  EXPECT_EQ(missing_for_settled(survey), Texts());
  EXPECT_EQ(missing_for_idle(survey), Texts({"member 1's kv-repair has a purge running or due",
                                             "member 2's kv-node is flushing a memtable",
                                             "member 2's kv-node has background work: polishing"}));
}

TEST(Settled, IdleNamesFirstTheMemberThatAPurgeWaitsFor) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[0].status, "repair")->set("purges_wait_for", Report::array().append(3));
  EXPECT_EQ(missing_for_idle(survey), Texts()) << "the list is outdated";
  silence(survey, 3);
  for (const size_t observer : {1, 2}) set_liveness(survey, observer, 3, "down");
  EXPECT_EQ(missing_for_idle(survey).at(0),
            "member 3 is away, so deleted and expired keys are not purged");
}

TEST(Settled, IdleNamesADaemonThatDoesNotAnswer) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[1].status)->set("node", Report::object().set("error", "unavailable"));
  EXPECT_EQ(missing_for_idle(survey).at(0), "member 2's kv-node does not answer");
}

}  // namespace
}  // namespace kv
