#include "libkv/command/status/cluster_status.h"

#include <cstdlib>

#include <gtest/gtest.h>

#include "libkv/command/report_path.h"
#include "tests/unit/command/status/survey_sample.h"

namespace kv {
namespace {

using Texts = std::vector<std::string>;

const Report& row_of(const Report& status, size_t member) {
  return status.find("members")->elements()[member - 1];
}

TEST(ClusterStatus, MembersThatAgreeHaveNoDisagreements) {
  EXPECT_EQ(disagreements(sample_survey()), Texts());
}

TEST(ClusterStatus, ShowsARowForEachMember) {
  EXPECT_EQ(
      status_text(status_of(sample_survey())),
      "cluster c0ffee epoch 4 partitions 2 members 3\n"
      "MEMBER  DC   HOST  SEEN   DAEMONS  EPOCH  SLOTS  KEYS  DISK    HINTS  OWED  REFILLING"
      "  PROVEN  RECLAIMABLE  RELEASE\n"
      "1       dc1  h1    alive  4/4      4      2      100   1.9MiB  0      0     0          "
      "3s      -            0.7\n"
      "2       dc1  h2    alive  4/4      4      2      100   1.9MiB  0      0     0          "
      "3s      -            0.7\n"
      "3       dc1  h3    alive  4/4      4      2      100   1.9MiB  0      0     0          "
      "3s      -            0.7\n");
}

TEST(ClusterStatus, NobodyIsToStartAMemberThatIsDeclaredDead) {
  ::unsetenv("KV_CLUSTER_DIR");
  ClusterSurvey survey = sample_survey();
  silence(survey, 2);
  Report members = Report::array();
  for (Report row : survey.ring.find("members")->elements())
    members.append(row.set("state", number_at(row, {"member"}) == 2 ? "dead" : "active"));
  survey.ring.set("members", std::move(members));
  EXPECT_EQ(verdict_text(status_of(survey)).find("systemctl"), std::string::npos);
  EXPECT_NE(verdict_text(status_of(survey)).find("next: kv-member add"), std::string::npos)
      << "three copies have two members";
}

// Member 1 is gone, and the way between 2 and 3 is cut: each runs, and none has another.
TEST(ClusterStatus, MembersThatDoNotReachEachOtherAreNoQuorum) {
  ClusterSurvey survey = sample_survey();
  const auto sees = [&survey](size_t member, std::vector<std::string> liveness) {
    Report rows = Report::array();
    for (size_t i = 0; i < liveness.size(); ++i)
      rows.append(Report::object().set("member", i + 1).set("liveness", liveness[i]));
    edit(survey.members[member - 1].cluster)->set("members", std::move(rows));
  };
  survey.ring.set(
      "keyspaces",
      Report::array().append(Report::object().set("name", "default").set("r", 2).set("w", 2)));
  sees(1, {"alive", "alive", "alive"});
  sees(2, {"alive", "alive", "down"});
  sees(3, {"alive", "down", "alive"});
  EXPECT_EQ(number_at(status_of(survey), {"verdict", "reads_fail"}), 0u);
  // Before: 2 and 3 see each other alive through 1, and only their requests do not arrive.
  const auto lost = [&survey](uint64_t member) { return lost_without(survey, member).size(); };
  sees(2, {"alive", "alive", "alive"});
  sees(3, {"alive", "alive", "alive"});
  EXPECT_EQ(lost(1), 0u);
  edit(survey.members[1].status, "coordinator")->set("silent", Report::array().append(3));
  edit(survey.members[2].status, "coordinator")->set("silent", Report::array().append(2));
  EXPECT_EQ(lost(1), 2u);
  EXPECT_EQ(lost(3), 0u);
  EXPECT_EQ(number_at(status_of(survey), {"verdict", "reads_fail"}), 0u);
  EXPECT_EQ(troubles(survey)[0],
            "member 2 gets no answer from member 3, and member 3 gets no answer from member 2, "
            "where kv-node runs: check the network between them");
  // Cut off from both, member 3 suspects them, and nobody confirms it.
  sees(1, {"alive", "alive", "down"});
  sees(2, {"alive", "alive", "down"});
  sees(3, {"suspect", "suspect", "alive"});
  for (MemberSurvey& member : survey.members)
    edit(member.status, "coordinator")->set("silent", Report::array());
  EXPECT_EQ(lost(1), 2u);
  EXPECT_EQ(number_at(status_of(survey), {"verdict", "reads_fail"}), 0u);
  survey.members[2].is_named = true;
  EXPECT_EQ(number_at(status_of(survey), {"verdict", "reads_fail"}), 2u);
  survey.members[0].is_named = true;
  EXPECT_EQ(number_at(status_of(survey), {"verdict", "reads_fail"}), 0u);
  survey.members[0].cluster.reset();
  survey.members[0].status.reset();
  sees(2, {"down", "alive", "down"});
  sees(3, {"down", "down", "alive"});
  EXPECT_EQ(number_at(status_of(survey), {"verdict", "reads_fail"}), 2u);
}

TEST(ClusterStatus, AStoppedRepairIsNamedWhereMovesWaitForIt) {
  ClusterSurvey survey = sample_survey();
  auto& status = survey.members[2].status;
  edit(status, "node")->set("filling", 2).set("hints", 5);
  EXPECT_EQ(troubles(survey), Texts());
  edit(status)->set("repair", Report::object().set("error", "unavailable"));
  const std::string waits = "there is no answer from member 3's kv-repair, so moves wait for it";
  EXPECT_EQ(troubles(survey), Texts{waits});
  edit(status, "node")->set("filling", 0);
  EXPECT_EQ(troubles(survey), Texts()) << "no move needs these hints";
  const Report row = Report::object().set("leaving", Report::array().append(3));
  survey.ring["placements"].append(Report::object().set("rows", Report::array().append(row)));
  EXPECT_EQ(troubles(survey), Texts{waits});
}

TEST(ClusterStatus, AKeyspaceMayCountByDataCentre) {
  ClusterSurvey survey = sample_survey();
  Report members = Report::array();
  for (Report row : survey.ring.find("members")->elements())
    members.append(row.set("dc", number_at(row, {"member"}) == 3 ? "dc2" : "dc1"));
  survey.ring.set("members", std::move(members));
  const auto failing = [&survey](const char* quorum) {
    const Report keyspace = Report::object().set("name", "a").set("strict", true);
    survey.ring.set(
        "keyspaces",
        Report::array().append(Report(keyspace).set("r", 2).set("w", 2).set("w_quorum", quorum)));
    return number_at(status_of(survey), {"verdict", "writes_fail"});
  };
  EXPECT_EQ(failing("each-quorum"), 0u);
  edit(survey.members[2].status, "node")->set("error", "unavailable");
  EXPECT_EQ(failing("each-quorum"), 2u);
  EXPECT_EQ(failing("local-quorum"), 2U) << "the coordinator of dc2 still has clients";
  EXPECT_EQ(health_of(status_of(survey), "dc2").code, ExitCode::unavailable);
  EXPECT_EQ(health_of(status_of(survey), "dc1").code, ExitCode::no);
  silence(survey, 3);
  EXPECT_EQ(failing("local-quorum"), 0U) << "its clients ask another data centre";
  edit(survey.members[1].status, "node")->set("error", "unavailable");
  EXPECT_EQ(failing("local-quorum"), 2u);
}

TEST(ClusterStatus, TheVerdictNamesAKeyspaceWhereOthersGoOn) {
  ClusterSurvey survey = sample_survey();
  const Report easy = Report::object().set("name", "easy").set("r", 1).set("w", 1);
  const Report hard = Report::object().set("name", "hard").set("r", 3).set("w", 3);
  survey.ring.set("keyspaces", Report::array().append(easy).append(hard));
  edit(survey.members[2].status, "node")->set("error", "unavailable");
  const std::string fail = "reads fail in 2 and writes in 2 of 2 partitions";
  EXPECT_TRUE(verdict_text(status_of(survey)).starts_with(fail + ", in keyspace hard; next"));
  survey.ring.set("keyspaces", Report::array().append(hard));
  EXPECT_TRUE(verdict_text(status_of(survey)).starts_with(fail + "; next"));
}

TEST(ClusterStatus, WhatToDoNextIsForTheClusterAtHand) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[1].status, "node")->set("error", "unavailable");
  ::setenv("KV_CLUSTER_DIR", "/tmp/throwaway", 1);
  EXPECT_NE(verdict_text(status_of(survey)).find("next: kv-cluster start 2"), std::string::npos);
  ::unsetenv("KV_CLUSTER_DIR");
  EXPECT_NE(verdict_text(status_of(survey)).find("systemctl start kv-node@2"), std::string::npos);
}

TEST(ClusterStatus, TheVerdictSaysWhetherReadsAndWritesSucceed) {
  ::unsetenv("KV_CLUSTER_DIR");
  ClusterSurvey survey = sample_survey();
  const auto verdict = [&](unsigned r, unsigned w) {
    survey.ring.set(
        "keyspaces",
        Report::array().append(
            Report::object().set("name", "default").set("placement", 1).set("r", r).set("w", w)));
    return verdict_text(status_of(survey));
  };
  EXPECT_EQ(verdict(2, 3), "reads and writes succeed in all 2 partitions");
  edit(survey.members[1].status, "node")->set("error", "unavailable");
  const std::string next = "; next: on h2: systemctl start kv-node@2";
  EXPECT_EQ(verdict(2, 3), "reads fail in 0 and writes in 2 of 2 partitions" + next);
  EXPECT_EQ(verdict(3, 1), "reads fail in 2 and writes in 0 of 2 partitions" + next);
  EXPECT_EQ(verdict(2, 2), "reads and writes succeed in all 2 partitions" + next);
}

TEST(ClusterStatus, WhatIsOwedIsWaitedFor) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[1].status, "node")->set("hints", 3);
  EXPECT_EQ(verdict_text(status_of(survey)),
            "reads and writes succeed in all 2 partitions; next: kv-wait --settled");
}

TEST(ClusterStatus, PausedMovesAreToGoOnBeforeAnythingSettles) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[1].status, "node")->set("hints", 3);
  survey.ring.set("moves_paused", true);
  EXPECT_EQ(text_at(status_of(survey), {"verdict", "next"}), "kv-member resume");
}

TEST(ClusterStatus, AMemberThatIsNotHeardAnyMoreHasNoDaemons) {
  ClusterSurvey survey = sample_survey();
  silence(survey, 3);
  for (const size_t observer : {1, 2}) set_liveness(survey, observer, 3, "suspect");
  const Report status = status_of(survey);
  EXPECT_FALSE(flag_at(row_of(status, 3), {"daemons", "kv-node"}));
}

// Member 1's kv-gossip died first, then all of member 3: by member 1's view that one still runs.
TEST(ClusterStatus, AnOldViewDoesNotCountBesideANewerOne) {
  ClusterSurvey survey = sample_survey();
  silence(survey, 3);
  set_liveness(survey, 2, 3, "down");
  edit(survey.members[0].status)->set("gossip_lost", true);
  edit(survey.members[0].status, "coordinator")->set("silent", Report::array().append(3));
  const Report status = status_of(survey);
  EXPECT_FALSE(flag_at(row_of(status, 3), {"daemons", "kv-node"}));
  EXPECT_FALSE(flag_at(row_of(status, 3), {"elsewhere"}));
  EXPECT_EQ(number_at(row_of(status, 3), {"seen", "alive"}), 0u);
  EXPECT_EQ(disagreements(survey),
            Texts{"member 1's kv-coordinator has lost its kv-gossip: its view is old"});
  EXPECT_EQ(troubles(survey), Texts());
  // The old view counts if there is no other.
  silence(survey, 2);
  EXPECT_TRUE(flag_at(row_of(status_of(survey), 3), {"daemons", "kv-node"}));
}

TEST(ClusterStatus, AMemberWithoutAMapServesNothing) {
  ClusterSurvey survey = sample_survey();
  survey.ring.set("keyspaces",
                  Report::array().append(
                      Report::object().set("name", "default").set("placement", 1).set("r", 3)));
  edit(survey.members[1].status)->set("epoch", 0);
  EXPECT_EQ(number_at(status_of(survey), {"verdict", "reads_fail"}), 2u);
  const auto gossip = [&] { return edit(survey.members[1].status, "gossip"); };
  gossip()->set("epoch", 0).set("seeds", 1);
  EXPECT_EQ(troubles(survey), Texts()) << "it asks another";
  gossip()->set("seeds", 0);
  ASSERT_EQ(troubles(survey).size(), 1u);
  EXPECT_NE(troubles(survey)[0].find("gossip.seeds"), std::string::npos);
  ::unsetenv("KV_CLUSTER_DIR");
  EXPECT_EQ(text_at(status_of(survey), {"verdict", "next"}),
            "set gossip.seeds in member 2's kv.toml, then on h2: systemctl restart kv-gossip@2");
}

TEST(ClusterStatus, StandInsAloneReadNothing) {
  ClusterSurvey survey = sample_survey();
  survey.ring.set("keyspaces",
                  Report::array().append(
                      Report::object().set("name", "default").set("placement", 1).set("r", 1)));
  Report row = Report::object().set("partition", 0);
  row.set("slots", Report::array().append(Report::object().set("owner", 3)));
  row.set("fallbacks", Report::array().append(1).append(2));
  survey.ring["placements"] = Report::array().append(
      Report::object().set("placement", 1).set("rows", Report::array().append(std::move(row))));
  EXPECT_EQ(number_at(status_of(survey), {"verdict", "reads_fail"}), 0u);
  edit(survey.members[2].status, "node")->set("error", "unavailable");
  EXPECT_EQ(number_at(status_of(survey), {"verdict", "reads_fail"}), 1u);
}

TEST(ClusterStatus, AMemberThatOwesRecordsIsNotToStopBesideARefill) {
  ClusterSurvey survey = sample_survey();
  Report keyspace = Report::object().set("name", "default").set("placement", 1);
  survey.ring.set("keyspaces", Report::array().append(keyspace.set("r", 1).set("w", 2)));
  const Report copy = Report::object().set("placement", 2).set("partition", 1);
  edit(survey.members[0].status, "node")->set("copies_refilling", Report::array().append(copy));
  EXPECT_EQ(lost_without(survey, 3), std::vector<uint64_t>());
  edit(survey.members[2].status, "node")->set("owed", 1);
  EXPECT_EQ(lost_without(survey, 3), std::vector<uint64_t>{1});
}

TEST(ClusterStatus, TheLastWholeCopyIsNotToStop) {
  ClusterSurvey survey = sample_survey();
  Report keyspace = Report::object().set("name", "default").set("placement", 1);
  survey.ring.set("keyspaces", Report::array().append(keyspace.set("r", 2).set("w", 2)));
  const auto lost = [&survey](uint64_t member) { return lost_without(survey, member); };
  const Report copy = Report::object().set("placement", 1).set("partition", 1);
  EXPECT_EQ(lost(3), std::vector<uint64_t>());
  for (const size_t member : {0, 1}) {
    edit(survey.members[member].status, "node")
        ->set("copies_refilling", Report::array().append(copy));
    EXPECT_EQ(lost(3), std::vector<uint64_t>{1});
  }
  EXPECT_EQ(lost(1), std::vector<uint64_t>());
  EXPECT_EQ(number_at(status_of(survey), {"verdict", "reads_fail"}), 0u);
  // One that has all again, and takes part in no round yet, counts but for linearizable keys.
  for (const size_t member : {0, 1})
    edit(survey.members[member].status, "node")
        ->set("copies_refilling", Report::array().append(Report(copy).set("silent", true)));
  EXPECT_EQ(lost(3), std::vector<uint64_t>());
  survey.ring.set("keyspaces",
                  Report::array().append(
                      Report::object().set("name", "a").set("kind", "cp").set("r", 2).set("w", 2)));
  EXPECT_EQ(lost(3), std::vector<uint64_t>{1});
}

TEST(ClusterStatus, AMemberThatOthersHearButNobodyReachesMayHaveMoved) {
  ClusterSurvey survey = sample_survey();
  silence(survey, 3);
  const std::string verdict = verdict_text(status_of(survey));
  EXPECT_TRUE(verdict.ends_with("or kv-member endpoint if its address has changed")) << verdict;
}

TEST(ClusterStatus, AMemberThatOthersHearButThatAcceptsNoConnectionMayLackDescriptors) {
  ClusterSurvey survey = sample_survey();
  silence(survey, 3);
  survey.members[2].why_code = ErrorCode::timed_out;
  const std::string verdict = verdict_text(status_of(survey));
  EXPECT_NE(verdict.find("A member has too many connections"), std::string::npos) << verdict;
}

TEST(ClusterStatus, ClocksThatAreApartAreNamed) {
  ClusterSurvey survey = sample_survey();
  const uint64_t now = 1'800'000'000'000'000;
  for (MemberSurvey& member : survey.members) edit(member.cluster)->set("wall_time", now);
  edit(survey.members[1].cluster)->set("wall_time", now + 1'500'000);
  survey.took = 600ms;
  EXPECT_EQ(troubles(survey), Texts()) << "the survey itself may explain it";
  survey.took = 10ms;
  edit(survey.members[2].cluster)->set("wall_time", now - uint64_t{24} * 3600 * 1'000'000);
  const Texts found = troubles(survey);
  ASSERT_EQ(found.size(), 2u);
  EXPECT_TRUE(found[0].starts_with("member 2's clock is 1 s ahead of the others'")) << found[0];
  EXPECT_TRUE(found[1].starts_with("member 3's clock is 24 h behind the others'")) << found[1];
  EXPECT_EQ(text_at(status_of(survey), {"verdict", "next"}),
            "on h2: timedatectl, as the clock of member 2 is wrong");
}

TEST(ClusterStatus, SettingsThatTheMapDoesNotHaveAreNamed) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[0].status)
      ->set("settings_differ",
            Report::array().append("dc is \"a\" in kv.toml and \"b\" in the map"));
  EXPECT_EQ(troubles(survey),
            Texts{"member 1: dc is \"a\" in kv.toml and \"b\" in the map, which counts"});
  // It cannot be asked where the map says, and the others have heard of it.
  survey.members[0].status.reset();
  edit(survey.members[1].cluster)
      ->set("members",
            Report::array().append(Report::object().set("member", 1).set("settings_differ", true)));
  const Texts found = troubles(survey);
  ASSERT_EQ(found.size(), 1u);
  EXPECT_TRUE(found[0].starts_with("member 1's kv.toml has other endpoints")) << found[0];
}

TEST(ClusterStatus, WhoHoldsAPurgeUpIsNamed) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[0].status, "repair")->set("purges_wait_for", Report::array());
  EXPECT_EQ(troubles(survey), Texts());
  edit(survey.members[0].status, "repair")->set("purges_wait_for", Report::array().append(3));
  EXPECT_EQ(troubles(survey),
            Texts{"member 3 does not serve yet, so deleted and expired keys are not purged"});
}

TEST(Findings, AMemberThatIsAwayIsOneFindingWithAllThatWaitsForIt) {
  ClusterSurvey survey = sample_survey();
  silence(survey, 3);
  const Report copy = Report::object().set("placement", 1).set("partition", 1);
  for (const size_t member : {1, 2}) {
    set_liveness(survey, member, 3, "down");
    auto& status = survey.members[member - 1].status;
    edit(status, "repair")->set("purges_wait_for", Report::array().append(3));
    edit(status, "node")->set("hints", 9);
  }
  edit(survey.members[0].status, "node")
      ->set("refilling", 1)
      .set("copies_refilling", Report::array().append(copy));
  ASSERT_EQ(codes(findings(survey)), Texts{"member-down"});
  EXPECT_EQ(troubles(survey), Texts{"member 3 is away, so member 1 cannot finish refilling, and "
                                    "deleted and expired keys are not purged"});
}

TEST(Findings, KeyspacesThatLackTheSameHostsAreOneFinding) {
  ClusterSurvey survey = sample_survey();
  for (const char* name : {"a", "b"})
    survey.ring["keyspaces"].append(Report::object().set("name", name).set("n", 4));
  ASSERT_EQ(codes(findings(survey)), Texts{"too-few-hosts"});
  EXPECT_TRUE(troubles(survey)[0].starts_with("keyspaces a, b need 1 more host"));
}

TEST(Findings, AKeyspaceThatOnlyADarkCentreHasIsAnOutage) {
  ClusterSurvey survey = sample_survey();
  Report members = Report::array();
  for (Report row : survey.ring.find("members")->elements())
    members.append(row.set("dc", number_at(row, {"member"}) == 3 ? "dc2" : "dc1"));
  const Report row =
      Report::object().set("slots", Report::array().append(Report::object().set("owner", 3)));
  survey.ring.set("members", std::move(members));
  survey.ring["placements"].append(
      Report::object().set("placement", 2).set("rows", Report::array().append(row)));
  Report keyspace = Report::object().set("name", "far").set("placement", 2);
  survey.ring["keyspaces"].append(
      keyspace.set("r_quorum", "local-quorum").set("w_quorum", "local-quorum"));
  EXPECT_EQ(lost_without(survey, 3), std::vector<uint64_t>{0});
  silence(survey, 3);
  EXPECT_EQ(health_of(status_of(survey)).code, ExitCode::unavailable);
  EXPECT_EQ(health_of(status_of(survey), "dc1").code, ExitCode::no);
}

TEST(Findings, ThePartitionsOfSeveralPlacementsCountOnce) {
  ClusterSurvey survey = sample_survey();
  Report second = survey.ring.find("placements")->elements()[0];
  survey.ring["placements"].append(second.set("placement", 2));
  survey.ring.set("keyspaces", Report::array());
  for (const unsigned placement : {1, 2})
    survey.ring["keyspaces"].append(Report::object()
                                        .set("name", std::to_string(placement))
                                        .set("placement", placement)
                                        .set("r", 3));
  edit(survey.members[2].status, "node")->set("error", "unavailable");
  EXPECT_TRUE(verdict_text(status_of(survey))
                  .starts_with("reads fail in 2 and writes in 0 of 2 partitions"));
}

TEST(ClusterStatus, WhatADiskDoesNotGiveBackIsInTheReport) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[1].status, "node")->set("hints_unreadable", 1).set("trees_unreadable", 2);
  const Report status = status_of(survey);
  const Report& row = status.find("members")->elements()[1];
  EXPECT_EQ(row.find("hints_unreadable")->as_unsigned(), 1u);
  EXPECT_EQ(row.find("trees_unreadable")->as_unsigned(), 2u);
}

TEST(ClusterStatus, WhatSomebodyShouldLookIntoIsTold) {
  ClusterSurvey survey = sample_survey();
  EXPECT_EQ(troubles(survey), Texts());
  Report storage = Report::object().set("refusing", "").set("damaged_at_open", 0);
  edit(survey.members[0].status, "node")->set("storage", storage);
  EXPECT_EQ(troubles(survey), Texts());
  storage.set("refusing", "1.spare: No space left on device").set("damaged_at_open", 2);
  edit(survey.members[1].status, "node")->set("storage", storage).set("trees_unreadable", 1);
  silence(survey, 3);
  EXPECT_EQ(troubles(survey),
            (Texts{"member 2's kv-node takes no writes: 1.spare: No space left on device",
                   "member 2's kv-node found damage when it started, in 2 places, and has 1 "
                   "partition with unreadable blocks: its log has the cause"}));
  EXPECT_NE(status_text(status_of(survey)).find("\ntrouble: member 2's kv-node takes no writes"),
            std::string::npos);
}

TEST(ClusterStatus, WhatTheEngineCountsIsInTheReport) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[1].status, "node")
      ->set("storage", Report::object().set("memory", Report::object().set("budget", 7)));
  const Report status = status_of(survey);
  EXPECT_EQ(number_at(row_of(status, 2), {"storage", "memory", "budget"}), 7u);
  EXPECT_TRUE(row_of(status, 1).find("storage")->is_null());
}

TEST(ClusterStatus, AMemberThatDoesNotAnswerIsARowAndKeepsItsPlaceInTheMap) {
  ClusterSurvey survey = sample_survey();
  silence(survey, 2);
  set_liveness(survey, 1, 2, "down");
  set_liveness(survey, 3, 2, "down");
  const Report status = status_of(survey);
  const Report& row = row_of(status, 2);
  EXPECT_FALSE(flag_at(row, {"answers"}));
  EXPECT_EQ(text_at(row, {"why"}), "no answer in 2 s");
  EXPECT_EQ(number_at(row, {"seen", "down"}), 2u);
  EXPECT_EQ(shown_at(row, {"host"}), "h2");
  EXPECT_EQ(shown_at(row, {"keys"}), "-");
  EXPECT_NE(status_text(status).find("2       dc1  h2    down   0/4 "), std::string::npos);
  EXPECT_TRUE(status.find("disagreements")->elements().empty());
}

TEST(ClusterStatus, ADaemonThatDidNotAnswerItsCoordinatorIsNamed) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[0].status)->set("repair", Report::object().set("error", "unavailable"));
  const Report status = status_of(survey);
  EXPECT_FALSE(flag_at(row_of(status, 1), {"daemons", "kv-repair"}));
  EXPECT_TRUE(flag_at(row_of(status, 1), {"daemons", "kv-node"}));
  EXPECT_NE(status_text(status).find("3/4,no:kv-repair"), std::string::npos);
}

TEST(ClusterStatus, AMemberDoesNotCountAmongThoseWhoSeeIt) {
  ClusterSurvey survey = sample_survey();
  set_liveness(survey, 1, 3, "suspect");
  const Report status = status_of(survey);
  EXPECT_EQ(number_at(row_of(status, 3), {"seen", "alive"}), 1u);
  EXPECT_EQ(number_at(row_of(status, 3), {"seen", "suspect"}), 1u);
  EXPECT_NE(status_text(status).find("alive:1,suspect:1"), std::string::npos);
}

TEST(ClusterStatus, PartitionsThatWereNeverProvenEqualAreCounted) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[0].status, "repair")->set("partitions_proven", 1);
  EXPECT_NE(status_text(status_of(survey)).find("1/2 "), std::string::npos);
}

TEST(Disagreements, LivenessSeenDifferently) {
  ClusterSurvey survey = sample_survey();
  set_liveness(survey, 1, 3, "down");
  EXPECT_EQ(disagreements(survey), Texts({"member 3 is alive to 2 and 3, down to 1"}));
}

TEST(Disagreements, AMemberThatIsSeenAliveAndDoesNotAnswer) {
  ClusterSurvey survey = sample_survey();
  silence(survey, 2);
  EXPECT_EQ(
      disagreements(survey),
      Texts({"member 2 is alive to 1 and 3, but its kv-coordinator does not answer: no answer "
             "in 2 s"}));
}

TEST(Disagreements, EpochsOfAnyDaemon) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[1].status, "node")->set("epoch", 3);
  edit(survey.members[2].status, "gossip")->set("epoch", 5);
  const Texts found = disagreements(survey);
  ASSERT_EQ(found.size(), 11u);
  EXPECT_EQ(found[0], "member 1's kv-coordinator is at epoch 4, the newest is 5");
  EXPECT_EQ(found[5], "member 2's kv-node is at epoch 3, the newest is 5");
}

TEST(Disagreements, ADaemonOfAnotherCluster) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[1].status, "node")->set("cluster", "beef");
  edit(survey.members[2].cluster)->set("cluster", "dead");
  EXPECT_EQ(disagreements(survey),
            Texts({"member 2's kv-node belongs to cluster beef, not c0ffee",
                   "member 3's kv-coordinator belongs to cluster dead, not c0ffee"}));
}

TEST(Disagreements, ACoordinatorWithoutItsGossip) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[0].status)->set("gossip_lost", true);
  EXPECT_EQ(disagreements(survey).size(), 1u);
}

TEST(ClusterStatus, VotersWithoutAMajorityAreNamed) {
  ClusterSurvey survey = sample_survey();
  survey.ring.set("voters", Report::array().append(1).append(2).append(3));
  silence(survey, 3);
  for (const size_t observer : {1, 2}) set_liveness(survey, observer, 3, "down");
  EXPECT_EQ(troubles(survey), Texts());
  edit(survey.members[1].status)->set("gossip", Report::object().set("error", "unavailable"));
  EXPECT_EQ(troubles(survey),
            Texts{"the voters have no majority without member 2 and 3, so members and keyspaces "
                  "cannot change: start them, or, if they are lost, use kv-recover, and expect to "
                  "lose the writes that only they had stored"});
}

TEST(ClusterStatus, ARunningNodeThatCannotBeAskedMayOweRepairs) {
  ClusterSurvey survey = sample_survey();
  survey.ring.set("placements", Report::array());  // No quorum depends on member 3.
  edit(survey.members[0].status, "node")["copies_refilling"].append(
      Report().set("placement", 1).set("partition", 1));
  const auto lost = [&survey] { return lost_without(survey, 3); };
  EXPECT_TRUE(lost().empty());
  silence(survey, 3);
  EXPECT_EQ(lost(), std::vector<uint64_t>{1});
  for (const size_t observer : {1, 2}) set_liveness(survey, observer, 3, "down");
  EXPECT_TRUE(lost().empty()) << "it has stopped already";
}

TEST(ClusterStatus, TheCheckNamesDaemonsThatDoNotAnswer) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[1].status)->set("repair", Report().set("error", "unavailable"));
  silence(survey, 3);
  for (const size_t observer : {1, 2}) set_liveness(survey, observer, 3, "down");
  const std::string line = health_of(status_of(survey)).line;
  EXPECT_TRUE(line.starts_with("degraded: no answer from member 2's kv-repair, member 3; reads"))
      << line;
}

TEST(ClusterStatus, TheVerdictDoesNotClaimSuccessInAnOverload) {
  ClusterSurvey survey = sample_survey();
  const Report clients = Report::array().append(Report().set("client", "export"));
  edit(survey.members[0].status, "coordinator")->set("overloaded", true).set("clients", clients);
  const Report status = status_of(survey);
  EXPECT_TRUE(verdict_text(status).starts_with("all 2 partitions have their quorums, but"));
  EXPECT_EQ(health_of(status).code, ExitCode::no);
}

}  // namespace
}  // namespace kv
