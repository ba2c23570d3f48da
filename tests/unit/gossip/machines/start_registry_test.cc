#include "libkv/gossip/machines/start_registry.h"

#include <memory>
#include <optional>

#include <gtest/gtest.h>

#include "tests/kit/gossip_maps.h"

namespace kv {
namespace {

class StartRegistryTest : public ::testing::Test {
 protected:
  const ClusterMap map_ = make_map(4, 3);
  GossipActions actions_;
  std::unique_ptr<StartRegistry> registry_ = open({});
  uint64_t next_id_ = 0;
  std::optional<StartRow> recorded_;  // Last.

  std::unique_ptr<StartRegistry> open(std::vector<StartRow> durable) {
    return std::make_unique<StartRegistry>(StartRegistry::Settings{1, first_store_of(1)},
                                           std::move(durable), shared(map_), actions_);
  }
  struct Shown {
    uint64_t incarnation, start_number;
    bool is_new;
    uint64_t run;
    uint64_t judged_start = 0;
    bool was_judged = false;
  };
  /// The directory claims to continue every earlier start.
  msg::StartVoted show(const Shown& shown) {
    actions_.clear();
    registry_->on_vote({++next_id_,
                        4,
                        shown.incarnation,
                        shown.start_number,
                        shown.is_new,
                        shown.run,
                        shown.judged_start,
                        shown.was_judged,
                        shown.start_number - 1,
                        {shown.run}},
                       AskerId{9}, actions_);
    // What is recorded is durable before it is told.
    if (const auto* persist = std::get_if<Persist>(&actions_.front())) {
      recorded_ = std::get<StartRow>(persist->row);
    }
    const auto voted = std::get<msg::StartVoted>(std::get<ReplyTo>(actions_.back()).message);
    const bool holds = recorded_ && recorded_->incarnation == shown.incarnation &&
                       recorded_->start_number == shown.start_number;
    EXPECT_TRUE(!voted.yes || holds);
    return voted;
  }
  // By another process each time.
  bool vote(uint64_t incarnation, uint64_t start, bool is_new) {
    return show({incarnation, start, is_new, 1'000 + next_id_}).yes;
  }
};

TEST_F(StartRegistryTest, AKnownIncarnationWithAHigherNumberIsYes) {
  EXPECT_TRUE(vote(70, 1, true));
  EXPECT_TRUE(vote(70, 2, false));
  EXPECT_TRUE(vote(70, 5, false));
}

TEST_F(StartRegistryTest, UnknownIsNo) {
  EXPECT_FALSE(vote(70, 1, false));
  EXPECT_TRUE(vote(70, 1, true));
  EXPECT_FALSE(vote(71, 2, false));
}

TEST_F(StartRegistryTest, ARolledBackDiskShowsANumberThatWasShownBefore) {
  vote(70, 1, true);
  vote(70, 2, false);
  vote(70, 3, false);
  EXPECT_FALSE(vote(70, 3, false));
  EXPECT_FALSE(vote(70, 2, false));
  EXPECT_FALSE(vote(71, 3, true));
  EXPECT_TRUE(vote(71, 4, true));
  EXPECT_TRUE(vote(71, 5, false));
}

TEST_F(StartRegistryTest, ALateAnnouncementDoesNotBringAnOldIncarnationBack) {
  vote(70, 1, true);
  vote(71, 4, true);
  EXPECT_FALSE(vote(70, 1, true));
  EXPECT_FALSE(vote(70, 2, false));
  EXPECT_TRUE(vote(71, 5, false));
}

// The first answer may have been lost: the same start of the same process is no rollback.
TEST_F(StartRegistryTest, AProcessThatShowsItsStartAgainGetsTheSameAnswer) {
  show({70, 1, true, 900});
  for (int i = 0; i < 2; ++i) {
    const msg::StartVoted voted = show({70, 2, false, 901});
    EXPECT_TRUE(voted.yes) << i;
    EXPECT_TRUE(voted.knew) << i;
    EXPECT_FALSE(voted.behind) << i;
  }
  const msg::StartVoted other = show({70, 2, false, 902});
  EXPECT_FALSE(other.yes);
  EXPECT_TRUE(other.behind) << "two processes cannot have raised the number to the same one";
}

TEST_F(StartRegistryTest, AWipedDiskHearsThatItIsBehindHoweverOftenItAsksOrDraws) {
  show({70, 5, true, 900});
  for (const uint64_t incarnation : {71, 71, 72}) {
    const msg::StartVoted voted = show({incarnation, 1, true, 901});
    EXPECT_FALSE(voted.yes);
    EXPECT_TRUE(voted.behind);
    EXPECT_EQ(voted.latest, 5U);
  }
  EXPECT_TRUE(show({72, 6, true, 902}).yes);
}

// Releases before 0.3.0 have stored such rows.
TEST_F(StartRegistryTest, AStartThatIsRecordedAsBehindIsSoUntilAProcessHasHeardIt) {
  registry_ = open({{4, 71, 1, {}, 901, true, true}});
  EXPECT_TRUE(show({71, 2, false, 902, 0}).behind);
  EXPECT_FALSE(show({71, 3, false, 903, 1}).behind);
}

TEST_F(StartRegistryTest, SaysWhetherItKnewTheMemberBeforeItsProcessAsked) {
  EXPECT_FALSE(show({70, 1, true, 900}).knew);
  EXPECT_FALSE(show({70, 1, true, 900}).knew);
  // While its first question was open it drew another incarnation: of an earlier start this voter
  // still knows nothing.
  EXPECT_FALSE(show({71, 1, true, 900}).knew);
  EXPECT_TRUE(show({71, 2, false, 901}).knew);
}

// It kept its incarnation, was not answered by a majority in time, and drew another one.
TEST_F(StartRegistryTest, AProcessThatDrawsAgainIsNotBehindItself) {
  EXPECT_FALSE(show({70, 1, true, 900}).behind);
  EXPECT_FALSE(show({70, 2, false, 901}).behind);
  EXPECT_FALSE(show({71, 2, true, 901}).behind);
  EXPECT_FALSE(show({72, 2, true, 901}).behind);
  EXPECT_FALSE(show({71, 2, true, 901}).yes) << "late: it was replaced";
}

// Its store is new: what other voters have judged it records.
TEST_F(StartRegistryTest, AVoterThatKnowsNothingTakesAStartThatWasJudged) {
  EXPECT_FALSE(show({70, 5, false, 900, 5}).yes);
  const msg::StartVoted voted = show({70, 5, false, 900, 5, true});
  EXPECT_TRUE(voted.yes);
  EXPECT_FALSE(voted.behind);
  EXPECT_TRUE(show({71, 1, true, 901}).behind) << "wiped since";
}

// It was down when others recorded the start.
TEST_F(StartRegistryTest, AVoterThatKnowsAnEarlierStartTakesOneThatWasJudged) {
  show({70, 1, true, 900});
  EXPECT_FALSE(show({71, 3, false, 901, 3}).yes);
  EXPECT_TRUE(show({71, 3, false, 901, 3, true}).yes);
  EXPECT_TRUE(show({72, 3, true, 901, 3, true}).yes) << "it has drawn once more";
}

// It comes late, from a process that is gone.
TEST_F(StartRegistryTest, AStartThatWasJudgedReplacesNoLaterOne) {
  show({71, 6, true, 901});
  EXPECT_FALSE(show({70, 5, true, 900, 5, true}).yes);
  EXPECT_TRUE(show({71, 7, false, 902, 6}).yes);
}

TEST_F(StartRegistryTest, OneThatIsNoVoterAnyMoreForgets) {
  vote(70, 1, true);
  ClusterMap without = map_;
  without.voters = {2, 3};
  actions_.clear();
  registry_->on_map(shared(without), actions_);
  ASSERT_EQ(actions_.size(), 1u);
  // And keeps silent: a "no" of one that knows nothing would end an inquiry too soon.
  actions_.clear();
  registry_->on_vote({1, 4, 71, 1, true}, AskerId{9}, actions_);
  EXPECT_TRUE(actions_.empty());
  registry_->on_map(shared(map_), actions_);
  EXPECT_FALSE(vote(70, 2, false));
}

TEST_F(StartRegistryTest, WhatItRestoredStillHolds) {
  show({70, 8, true, 900});
  show({71, 9, true, 901});
  registry_ = open({*recorded_});
  EXPECT_TRUE(show({72, 2, true, 903}).behind);
  EXPECT_FALSE(show({70, 10, true, 900}).yes) << "late";
  EXPECT_TRUE(show({71, 10, false, 902, 9}).yes);
}

// Kept within a bound, the latest are those whose announcements may still be under way.
TEST_F(StartRegistryTest, OfManyReplacedIncarnationsTheLatestAreRemembered) {
  for (uint64_t start = 1; start <= 20; ++start) ASSERT_TRUE(vote(100 + start, start, true));
  EXPECT_EQ(recorded_->retired.size(), StartRegistry::Settings().retired_max);
  for (const uint64_t late : {112, 115, 119}) EXPECT_FALSE(vote(late, 30, true)) << late;
}

TEST_F(StartRegistryTest, OneThatIsNotInTheMapIsNotRecorded) {
  actions_.clear();
  registry_->on_vote({1, 9, 70, 1, true, 900, 0, false, 0, {900}}, AskerId{9}, actions_);
  ASSERT_EQ(actions_.size(), 1u);
  EXPECT_FALSE(std::get<msg::StartVoted>(std::get<ReplyTo>(actions_[0]).message).yes);
}

TEST_F(StartRegistryTest, AfterItsStoreFailedItKeepsSilent) {
  registry_->stop();
  actions_.clear();
  registry_->on_vote({1, 4, 70, 1, true, 900}, AskerId{9}, actions_);
  EXPECT_TRUE(actions_.empty());
}

class StartInquiryTest : public ::testing::Test {
 protected:
  StartInquiry inquiry_{{}, Random(1), shared(make_map(4, 3))};
  GossipActions actions_;

  uint64_t show() {
    inquiry_.on_shown({50, 4, 70, 2, false}, AskerId{9}, Instant(), actions_);
    return std::get<msg::StartVote>(std::get<Send>(actions_.at(0)).message).id;
  }
  const msg::StartJudged* judged() {
    for (const GossipAction& action : actions_) {
      const auto* reply = std::get_if<ReplyTo>(&action);
      if (reply != nullptr) return &std::get<msg::StartJudged>(reply->message);
    }
    return nullptr;
  }
};

TEST_F(StartInquiryTest, AMajorityOfYesMakesItKnown) {
  const uint64_t id = show();
  EXPECT_EQ(actions_.size(), 3u);
  inquiry_.on_voted({id, 1, true, false, true}, actions_);
  inquiry_.on_voted({id, 1, true, false, true}, actions_);  // Twice the same voter.
  inquiry_.on_voted({id, 4, true, false, true}, actions_);  // No voter.
  ASSERT_EQ(judged(), nullptr);
  inquiry_.on_voted({id, 3, true, false, true}, actions_);
  ASSERT_NE(judged(), nullptr);
  EXPECT_TRUE(judged()->known);
  EXPECT_EQ(judged()->id, 50u);
  EXPECT_EQ(judged()->yes, 2);
}

TEST_F(StartInquiryTest, ANoIsToldOnlyWhenAllHaveSpokenForTheLastMayKnowOfALoss) {
  const uint64_t id = show();
  inquiry_.on_voted({id, 1, false, false}, actions_);
  inquiry_.on_voted({id, 2, false, false}, actions_);
  EXPECT_EQ(judged(), nullptr);
  inquiry_.on_voted({id, 3, false, true}, actions_);
  ASSERT_NE(judged(), nullptr);
  EXPECT_FALSE(judged()->known);
  EXPECT_TRUE(judged()->behind);
}

// Two of three voters have lost their stores and been named anew; the disk of member 4 is wiped.
// The third alone knows that it had started before.
TEST_F(StartInquiryTest, TheYesOfVotersWhoKnewNothingWaitsForTheOneWhoKnows) {
  const uint64_t id = show();
  inquiry_.on_voted({id, 1, true, false, false}, actions_);
  inquiry_.on_voted({id, 2, true, false, false}, actions_);
  EXPECT_EQ(judged(), nullptr);
  inquiry_.on_voted({id, 3, true, true, true}, actions_);
  ASSERT_NE(judged(), nullptr);
  EXPECT_TRUE(judged()->behind);
}

// Nobody waits for its verdict, and each voter is to hold it.
TEST_F(StartInquiryTest, OneThatWasJudgedIsShownToAllVoters) {
  msg::StartShown shown{50, 4, 70, 2, false};
  shown.was_judged = true;
  inquiry_.on_shown(shown, AskerId{9}, Instant(), actions_);
  const auto& vote = std::get<msg::StartVote>(std::get<Send>(actions_.at(0)).message);
  EXPECT_TRUE(vote.was_judged);
  const uint64_t id = vote.id;
  inquiry_.on_voted({id, 1, true, false, true}, actions_);
  inquiry_.on_voted({id, 2, true, false, true}, actions_);
  actions_.clear();
  inquiry_.on_tick(Instant() + 200ms, actions_);
  ASSERT_EQ(actions_.size(), 1u);
  EXPECT_EQ(std::get<Send>(actions_[0]).to, 3);
  inquiry_.on_voted({id, 3, true, false, false}, actions_);
  ASSERT_NE(judged(), nullptr);
  EXPECT_TRUE(judged()->known);
}

TEST_F(StartInquiryTest, AsksAgainAndGivesUp) {
  show();
  actions_.clear();
  inquiry_.on_tick(Instant() + 200ms, actions_);
  EXPECT_EQ(actions_.size(), 3u);
  inquiry_.on_tick(Instant() + 2s, actions_);
  ASSERT_NE(judged(), nullptr);
  EXPECT_FALSE(judged()->known);
  EXPECT_EQ(judged()->answered, 0);
  EXPECT_EQ(inquiry_.next_wake(), Instant::max());
}

TEST_F(StartInquiryTest, WithoutAMapNobodyKnows) {
  StartInquiry alone({}, Random(1), nullptr);
  alone.on_shown({50, 4, 70, 2, false}, AskerId{9}, Instant(), actions_);
  ASSERT_NE(judged(), nullptr);
  EXPECT_FALSE(judged()->known);
}

TEST_F(StartInquiryTest, AsksOnlyThoseAgainWhoHaveNotAnswered) {
  const uint64_t id = show();
  inquiry_.on_voted({id, 2, true, false, true}, actions_);
  actions_.clear();
  inquiry_.on_tick(Instant() + 200ms, actions_);
  ASSERT_EQ(actions_.size(), 2u);
  EXPECT_EQ(std::get<Send>(actions_[0]).to, 1);
  EXPECT_EQ(std::get<Send>(actions_[1]).to, 3);
}

TEST_F(StartInquiryTest, HalfOfTheVotersAreNoMajority) {
  inquiry_.on_map(shared(make_map(4, 4)));
  const uint64_t id = show();
  for (const MemberNumber voter : msg::Members{1, 2})
    inquiry_.on_voted({id, voter, true, false, true}, actions_);
  EXPECT_EQ(judged(), nullptr);
  inquiry_.on_tick(Instant() + 2s, actions_);
  ASSERT_NE(judged(), nullptr);
  EXPECT_FALSE(judged()->known);
  EXPECT_EQ(judged()->yes, 2);
}

TEST_F(StartInquiryTest, OfTooManyTheLastIsAnsweredAtOnce) {
  for (size_t i = 0; i < StartInquiry::Settings().inquiries_max; ++i) show();
  EXPECT_EQ(judged(), nullptr);
  show();
  ASSERT_NE(judged(), nullptr);
  EXPECT_FALSE(judged()->known);
}

}  // namespace
}  // namespace kv
