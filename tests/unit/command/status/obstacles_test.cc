#include <gtest/gtest.h>

#include "libkv/command/status/cluster_status.h"
#include "libkv/command/status/impairments.h"
#include "libkv/command/status/settled.h"
#include "libkv/command/status/slow_members.h"
#include "libkv/command/status/space.h"
#include "tests/unit/command/status/survey_sample.h"

namespace kv {
namespace {

auto daemon_of(ClusterSurvey& survey, size_t member, const char* daemon) {
  return edit(survey.members[member - 1].status, daemon);
}

bool begins_a_line(const std::vector<std::string>& lines, const std::string& text) {
  return std::ranges::any_of(lines,
                             [&](const std::string& line) { return line.starts_with(text); });
}

TEST(Obstacles, VotersThatRunButMayNotVoteAreNoMajority) {
  ClusterSurvey survey = sample_survey();
  daemon_of(survey, 3, "gossip")->set("voter", false);
  EXPECT_TRUE(blockers(survey).empty()) << "the other two will admit it";
  daemon_of(survey, 2, "gossip")->set("voter", false);
  ASSERT_EQ(blockers(survey).size(), 1u);
  EXPECT_TRUE(begins_a_line(troubles(survey), "only 1 of 3 voters may vote"));
  EXPECT_TRUE(begins_a_line(missing_for_settled(survey, 1h), "only 1 of 3 voters may vote"));
}

TEST(Obstacles, AnOutdatedKeyComesBeforeTheAdviceToStartTheMember) {
  ClusterSurvey survey = sample_survey();
  silence(survey, 3);
  daemon_of(survey, 1, "gossip")->set("other_key", Report::array().append(3));
  EXPECT_TRUE(
      verdict_text(status_of(survey))
          .ends_with("next: recipe \"A member has an outdated key\" in troubleshooting.md"));
  EXPECT_TRUE(
      begins_a_line(missing_for_ready(survey), "member 3 listens, and refuses the cluster"));
}

TEST(Obstacles, AMemberWhoseReleaseIsTooOldIsNamed) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[2].cluster)->set("capabilities", capabilities_of(kOldestServedRelease));
  EXPECT_TRUE(blockers(survey).empty()) << "the previous release serves beside this one";
  edit(survey.members[2].cluster)->set("capabilities", capabilities_of(kOldestServedRelease - 1));
  ASSERT_EQ(blockers(survey).size(), 1U);
  EXPECT_TRUE(begins_a_line(troubles(survey), "member 3 runs a release before 0.7.0"));
}

TEST(Obstacles, AFailedSyncNeedsARestart) {
  ClusterSurvey survey = sample_survey();
  EXPECT_EQ(health_of(status_of(survey)).code, ExitCode::done);
  daemon_of(survey, 2, "node")->set("log_failed", true);
  ASSERT_EQ(blockers(survey).size(), 1u);
  EXPECT_NE(findings(survey)[0].next.find("restart"), std::string::npos);
  const Health health = health_of(status_of(survey));
  EXPECT_EQ(health.code, ExitCode::no);
  EXPECT_TRUE(health.line.starts_with("degraded: member 2's kv-node could not write"))
      << health.line;
}

TEST(Obstacles, HintsAfterAShortPauseRaiseNoAlarm) {
  ClusterSurvey survey = sample_survey();
  for (const size_t member : {1, 2, 3})
    daemon_of(survey, member, "node")->set("uptime_seconds", 60);
  daemon_of(survey, 1, "node")->set("hints", 5).set("backlog_seconds", 14);
  EXPECT_EQ(health_of(status_of(survey)).code, ExitCode::done);
  EXPECT_TRUE(begins_a_line(missing_for_settled(survey, 1h), "member 1 has 5 hints"));
  daemon_of(survey, 1, "node")->set("backlog_seconds", 15);
  EXPECT_EQ(health_of(status_of(survey)).code, ExitCode::no);
  daemon_of(survey, 1, "node")->set("backlog_seconds", 3);
  daemon_of(survey, 2, "node")->set("uptime_seconds", 1);
  EXPECT_EQ(health_of(status_of(survey)).code, ExitCode::no) << "a restart is no short pause";
}

TEST(Obstacles, LostBlocksThatCannotBeDroppedNeedAnEmptyDirectory) {
  ClusterSurvey survey = sample_survey();
  const Report copies =
      Report::array().append(Report::object().set("placement", 1).set("partition", 0));
  daemon_of(survey, 2, "repair")->set("copies_beyond_repair", copies);
  EXPECT_TRUE(verdict_text(status_of(survey)).ends_with("next: kv-member accept-loss"));
  daemon_of(survey, 2, "node")->set("copies_not_mended", copies);
  EXPECT_TRUE(
      verdict_text(status_of(survey)).ends_with("\"Data is corrupt\" in troubleshooting.md"));
}

TEST(Obstacles, EachSilentVoterMayBeCutOff) {
  ClusterSurvey survey = sample_survey();
  for (const size_t member : {2, 3}) {
    silence(survey, member);
    survey.members[member - 1].why_code =
        member == 2 ? ErrorCode::connection_refused : ErrorCode::timed_out;
    set_liveness(survey, 1, member, "down");
  }
  const std::string advice = verdict_text(status_of(survey));
  EXPECT_NE(advice.find("3, or, if they run, recipe \"The network is split"), std::string::npos)
      << advice;
}

/// Members 1 and 2 hear each other, and member 3 is cut off from both.
ClusterSurvey split_survey() {
  ClusterSurvey survey = sample_survey();
  for (const size_t member : {1, 2}) {
    set_liveness(survey, member, 3, "down");
    set_liveness(survey, 3, member, "suspect");
  }
  return survey;
}

TEST(Obstacles, TheGroupsOfASplitNetworkAreNamed) {
  ClusterSurvey survey = split_survey();
  daemon_of(survey, 3, "node")->set("verdict_is_overdue", true);
  const std::string text =
      "the network is split into groups that run but do not hear each other (members 1 and 2; "
      "member 3): repair the network";
  EXPECT_EQ(troubles(survey), std::vector{text});
  EXPECT_EQ(missing_for_ready(survey)[0], text);
  // Member 1 hears member 2, which therefore runs, although this command does not reach it.
  silence(survey, 2);
  EXPECT_EQ(troubles(survey), std::vector{text});
  EXPECT_TRUE(verdict_text(status_of(survey))
                  .ends_with("next: recipe \"The network is split\" in troubleshooting.md"));
}

TEST(Obstacles, AMemberThatWasPausedOrHasAnOldViewIsNoGroup) {
  ClusterSurvey survey = split_survey();
  set_liveness(survey, 3, 2, "alive");
  EXPECT_TRUE(blockers(survey).empty());
  survey = split_survey();
  edit(survey.members[2].status)->set("gossip_lost", true);
  EXPECT_TRUE(blockers(survey).empty());
}

TEST(Obstacles, AMemberThatIsSilentMayBeCutOff) {
  ClusterSurvey survey = split_survey();
  silence(survey, 3);
  EXPECT_TRUE(
      verdict_text(status_of(survey))
          .ends_with(", or, if it runs, recipe \"The network is split\" in troubleshooting.md, "
                     "or, if it is lost, recipe \"A member is down\" in troubleshooting.md"));
}

/// Member 1's coordinator has had this many answers of each member, member 2's in `mean_us`.
ClusterSurvey survey_with_answers(uint64_t answers, uint64_t mean_us, uint64_t others_us,
                                  bool is_lasting = true) {
  ClusterSurvey survey = sample_survey();
  Report replicas = Report::array();
  for (const unsigned member : {1, 2, 3}) {
    Report replica = Report::object().set("member", member).set("answers", answers);
    replica.set("mean_us", member == 2 ? mean_us : others_us);
    replica.set("lasting_us", member == 2 && is_lasting ? mean_us : others_us);
    replicas.append(std::move(replica));
  }
  daemon_of(survey, 1, "coordinator")->set("replicas", std::move(replicas));
  return survey;
}

TEST(SlowMembers, TheReplicaIsNamedAndNotItsCoordinator) {
  const auto slow = slow_members(survey_with_answers(100, 60'000, 500));
  ASSERT_EQ(slow.size(), 1u);
  EXPECT_EQ(slow[0].member, 2);
  EXPECT_TRUE(slow_members(survey_with_answers(3, 60'000, 500)).empty()) << "too few answers";
  EXPECT_TRUE(slow_members(survey_with_answers(100, 9'000, 100)).empty()) << "fast enough";
  EXPECT_TRUE(slow_members(survey_with_answers(100, 60'000, 30'000)).empty()) << "all are slow";
}

TEST(SlowMembers, OneFastMemberMakesNoOthersSlow) {
  ClusterSurvey survey = sample_survey();
  Report replicas = Report::array();
  for (const unsigned member : {1, 2, 3, 4, 5}) {
    const unsigned time = member == 1 ? 2'000 : 60'000;
    if (member > 3)
      survey.ring["members"].append(Report::object().set("member", member).set("dc", "dc1"));
    Report replica = Report::object().set("member", member).set("answers", 100);
    replicas.append(replica.set("mean_us", time).set("lasting_us", time));
  }
  daemon_of(survey, 1, "coordinator")->set("replicas", std::move(replicas));
  EXPECT_TRUE(slow_members(survey).empty());
}

TEST(SlowMembers, TheLastToRecoverFromAnOverloadIsNotSlow) {
  ClusterSurvey survey = survey_with_answers(100, 60'000, 500);
  Report recovering = Report::array();
  for (Report replica : elements_at(*survey.members[0].status, {"coordinator", "replicas"}))
    recovering.append(replica.set("typical_us", 60'000));
  daemon_of(survey, 1, "coordinator")->set("replicas", std::move(recovering));
  EXPECT_TRUE(slow_members(survey).empty());
}

TEST(SlowMembers, AShortPauseIsNoSlowness) {
  EXPECT_TRUE(slow_members(survey_with_answers(100, 60'000, 500, false)).empty());
}

TEST(SlowMembers, AShortPauseOfAllMembersHidesNoSlowOne) {
  ClusterSurvey survey = survey_with_answers(100, 60'000, 500);
  Report paused = Report::array();
  for (Report replica : elements_at(*survey.members[0].status, {"coordinator", "replicas"}))
    paused.append(replica.set("mean_us", 70'000));
  daemon_of(survey, 1, "coordinator")->set("replicas", std::move(paused));
  EXPECT_EQ(slow_members(survey).size(), 1u);
}

TEST(SlowMembers, OneThatReadsAvoidIsNamedUnlessOthersAreAvoidedToo) {
  ClusterSurvey survey = sample_survey();
  const auto avoid = [&](MemberNumber observer, unsigned member, unsigned mean_us) {
    daemon_of(survey, observer, "coordinator")
        ->set("avoided", Report::array().append(
                             Report::object().set("member", member).set("mean_us", mean_us)));
    return slow_members(survey);
  };
  EXPECT_TRUE(avoid(1, 2, 1'500).empty());
  EXPECT_EQ(avoid(1, 2, 15'000).at(0).member, 2);
  EXPECT_TRUE(avoid(2, 3, 15'000).empty());
}

TEST(SlowMembers, DistanceIsNoSlowness) {
  ClusterSurvey survey = survey_with_answers(100, 60'000, 500);
  std::vector<Report> rows = survey.ring.find("members")->elements();
  rows[1].set("dc", "far");
  survey.ring.set("members", Report::array().append(rows[0]).append(rows[1]).append(rows[2]));
  EXPECT_TRUE(slow_members(survey).empty());
}

void report_stalls(ClusterSurvey& survey, MemberNumber observer,
                   const std::vector<unsigned>& members, unsigned stalls, unsigned losses) {
  Report links = Report::array();
  for (const unsigned member : members)
    links.append(
        Report::object().set("member", member).set("stalls", stalls).set("losses", losses));
  daemon_of(survey, observer, "coordinator")->set("stalling", std::move(links));
}

TEST(Impairments, TheMemberBehindABadLinkIsNamedAndNotThoseThatItAccuses) {
  ClusterSurvey survey = sample_survey();
  report_stalls(survey, 1, {2}, 1, 1);
  EXPECT_TRUE(impairments(survey).empty()) << "a single cut has healed";
  report_stalls(survey, 1, {2}, 3, 3);
  report_stalls(survey, 2, {1, 3}, 3, 3);
  ASSERT_EQ(impairments(survey).size(), 1U);
  EXPECT_EQ(impairments(survey)[0].member, 2);
  EXPECT_NE(verdict_text(status_of(survey)).find("A link loses packets"), std::string::npos);
}

TEST(Impairments, APurgeWaitsForItsLossyLeaderAndNotForThoseThatItAccuses) {
  ClusterSurvey survey = sample_survey();
  daemon_of(survey, 1, "repair")
      ->set("purge_obstacles",
            Report::array().append(Report::object().set("kind", "silent").set("member", 3)));
  EXPECT_TRUE(begins_a_line(purge_waits(survey), "member 3, which runs"));
  report_stalls(survey, 1, {2, 3}, 3, 3);
  EXPECT_EQ(purge_waits(survey), std::vector{purge_obstacle_text("silent", 1)});
}

TEST(Obstacles, CpReadsFailInPartIfTheOnlyMajorityHasAFullDisk) {
  ClusterSurvey survey = sample_survey();
  const Report keyspace =
      Report::object().set("name", "cp").set("kind", "cp").set("n", 3).set("r", 2).set("w", 2);
  survey.ring.set("keyspaces", Report::array().append(keyspace));
  const auto says_so = [&] {
    return verdict_text(status_of(survey)).find("reads of the cp keys") != std::string::npos;
  };
  for (const size_t member : {1, 2}) daemon_of(survey, member, "node")->set("disk_is_full", true);
  EXPECT_FALSE(says_so()) << "each acknowledged value is on a majority that runs";
  daemon_of(survey, 2, "node")->set("disk_is_full", false);
  silence(survey, 3);
  for (const size_t member : {1, 2}) set_liveness(survey, member, 3, "down");
  EXPECT_TRUE(says_so());
  daemon_of(survey, 1, "node")->set("disk_is_full", false);
  EXPECT_FALSE(says_so());
}

TEST(Impairments, NoOtherMemberCanStopWhileQuorumsWouldNeedALossyOne) {
  ClusterSurvey survey = sample_survey();
  const Report keyspace =
      Report::object().set("name", "default").set("n", 3).set("r", 2).set("w", 2);
  survey.ring.set("keyspaces", Report::array().append(keyspace));
  const auto can_stop = [&](uint64_t member) { return lost_without(survey, member).empty(); };
  EXPECT_TRUE(can_stop(3));
  report_stalls(survey, 1, {2}, 3, 3);
  EXPECT_FALSE(can_stop(3));
  EXPECT_TRUE(can_stop(2));
  report_stalls(survey, 2, {1}, 3, 3);
  EXPECT_TRUE(can_stop(2)) << "that removes the only bad link";
}

TEST(Impairments, AnEvenlyBusyClusterHasNone) {
  ClusterSurvey survey = sample_survey();
  report_stalls(survey, 1, {2}, 5, 0);
  report_stalls(survey, 2, {3}, 5, 0);
  EXPECT_TRUE(impairments(survey).empty());
}

}  // namespace
}  // namespace kv
