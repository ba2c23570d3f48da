#include "libkv/command/admin/admin_word.h"

#include <functional>
#include <map>

#include <gtest/gtest.h>

#include "libkv/client/admin_network.h"
#include "libkv/codec/map_codec.h"
#include "libkv/command/admin/member_guards.h"
#include "libkv/command/report_path.h"
#include "libkv/command/status/remedies.h"
#include "tests/unit/command/status/survey_sample.h"
#include "tests/unit/ring/moving_maps.h"

namespace kv {
namespace {

/// Three members with a cp keyspace. A replica counts as soon as its loss is accepted.
class AcceptLossTest : public ::testing::Test, public AdminNetwork {
 protected:
  struct NetworkClock final : Clock {
    explicit NetworkClock(const Instant& of) : time(of) {}
    Instant now() override { return time; }
    WallTime wall() override { return {}; }
    const Instant& time;
  };
  static constexpr PartitionKey kPartition{1, 0};

  Report ring() const {
    Report members = Report::array();
    for (const unsigned number : {1u, 2u, 3u})
      members.append(Report::object()
                         .set("member", number)
                         .set("endpoint", std::to_string(number))
                         .set("state", number == dead_ ? "dead" : "active"));
    const Report keyspace = Report::object().set("name", "c").set("kind", "cp").set("placement", 1);
    return sample_ring()
        .set("epoch", epoch_)
        .set("members", std::move(members))
        .set("keyspaces", Report::array().append(keyspace));
  }

  Report status(MemberNumber member) const {
    Report report = sample_status();
    report["node"].set("start_judged", true).set("life", lives_.at(member));
    if (lacking_.contains(member))
      report["node"]["copies_refilling"].append(
          Report::object().set("placement", 1).set("partition", 0).set("silent", are_silent_));
    return report;
  }

  std::vector<Result<msg::Told>> ask(const std::vector<Question>& questions, Duration) override {
    std::vector<Result<msg::Told>> answers;
    for (const Question& question : questions) {
      const auto member = static_cast<MemberNumber>(std::stoul(question.endpoint));
      if (question.verb == "accept-loss") {
        consents_[member] = number_at(question.arguments.elements().at(0), {"life"});
        lacking_.erase(member);
        after_consent_(member);
        if (member == loses_reply_) {
          answers.emplace_back(fail(ErrorKind::unavailable, "no answer"));
          continue;
        }
      }
      const Report map = Report::object().set("map", encode_map(map_with(3, {})));
      answers.emplace_back(msg::Told{1, Answer::ok, "",
                                     question.verb == "status" ? status(member)
                                     : question.verb == "map"  ? map
                                                               : ring()});
    }
    return answers;
  }
  Result<Frame> exchange(const Endpoint&, Frame, Instant) override {
    return fail(ErrorKind::unavailable, "not in this test");
  }
  void sleep(Duration time) override {
    now_ += time;
    while_waiting_();
  }

  Session open() {
    ClientSettings settings;
    settings.endpoints = {"1"};
    settings.timeout = 2s;
    return Session::over(*this, std::move(settings), std::make_unique<NetworkClock>(now_));
  }
  ClusterSurvey look() {
    Session session = open();
    return survey(session.client(), session.clock(), {.timeout = 1s}).value();
  }
  Status accept(const ClusterSurvey& shown, Epoch epoch = 4) {
    Session session = open();
    std::string text;
    return accept_loss_in(session, {kPartition}, shown, epoch, Messages("kv-member", &text));
  }

  Instant now_{};
  Epoch epoch_ = 4;
  MemberNumber dead_ = 0, loses_reply_ = 0;
  bool are_silent_ = false;
  std::set<MemberNumber> lacking_ = {1, 2};
  std::map<MemberNumber, uint64_t> lives_ = {{1, 11}, {2, 22}, {3, 33}}, consents_;
  std::function<void()> while_waiting_ = [] {};
  std::function<void(MemberNumber)> after_consent_ = [](MemberNumber) {};
};

TEST_F(AcceptLossTest, OnlyTheReplicasThatWereShownGetTheConsent) {
  EXPECT_TRUE(accept(look()));
  EXPECT_EQ(consents_, (std::map<MemberNumber, uint64_t>{{1, 11}, {2, 22}}));
}

TEST_F(AcceptLossTest, ALostReplyMakesTheOutcomeUnknown) {
  loses_reply_ = 1;
  EXPECT_EQ(accept(look()).error().kind, ErrorKind::unknown);
}

TEST_F(AcceptLossTest, NothingIsAcceptedIfAnotherDiskWasLostDuringTheQuestion) {
  const ClusterSurvey shown = look();
  lacking_.insert(3);
  const Status accepted = accept(shown);
  ASSERT_FALSE(accepted);
  EXPECT_EQ(accepted.error().kind, ErrorKind::unavailable);
  EXPECT_TRUE(consents_.empty());
}

TEST_F(AcceptLossTest, NothingIsAcceptedIfAShownReplicaMayHaveLostMore) {
  const ClusterSurvey shown = look();
  ++lives_[2];
  EXPECT_FALSE(accept(shown));
  EXPECT_TRUE(consents_.empty());
}

TEST_F(AcceptLossTest, AWholeReplicaMayRestartDuringTheQuestion) {
  const ClusterSurvey shown = look();
  ++lives_[3];
  EXPECT_TRUE(accept(shown));
}

TEST_F(AcceptLossTest, ALaterLossEndsTheWaitAtOnce) {
  after_consent_ = [this](MemberNumber) { lacking_ = {1, 2, 3}; };
  const Status accepted = accept(look());
  ASSERT_FALSE(accepted);
  EXPECT_EQ(accepted.error().kind, ErrorKind::unknown);
  EXPECT_EQ(now_, Instant{});
}

TEST_F(AcceptLossTest, TheLossBesideADeadMemberIsJudgedByTheNewMap) {
  lacking_ = {1};
  const ClusterSurvey shown = look();
  EXPECT_FALSE(accept(shown, 5)) << "the map never comes";
  while_waiting_ = [this] {
    epoch_ = 5;
    dead_ = 3;
  };
  EXPECT_TRUE(accept(shown, 5));
  EXPECT_EQ(consents_, (std::map<MemberNumber, uint64_t>{{1, 11}}));
}

TEST_F(AcceptLossTest, ARefilledReplicaThatDoesNotCountYetPutsItsPartitionAtStake) {
  ClusterMap map;
  map.placements.emplace_back().id = kPartition.placement;
  map.placements[0].table.emplace_back().slots = {{1}, {2}, {3}};
  lacking_.clear();
  EXPECT_TRUE(partitions_at_stake(look(), map, 3).empty());
  lacking_ = {1};
  are_silent_ = true;
  EXPECT_EQ(partitions_at_stake(look(), map, 3), std::set{kPartition});
}

}  // namespace
}  // namespace kv
