#include <gtest/gtest.h>

#include "libkv/command/report_path.h"
#include "libkv/command/status/cluster_traffic.h"
#include "libkv/command/status/top_command.h"
#include "tests/unit/command/status/survey_sample.h"

namespace kv {
namespace {

constexpr Instant kNow{std::chrono::seconds(100)};

ClusterSurvey survey_with_gets(uint64_t gets) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[0].status, "coordinator")->set("gets", gets).set("get_us_p99", 2500);
  return survey;
}
const Report& rate_in(const Report& members) {
  return *members.elements()[0].find("gets_per_second");
}

TEST(Top, ARateIsOfTheTimeBetweenTwoLooks) {
  TopTable table;
  EXPECT_TRUE(rate_in(table.look(survey_with_gets(1000), kNow)).is_null());
  const Report second = table.look(survey_with_gets(1500), kNow + 5s);
  EXPECT_DOUBLE_EQ(*rate_in(second).as_real(), 100);
  EXPECT_EQ(number_at(second.elements()[0], {"get_us_p99"}), 2500u);
  EXPECT_NE(top_text(second).find("2.5ms"), std::string::npos) << top_text(second);
}

TEST(Top, LatenciesAreThoseOfTheLastInterval) {
  TopTable table;
  const auto p99_with = [&table](uint64_t fast, uint64_t slow) {
    ClusterSurvey survey = sample_survey();
    Report counts = Report::array().append(Report::array().append(100).append(fast));
    counts.append(Report::array().append(90'000).append(slow));
    edit(survey.members[0].status, "coordinator")->set("put_us_counts", std::move(counts));
    return number_at(table.look(survey, kNow).elements()[0], {"put_us_p99"});
  };
  EXPECT_EQ(p99_with(5, 5), 0u) << "these puts may be of any age";
  EXPECT_EQ(p99_with(10, 500), 90'000u);
  EXPECT_EQ(p99_with(20, 500), 100u);
  EXPECT_EQ(p99_with(20, 500), 0u) << "there was no put";
}

TEST(Top, AnIdleMemberKeepsTheLatenciesOfItsLatestRequestsInJsonOnly) {
  ClusterSurvey survey = survey_with_gets(20);
  edit(survey.members[0].status, "coordinator")
      ->set("get_us_counts", Report::array().append(Report::array().append(2500).append(20)));
  TopTable table;
  ClusterSurvey earlier = survey;
  edit(earlier.members[0].status, "coordinator")->set("get_us_counts", Report::array());
  table.look(earlier, kNow - 2s);
  EXPECT_EQ(number_at(table.look(survey, kNow).elements()[0], {"gets_measured"}), 20u);
  const Report idle = table.look(survey, kNow + 2s);
  EXPECT_EQ(number_at(idle.elements()[0], {"get_us_p99"}), 2500u);
  EXPECT_EQ(number_at(idle.elements()[0], {"gets_measured"}, 1), 0u);
  EXPECT_EQ(top_text(idle).find("2.5ms"), std::string::npos) << top_text(idle);
}

TEST(Top, ARestartHasNoRate) {
  TopTable table;
  table.look(survey_with_gets(1000), kNow);
  EXPECT_TRUE(rate_in(table.look(survey_with_gets(10), kNow + 1s)).is_null());
  EXPECT_DOUBLE_EQ(*rate_in(table.look(survey_with_gets(12), kNow + 2s)).as_real(), 2);
}

TEST(Top, AMemberThatDoesNotAnswerHasARowWithoutFigures) {
  ClusterSurvey survey = survey_with_gets(1);
  survey.members[1].status.reset();
  TopTable table;
  const Report members = table.look(survey, kNow);
  ASSERT_EQ(members.elements().size(), 3u);
  EXPECT_EQ(members.elements()[1].find("answers")->as_boolean(), false);
  EXPECT_TRUE(members.elements()[1].find("keys")->is_null());
}

Report row_with_node(TopTable& table, const Report& node, Instant now) {
  ClusterSurvey survey = sample_survey();
  edit(survey.members[0].status)->set("node", node);
  return table.look(survey, now).elements()[0];
}

TEST(Top, ARateIncludesTheTimeInWhichOnlyTheNodeWasSilent) {
  TopTable table;
  row_with_node(table, Report().set("write_stalls", 0), kNow);
  Report silent = row_with_node(table, Report().set("error", "unavailable"), kNow + 8s);
  EXPECT_TRUE(silent["stalls_per_second"].is_null());
  Report back = row_with_node(table, Report().set("write_stalls", 10), kNow + 10s);
  EXPECT_EQ(back["stalls_per_second"].as_real(), 1.0);
}

TEST(Top, TheSyncTimeNeedsTwoReadingsOfTheSameProcess) {
  TopTable table;
  const auto sync_us = [&table](uint64_t syncs, uint64_t total) {
    const Report node = Report().set("syncs", syncs).set("sync_us_total", total);
    return row_with_node(table, node, kNow)["sync_us"].as_unsigned();
  };
  EXPECT_EQ(sync_us(10, 9000), std::nullopt);
  EXPECT_EQ(sync_us(20, 10'000), 100U);
  EXPECT_EQ(sync_us(30, 3000), std::nullopt) << "the kv-node has restarted";
}

TEST(Top, ABackslashInAKeyDiffersFromAnEscape) {
  const auto shows = [](const std::string& key, const std::string& cell) {
    ClusterTraffic traffic;
    traffic.keys.emplace_back().subject.key = key;
    return traffic_text(traffic, TrafficView::keys).ends_with(" " + cell + "\n");
  };
  EXPECT_TRUE(shows("é\x01", R"(é\x01)"));
  EXPECT_TRUE(shows(R"(é\x01)", R"(é\\x01)"));
  EXPECT_TRUE(shows(std::string(201, '\\'), std::string(400, '\\') + "..."));
}

}  // namespace
}  // namespace kv
