#include "libkv/coordinator/plan/slow_verdict.h"

#include <gtest/gtest.h>

namespace kv {
namespace {

class SlowVerdictTest : public ::testing::Test {
 protected:
  using Members = SlowVerdict::Members;

  /// The members are numbered from 1. Each letter is a member's rack.
  void make_cluster(const std::string& racks) {
    view_ = {};
    auto map = std::make_shared<ClusterMap>();
    for (const char rack : racks) {
      MemberInfo& member = map->members.emplace_back();
      member.number = static_cast<MemberNumber>(map->members.size());
      member.labels.rack = std::string(1, rack);
      view_.liveness[member.number] = {Liveness::alive, 15, kOwnRelease};
    }
    view_.map = std::move(map);
  }
  /// Returns the verdict when exactly these members report member 2.
  Members verdict_with(const Members& reporters) {
    for (auto& [member, seen] : view_.liveness) seen.slow_peers.clear();
    for (const MemberNumber reporter : reporters) view_.liveness.at(reporter).slow_peers = {2};
    verdict_.on_view(view_, now_);
    return verdict_.skipped();
  }
  /// Returns the reports once members 2 and up have answered requests and probes in these times.
  Members reports_for(const std::vector<Duration>& requests, std::vector<Duration> probes = {}) {
    if (probes.empty()) probes = requests;
    make_cluster(std::string(requests.size() + 1, 'a'));
    verdict_ = SlowVerdict(1);
    verdict_.on_view(view_, now_);
    std::map<MemberNumber, RecentTimes::Sum> answers;
    for (const Duration time : requests)
      answers[static_cast<MemberNumber>(answers.size() + 2)] = {1, time, time, time};
    for (const Instant end = now_ + 20s; now_ < end; now_ += 100ms) {
      for (const MemberNumber member : verdict_.to_probe())
        verdict_.on_probe_answered(member, probes.at(member - 2U), now_);
      verdict_.compare(answers, now_);
    }
    return verdict_.reports(now_);
  }
  Duration time_of_next_verdict() {
    const Instant began = now_;
    verdict_with({1, 3});
    while (!verdict_.reports(now_).empty()) now_ += 1s;
    verdict_with({});
    return now_ - began;
  }

  View view_;
  Instant now_ = Instant() + 1h;
  SlowVerdict verdict_{1};
};

TEST_F(SlowVerdictTest, ReportsOnlyAMinorityThatIsFarSlower) {
  EXPECT_EQ(reports_for({80ms, 1ms}), Members{2});
  EXPECT_EQ(reports_for({1ms, 80ms, 2ms, 90ms}), (Members{3, 5}));
  EXPECT_EQ(reports_for({80ms}), Members{});
  EXPECT_EQ(reports_for({5ms, 100us, 100us}), Members{});
  EXPECT_EQ(reports_for({80ms, 60ms, 1ms, 70ms}), Members{});
}

TEST_F(SlowVerdictTest, DoesNotReportAMemberWhoseRequestsAreMerelyDearer) {
  EXPECT_EQ(reports_for({80ms, 1ms, 1ms}, {1ms, 1ms, 1ms}), Members{});
}

TEST_F(SlowVerdictTest, NeedsTwoRunningReporters) {
  make_cluster("aaaa");
  EXPECT_EQ(verdict_with({1}), Members{});
  EXPECT_EQ(verdict_with({3, 4}), Members{2});
  view_.liveness.at(4).liveness = Liveness::suspect;
  EXPECT_EQ(verdict_with({3, 4}), Members{});
}

TEST_F(SlowVerdictTest, NeedsTwoRacksIfThereAreAny) {
  make_cluster("abac");
  EXPECT_EQ(verdict_with({1, 3}), Members{});
  EXPECT_EQ(verdict_with({1, 4}), Members{2});
  make_cluster("abaa");
  EXPECT_EQ(verdict_with({1, 3}), Members{2});
}

TEST_F(SlowVerdictTest, OneReportMakesOthersProbe) {
  make_cluster("aaaaa");
  verdict_with({4});
  verdict_.compare({}, now_);
  EXPECT_EQ(verdict_.to_probe(), (Members{2, 3, 4}));
  verdict_with({});
  verdict_.compare({}, now_);
  EXPECT_EQ(verdict_.to_probe(), Members{});
}

TEST_F(SlowVerdictTest, EachRelapseDoublesItsTime) {
  make_cluster("aaa");
  for (const Duration time : {10s, 20s, 40s}) EXPECT_EQ(time_of_next_verdict(), time);
  now_ += 11min;
  EXPECT_EQ(time_of_next_verdict(), 10s);
}

}  // namespace
}  // namespace kv
