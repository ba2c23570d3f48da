#include "libkv/command/status/wait.h"

#include <gtest/gtest.h>

#include "tests/unit/command/status/survey_sample.h"

namespace kv {
namespace {

using Texts = std::vector<std::string>;

struct HandClock final : Clock {
  Instant now() override { return now_; }
  WallTime wall() override { return {}; }
  Instant now_{1s};
};

/// Surveys that take their time: all of it where a member is silent.
class WaitTest : public ::testing::Test {
 protected:
  Waited wait(Duration timeout, const std::function<Result<ClusterSurvey>(int)>& nth) {
    const MakeSurvey make = [&](const SurveyOptions& how) {
      const auto found = nth(++surveys);
      const bool in_time = found && found->members.back().cluster;
      clock.now_ += in_time ? 10ms : std::min(how.timeout, how.member_timeout);
      return found;
    };
    const auto note = [this](const std::string& why) { blocked_by.push_back(why); };
    return wait_for_cluster(
        make, clock, {.goal = goal, .timeout = timeout, .interval = 1ms, .on_blocked = note});
  }
  static ClusterSurvey with_three_silent() {
    ClusterSurvey survey = sample_survey();
    silence(survey, 3);
    return survey;
  }
  static ClusterSurvey at_an_older_epoch() {
    ClusterSurvey survey = sample_survey();
    edit(survey.members[0].status, "node")->set("epoch", 3);
    return survey;
  }
  HandClock clock;
  WaitGoal goal = WaitGoal::ready;
  int surveys = 0;
  Texts blocked_by;
};

TEST_F(WaitTest, ReturnsOnceNothingIsMissing) {
  const Waited waited = wait(60s, [](int survey) -> Result<ClusterSurvey> {
    return survey < 3 ? at_an_older_epoch() : sample_survey();
  });
  EXPECT_EQ(waited.missing, Texts());
  EXPECT_EQ(surveys, 3);
}

TEST_F(WaitTest, ASilentMemberThatHadItsTimeIsNamed) {
  const Waited waited = wait(5s, [](int) -> Result<ClusterSurvey> { return with_three_silent(); });
  EXPECT_EQ(waited.missing, Texts({"member 3 does not answer: no answer in 2 s"}));
}

TEST_F(WaitTest, AFullDiskIsReportedWhileTheWaitLasts) {
  wait(25s, [](int) -> Result<ClusterSurvey> {
    ClusterSurvey survey = with_three_silent();
    edit(survey.members[1].status, "node")->set("disk_is_full", true);
    return survey;
  });
  ASSERT_EQ(blocked_by.size(), 2u);
  EXPECT_TRUE(blocked_by[0].starts_with("member 2's kv-node takes deletes only: its disk is full"))
      << blocked_by[0];
}

TEST_F(WaitTest, WhatASurveyThatWasCutOffLacksIsNotSaid) {
  // The second one begins with less than a member's time left.
  const Waited waited = wait(15ms, [](int survey) -> Result<ClusterSurvey> {
    return survey == 1 ? at_an_older_epoch() : with_three_silent();
  });
  EXPECT_EQ(surveys, 2);
  EXPECT_EQ(waited.missing, Texts({"member 1's kv-node is at epoch 3, the newest is 4"}));
}

TEST_F(WaitTest, AnAnswerOfEveryoneCountsHoweverLittleTimeWasLeft) {
  const Waited waited = wait(15ms, [](int survey) -> Result<ClusterSurvey> {
    return survey == 1 ? at_an_older_epoch() : sample_survey();
  });
  EXPECT_EQ(waited.missing, Texts());
}

TEST_F(WaitTest, WhereNoSurveyHadItsTimeNobodyIsCalledSilent) {
  const Waited waited =
      wait(100ms, [](int) -> Result<ClusterSurvey> { return with_three_silent(); });
  EXPECT_EQ(waited.missing,
            Texts({"member 3 had not answered when the time was over: no answer in 2 s"}));
}

TEST_F(WaitTest, WhatReachedNobodyInTheLastMomentTakesNothingBack) {
  const MakeSurvey make = [&](const SurveyOptions&) -> Result<ClusterSurvey> {
    clock.now_ += 10ms;
    if (++surveys == 1) return with_three_silent();
    return fail(ErrorKind::unavailable, "no coordinator answered");
  };
  const Waited waited = wait_for_cluster(make, clock, {.timeout = 15ms, .interval = 1ms});
  EXPECT_EQ(surveys, 2);
  EXPECT_EQ(waited.missing,
            Texts({"member 3 had not answered when the time was over: no answer in 2 s"}));
  EXPECT_FALSE(waited.nobody_answered);
}

TEST_F(WaitTest, WithoutACoordinatorItsErrorIsSaid) {
  const Waited waited = wait(100ms, [](int) -> Result<ClusterSurvey> {
    return fail(ErrorKind::unavailable, "no endpoint answered");
  });
  EXPECT_EQ(waited.missing, Texts({"no endpoint answered"}));
  EXPECT_TRUE(waited.nobody_answered);
}

TEST_F(WaitTest, WhatCanNeverAnswerIsNotWaitedFor) {
  for (const ErrorKind kind : {ErrorKind::invalid, ErrorKind::denied}) {
    surveys = 0;
    const Waited waited =
        wait(60s, [&](int) -> Result<ClusterSurvey> { return fail(kind, "no permission"); });
    EXPECT_EQ(surveys, 1);
    ASSERT_TRUE(waited.hopeless);
    EXPECT_EQ(waited.hopeless->kind, kind);
    EXPECT_EQ(waited.missing, Texts({"no permission"}));
  }
}

TEST_F(WaitTest, IdleNeedsTwoIdleSurveysInARow) {
  goal = WaitGoal::idle;
  const Waited waited = wait(60s, [](int number) -> Result<ClusterSurvey> {
    ClusterSurvey survey = sample_survey();
    if (number == 2) edit(survey.members[0].status, "repair")["pending_work"].append("purge");
    return survey;
  });
  EXPECT_EQ(waited.missing, Texts());
  EXPECT_EQ(surveys, 4);
}

TEST_F(WaitTest, AChangeOfTheMapBetweenTwoIdleSurveysMayHaveBeenAPurge) {
  goal = WaitGoal::idle;
  const Waited waited = wait(60s, [](int number) -> Result<ClusterSurvey> {
    ClusterSurvey survey = sample_survey();
    for (MemberSurvey& member : survey.members) {
      const int epoch = number == 1 ? 4 : 6;
      edit(member.cluster)->set("epoch", epoch);
      edit(member.status)->set("epoch", epoch);
      for (const char* daemon : {"coordinator", "node", "gossip", "repair"})
        edit(member.status, daemon)->set("epoch", epoch);
    }
    return survey;
  });
  EXPECT_EQ(waited.missing, Texts());
  EXPECT_EQ(surveys, 3);
}

}  // namespace
}  // namespace kv
