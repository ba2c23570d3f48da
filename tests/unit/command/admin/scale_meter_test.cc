#include "libkv/command/admin/scale_meter.h"

#include <gtest/gtest.h>

#include "tests/kit/map_of_hosts.h"

namespace kv {
namespace {

// The tests change member 1's status. Samples are ten seconds apart.
class ScaleMeterTest : public ::testing::Test {
 protected:
  ScaleMeterTest() {
    idle_["node"].set("reads", 0).set("disk_bytes", 0).set("disk_free_bytes", 1);
    idle_["node"]["storage"]["reads"].set("gets", 0);
    for (const char* counter : {"gets", "puts", "scans", "busy", "unavailable", "unknown"})
      idle_["coordinator"].set(counter, 0);
    idle_["coordinator"].set("transaction_us_counts", Report::array());
    status_ = idle_;
    measure();
  }
  ScaleSample measure() { return measure(status_); }
  ScaleSample measure(const Result<Report>& first) {
    return meter_.measure(map_, {first, idle_, idle_}, now_ += 10s);
  }
  void set_transactions(uint64_t count, uint64_t microseconds) {
    status_["coordinator"]["outcomes"]["transaction"].set("ok", count - 1).set("conflict", 1);
    status_["coordinator"].set(
        "transaction_us_counts",
        Report::array().append(Report::array().append(microseconds).append(count)));
  }

  const ClusterMap map_ = testing::map_of_hosts({"h1", "h2", "h3"});
  Report idle_, status_;
  ScaleMeter meter_;
  Instant now_{};
};

TEST_F(ScaleMeterTest, TransactionsCountInRateLatencyAndTheMembersLoad) {
  set_transactions(100, 8000);
  status_["node"]["storage"]["reads"].set("gets", 600);
  const ScaleSample sample = measure();
  EXPECT_EQ(sample.rate, 10);
  EXPECT_EQ(sample.latency, 8);
  EXPECT_EQ(sample.members.at(0).rate, 60);
  status_["coordinator"].set("gets", 100);
  EXPECT_EQ(measure().latency, 0) << "the slow requests belong to an earlier sample";
}

TEST_F(ScaleMeterTest, TheLatencyOfFewRequestsIsKeptApart) {
  set_transactions(5, 8000);
  const ScaleSample sample = measure();
  EXPECT_EQ(sample.latency, 0);
  EXPECT_EQ(sample.sparse_latency, 8);
}

TEST_F(ScaleMeterTest, RefusedTransactionsCountAndPutsCountOnce) {
  status_["coordinator"].set("puts", 100).set("busy", 50).set("unknown", 10);
  status_["coordinator"]["outcomes"]["put"].set("ok", 90).set("unknown", 10).set("failed", 50);
  const ScaleSample sample = measure();
  EXPECT_EQ(sample.rate, 15);
  EXPECT_EQ(sample.busy_rate, 5);
  EXPECT_EQ(sample.failure_rate, 1);
}

TEST_F(ScaleMeterTest, AMemberWhoseNodeIsSilentIsAway) {
  status_.set("node", Report());
  EXPECT_EQ(measure().away, 1u);
  EXPECT_FALSE(meter_.is_serving(1));
}

TEST_F(ScaleMeterTest, AMissedReportCausesNoPeak) {
  EXPECT_EQ(measure(fail(ErrorKind::unavailable, "silent")).away, 1u);
  status_["coordinator"].set("gets", 200);
  EXPECT_EQ(measure().rate, 10);
}

TEST_F(ScaleMeterTest, ARestartOrAGapMakesOneSampleIncomplete) {
  status_["coordinator"].set("gets", 200);
  EXPECT_FALSE(measure().is_incomplete);
  status_["coordinator"].set("gets", 10);
  EXPECT_TRUE(measure().is_incomplete);
  meter_.note_gap();
  EXPECT_TRUE(measure().is_incomplete);
  EXPECT_FALSE(measure().is_incomplete);
}

TEST_F(ScaleMeterTest, AnUnreportedLoadIsNeitherIdleNorAPeak) {
  status_["coordinator"].set("gets", Report());
  EXPECT_TRUE(measure().is_incomplete);
  status_["coordinator"].set("gets", 1'000'000);
  const ScaleSample sample = measure();
  EXPECT_TRUE(sample.is_incomplete);
  EXPECT_EQ(sample.rate, 0);
  EXPECT_FALSE(measure().is_incomplete);
}

TEST_F(ScaleMeterTest, ACounterOfOnlyOneSampleHasNoRate) {
  status_["node"].set("merges", 1'000'000);
  EXPECT_EQ(measure().members.at(0).rate, 0);
}

TEST_F(ScaleMeterTest, ADiskOfUnreportedSizeIsNotEmpty) {
  EXPECT_FALSE(measure().is_untold);
  status_["node"].set("disk_bytes", Report());
  EXPECT_TRUE(measure().is_untold);
}

}  // namespace
}  // namespace kv
